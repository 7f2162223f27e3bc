// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/command"
)

// programBackup takes a backup with the program in backup.run.
type programBackup struct {
	name       ha.MemberID
	command    []string
	variables  []string // those that every program gets
	host       localHost
	status     statusReader
	supervisor backupSupervisor
}

func (c *Config) programBackup() programBackup {
	return programBackup{name: c.Name, command: c.Backup.Run, variables: c.about(), host: c.host(), status: c.statusReader(), supervisor: c.backupSupervisor()}
}

// take implements [Config.RunBackup] for backup.run.
func (b programBackup) take(ctx context.Context, out io.Writer, args []string) error {
	run := b.command
	if len(run) == 0 {
		return b.host.origin.problem("backup.run",
			"missing: set it to the command of your backup tool, or set backupRepository, as shown in docs/operate/backup.md")
	}
	if b.rejoinIsHeld(ctx) {
		return refusal{fmt.Errorf("member: backup: the rejoin of %s is held, so its data may have left the cluster's history; "+
			"take the backup on the primary's host, and use pg_dump or gs_dump to keep this member's rows", b.name)}
	}
	local, err := b.host.backupServer(ctx)
	if err != nil {
		return err
	}
	if _, err := os.Stat(b.host.dataDir); err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	id, err := restore.ReadID(b.host.dataDir)
	if err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	if !id.Permits(strings.Join(run, " ")) {
		return b.host.origin.problem("backup.run", "this cluster was restored from a backup, and the command might write to the source cluster's backups; "+
			"choose a new destination, and include the restore ID %s in the command", id)
	}
	dsn := local.dsn
	host, port := splitAddress(dsn.Addresses[0])
	env := []string{"PGHOST=" + host, fmt.Sprint("PGPORT=", port), "PGUSER=" + dsn.User, "PGDATABASE=" + dsn.Database, "PGDATA=" + b.host.dataDir}
	cmd := command.Cmd{
		Path: run[0], Args: slices.Concat(id.ExpandAll(run[1:]), args), Env: slices.Concat(local.env, b.variables, env),
		User: local.account.User, Output: out,
	}
	if restore.NamesIDFile(strings.Join(run, " ")) {
		cmd.Dir = b.host.dataDir // as for archive_command
	}
	return b.supervisor.run(ctx, local, out, func(ctx context.Context) (string, error) {
		if _, err := cmd.Run(ctx); err != nil {
			return "", fmt.Errorf("member: backup: %w", err)
		}
		return "", nil
	})
}

// rejoinIsHeld reports whether this member keeps data that its primary may lack. A backup of that data would
// become the cluster's newest, and a restore from it would miss all later writes.
func (b programBackup) rejoinIsHeld(ctx context.Context) bool {
	if !b.host.gauss {
		_, err := os.Stat(b.host.dataDir + "/.") // the backup program reports a directory that it cannot enter
		return err == nil && !custody.MarksIn(b.host.dataDir).Allow(custody.Backup)
	}
	status, _ := b.status.read(ctx) // an unreachable store must not prevent backups
	return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool {
		_, held := m.Status.Warnings.Get(ha.AlarmRejoinHeld)
		return held && m.Name == b.name
	})
}
