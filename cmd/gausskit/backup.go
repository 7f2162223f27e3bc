// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
)

func (p *program) backupCommand() *cobra.Command {
	ifPrimary := false
	cmd := &cobra.Command{
		Use:   "backup [-- ARGUMENT...]",
		Short: "Back up this host's server with the program in the member file",
		Long: "Run the program that backup.run in the member file names, as the server's user. Arguments after -- are appended\n" +
			"to its command line. docs/operate/backup.md shows how to set up pgBackRest and other tools, and how to restore a backup.",
		Example: "  gausskit backup\n  gausskit backup --if-primary -- --type=full",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return usage(fmt.Errorf("unexpected argument %q: put the arguments for the backup program after --", args[0]))
			}
			if p.options.output == outputJSON {
				return usage(errors.New("gausskit backup has no JSON output, because it prints the output of the backup program"))
			}
			cfg, err := p.localMember(cmd)
			if err != nil {
				return err
			}
			if ifPrimary && len(cfg.Backup.Run) > 0 { // report a missing program on standbys too, before a failover makes it matter
				status, err := p.statusWithPrimary(cmd)
				if err != nil {
					return err
				}
				if status.Primary != cfg.Name {
					_, err := fmt.Fprintf(p.out, "skipped the backup on %s, because the primary is %s\n", cfg.Name, status.Primary)
					return err
				}
			}
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			if err := cfg.RunBackup(ctx, p.out, args...); err != nil {
				return configUsage(err)
			}
			_, err = fmt.Fprintf(p.out, "backed up member %s of cluster %s\n", cfg.Name, cfg.Cluster)
			return err
		},
	}
	cmd.Flags().BoolVar(&ifPrimary, "if-primary", false, "do nothing if another member is the primary, so that every host can have the same schedule")
	cmd.AddCommand(p.backupVerifyCommand())
	return cmd
}
