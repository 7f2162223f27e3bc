// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
)

// backupCommands is "gausskit backup" and its subcommands.
type backupCommands struct {
	*program

	ifPrimary, full, startOver, takeOver, dropFuture bool
}

func (p *backupCommands) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup [-- ARGUMENT...]",
		Short: "Back up this host's server, as the member file specifies",
		Long: "Back up the primary to backupRepository, in addition to the scheduled backups. If the member file has backup.run\n" +
			"instead, run that program as the server's user, with the arguments after --. See docs/operate/backup.md.",
		Example: "  gausskit backup\n  gausskit backup --full\n  gausskit backup --if-primary -- --type=full",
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
			hasRepository := cfg.BackupRepository.Location != ""
			if p.full && !hasRepository {
				return usage(errors.New("--full needs backupRepository; put the arguments for backup.run after --"))
			} else if p.full {
				args = append(args, "--type=full")
			}
			for flag, set := range map[string]bool{"--start-over": p.startOver, "--take-over": p.takeOver, "--drop-future": p.dropFuture} {
				if set && !hasRepository {
					return usage(errors.New(flag + " needs backupRepository"))
				} else if set {
					args = append(args, flag)
				}
			}
			if p.ifPrimary && (hasRepository || len(cfg.Backup.Run) > 0) { // report a missing program on standbys too, before a failover makes it matter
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
	cmd.Flags().BoolVar(&p.ifPrimary, "if-primary", false, "do nothing if another member is the primary, so that every host can have the same schedule")
	cmd.Flags().BoolVar(&p.full, "full", false, "take a full backup instead of an incremental one")
	cmd.Flags().BoolVar(&p.startOver, "start-over", false, "take a full backup although the repository has lost the cluster's last one, or other files")
	cmd.Flags().BoolVar(&p.takeOver, "take-over", false, "take the archive from the hosts that own it, which then stop writing to it, and take a full backup")
	cmd.Flags().BoolVar(&p.dropFuture, "drop-future", false, "take a full backup, and then delete the backups that are dated in the future")
	cmd.AddCommand(p.backupListCommand(), p.backupVerifyCommand())
	return cmd
}
