// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
)

func (p *program) setAsideCommand() *cobra.Command {
	var f orderFlags
	undo := ""
	cmd := &cobra.Command{
		Use:   "set-aside",
		Short: "Move this stopped member's database and state aside, to restore a backup or start over",
		Long: "Move this host's data directory, tablespaces, embedded store and saved state to new directories beside the old ones.\n" +
			"The member then starts as on a new host. Nothing is deleted, and --undo brings the files back. The command refuses\n" +
			"while the member runs. gausskit restore does all steps of a restore in place; see docs/operate/point-in-time-recovery.md.",
		Example: "  gausskit set-aside --dry-run\n  gausskit set-aside\n  gausskit set-aside --undo 20260314-101500",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("undo") && undo == "" {
				return usage(errors.New("--undo needs the ID that gausskit set-aside printed"))
			}
			cfg, err := p.localFile(cmd)
			if err != nil {
				return err
			}
			ctx, stop := interruptible(cmd.Context())
			defer stop()
			shown := errors.New("the plan was only shown")
			done, err := cfg.SetAside(ctx, undo, func(plan member.SetAsidePlan) error {
				stop() // Ctrl-C must end the question, and the journal covers an interrupted move
				title := fmt.Sprintf("Set aside the files of member %s of cluster %s:", cfg.Name, cfg.Cluster)
				if undo != "" {
					title = fmt.Sprintf("Bring back the files that member %s of cluster %s had before %s:", cfg.Name, cfg.Cluster, undo)
				}
				ok, err := p.confirmStorePlan(storePlan{Title: title, Steps: plan.Steps, Risk: plan.Risk}, f)
				if err == nil && !ok {
					return shown
				}
				return err
			})
			switch {
			case errors.Is(err, shown):
				return nil
			case err != nil:
				return configUsage(err)
			case p.options.output == outputJSON:
				return p.writeJSON(done)
			}
			_, err = fmt.Fprint(p.out, setAsideResult(&cfg, done, undo))
			return err
		},
	}
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&f.dryRun, "dry-run", "n", false, "show the plan without changing anything")
	cmd.Flags().StringVar(&undo, "undo", "", "set the present files aside, and bring back those that were set aside with this `ID`")
	return cmd
}

// setAsideResult says what was done, and what remains to be done before the member is started.
func setAsideResult(cfg *member.Config, done member.SetAsidePlan, undo string) string {
	if undo != "" {
		return fmt.Sprintf("brought back the files of %s\nDo the same on every host, remove setup.restore from the member files, and start the members; see docs/operate/point-in-time-recovery.md#restore-by-hand.\n", cfg.Name)
	}
	text := fmt.Sprintf("set aside the files of %s; gausskit set-aside --undo %s brings them back\n", cfg.Name, done.ID)
	if len(done.Steps) == 0 {
		text = fmt.Sprintf("%s has no files to set aside\n", cfg.Name)
	}
	text += "To restore a backup, do this before you start any member:\n  - run gausskit set-aside on every host\n"
	if !cfg.UsesEmbeddedStore() {
		text += fmt.Sprintf("  - run gausskit forget %s once\n", cfg.Cluster)
	}
	if reflect.ValueOf(cfg.Setup.Restore).IsZero() && !cfg.Witness {
		text += "  - add setup.restore to every member file\n"
	}
	if cfg.Setup.Create {
		text += "  - remove setup.create; a member that has it and lacks setup.restore creates an empty database\n"
	} else if !cfg.Witness {
		text += "For a new, empty database instead, set setup.create: true and use an empty WAL archive.\n"
	}
	return text
}
