// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// addGaussPrograms adds server.copy, server.afterCopy and setup.program to the engine's configuration.
func (c *Config) addGaussPrograms(cfg *opengauss.Config) {
	if len(c.Server.Copy.Run) > 0 {
		cfg.FirstCopy = c.dataProgram(c.Server.Copy).run
		cfg.ArchiveCommand = fixedCommand(c.BackupVerify.WALCommand).get
		if c.hasRepository() {
			cfg.ArchiveCommand = c.backups().Own().WALCommand
		}
	}
	if len(c.Server.AfterCopy.Run) > 0 {
		cfg.AfterCopy = c.dataProgram(c.Server.AfterCopy).run
	}
	if len(c.Setup.Program.Run) > 0 {
		cfg.AfterSetup = c.dataProgram(c.Setup.Program).runGaussSetup
	}
}

// fixedCommand is a restore_command from the member file.
type fixedCommand string

func (f fixedCommand) get(context.Context) (command string, env []string, err error) {
	return string(f), nil, nil
}

// runGaussSetup runs setup.program as the server's user, because only that user logs in without a password.
func (d dataProgram) runGaussSetup(ctx context.Context) error {
	local, err := d.host.backupServer(ctx)
	if err != nil {
		return err
	}
	host, port := splitAddress(local.dsn.Addresses[0])
	login := []string{"PGHOST=" + host, fmt.Sprint("PGPORT=", port), "PGUSER=" + local.dsn.User, "PGDATABASE=" + local.dsn.Database}
	return d.program.run(ctx, DefaultSetupLimit, local.account.User, slices.Concat(local.env, d.variables, login)...)
}
