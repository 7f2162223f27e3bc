// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func (p *backupCommands) backupVerifyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "verify",
		Short: "Restore the newest backup into a scratch directory and check it",
		Long: "Restore the newest backup into a scratch directory on this host, replay the archived WAL, check the data, and remove\n" +
			"the directory again. The cluster and its archive are not changed. gausskit status shows the result. See docs/operate/backup.md.",
		Example: "  gausskit backup verify",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := p.localMember(cmd)
			if err != nil {
				return err
			}
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			result, err := cfg.VerifyBackup(ctx, p.errOut)
			switch {
			case errors.Is(err, ha.ErrFailed):
				return &codedError{exitFound, err}
			case err != nil && ctx.Err() != nil:
				return &codedError{exitError, err}
			case err != nil:
				return configUsage(err)
			case p.options.output == outputJSON:
				return p.writeJSON(result)
			}
			_, err = fmt.Fprintf(p.out, "verified %s\n", verifiedText(result))
			return err
		},
	}
}

func verifiedText(v ha.VerifiedBackup) string {
	return fmt.Sprintf("the backup of %s in %v, up to %s", moment(v.Taken), time.Duration(v.Took).Round(100*time.Millisecond), v.End)
}

// backupLines calls say for each line of the status about backups.
func backupLines(b ha.Backups, now time.Time, say func(label, format string, args ...any)) {
	ago := func(wall int64) string {
		age := now.Sub(time.Unix(0, wall)).Round(time.Second)
		if age < -time.Minute {
			return fmt.Sprintf("%v in the future", -age)
		}
		return fmt.Sprintf("%v ago", max(0, age))
	}
	if b.Restored.LSN != 0 {
		say("restored", "from a backup, up to %s", b.Restored)
	}
	if b.Last != 0 {
		say("backup", "%s, %s", moment(b.Last), ago(b.Last))
	}
	if p := b.RecoveryPoint; p.Time != 0 {
		say("recovery", "the repository has all commits up to %s, %s", time.Unix(0, p.Time).Format(repository.TimeLayout), ago(p.Time))
	} else if p.Term != 0 {
		say("recovery", "no backup of this database is known to be restorable; gausskit backup list also shows former databases")
	}
	if v := b.Verified; v.At != 0 {
		say("verified", "%s: %s", ago(v.At), verifiedText(v))
	}
}
