// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package take

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/command"
)

// Run takes a backup as "gausskit backup" does. The arguments are appended to those of backup.run, or are the options of a repository.
func Run(ctx context.Context, m *backup.Member, out io.Writer, args []string) error {
	if m.HasRepository() {
		return toRepository(ctx, m, out, args)
	}
	return withProgram(ctx, m, out, args)
}

// withProgram takes a backup with the program in backup.run.
func withProgram(ctx context.Context, m *backup.Member, out io.Writer, args []string) error {
	run := m.Program
	if len(run) == 0 {
		return m.Host.Problem("backup.run",
			"missing: set it to the command of your backup tool, or set backupRepository, as shown in docs/operate/backup.md")
	}
	// A backup of such data would become the cluster's newest, and a restore from it would miss all later writes.
	if m.Engine.IsHeld(ctx, m) {
		return backup.Refusal(fmt.Errorf("member: backup: the rejoin of %s is held, so its data may have left the cluster's history; "+
			"take the backup on the primary's host, and use pg_dump or gs_dump to keep this member's rows", m.Name))
	}
	local, err := m.Host.Server(ctx)
	if err != nil {
		return err
	}
	if _, err := os.Stat(m.DataDir); err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	id, err := restore.ReadID(m.DataDir)
	if err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	if !id.Permits(strings.Join(run, " ")) {
		return m.Host.Problem("backup.run", "this cluster was restored from a backup, and the command might write to the source cluster's backups; "+
			"choose a new destination, and include the restore ID %s in the command", id)
	}
	env := []string{"PGHOST=" + local.SocketDir, fmt.Sprint("PGPORT=", local.Port), "PGUSER=" + local.Superuser, "PGDATABASE=" + local.Database, "PGDATA=" + m.DataDir}
	cmd := command.Cmd{
		Path: run[0], Args: slices.Concat(id.ExpandAll(run[1:]), args), Env: slices.Concat(local.Env, m.Variables, env),
		User: local.Account.User, Output: out,
	}
	if restore.NamesIDFile(strings.Join(run, " ")) {
		cmd.Dir = m.DataDir // as for archive_command
	}
	return supervise(ctx, m, local, out, func(ctx context.Context) (string, error) {
		if _, err := cmd.Run(ctx); err != nil {
			return "", fmt.Errorf("member: backup: %w", err)
		}
		return "", nil
	})
}
