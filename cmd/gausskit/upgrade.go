// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/plan"
)

// upgradeCommand is "gausskit upgrade".
type upgradeCommand struct {
	*program

	to                          int
	undo, force, status, commit bool
	order                       orderFlags
}

func (p *upgradeCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Upgrade the database servers to a new minor or major release",
		Long: "Without --to, move all servers to the minor release that is installed on their hosts: restart the standbys one at\n" +
			"a time, and then switch over. With --to, check all members and upgrade PostgreSQL to that major version with pg_upgrade.\n" +
			"On openGauss, move to the release in server.upgradePrograms with its catalog scripts, and then use --commit or --undo.\n" +
			"If the command is interrupted, run it again. See docs/operate/upgrade-database.md.",
		Example: "  gausskit upgrade\n  gausskit upgrade --to 18 --dry-run\n  gausskit upgrade --to 18",
		Args:    count(0, 0, "no arguments (use --to for a major version)"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch major := cmd.Flags().Changed("to"); {
			case major && p.to <= 0:
				return usage(errors.New("--to needs a major version, such as 18"))
			case p.force && !p.undo:
				return usage(errors.New("--force needs --undo"))
			case p.undo && (major || p.status):
				return usage(errors.New("--undo cannot be combined with --to or --status"))
			case p.commit && (major || p.status || p.undo):
				return usage(errors.New("--commit cannot be combined with --to, --status or --undo"))
			case p.undo && p.order.dryRun && !p.force:
				return usage(errors.New("--undo cannot be combined with --dry-run, except with --force"))
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err == nil {
					_, err = p.statusOf(ctx, admin) // reports a misspelled cluster name
				}
				if err != nil {
					return err
				}
				client := upgrade.Client{Store: store, Cluster: admin.Cluster(), Actor: p.actor(), Reason: p.order.reason}
				latest, err := client.Status(ctx)
				switch {
				case err != nil:
					return err
				case p.commit:
					return p.upgrade(ctx, client, "commit the upgrade", client.Commit, 0)
				case p.undo && latest.ToRelease != "":
					return p.upgrade(ctx, client, "undo the upgrade", client.Revert, 0)
				case !p.undo && !p.status:
					return p.upgrade(ctx, client, "upgrade", client.Minor, p.to)
				}
				if p.force {
					return p.abandonUpgrade(ctx, client)
				}
				if p.undo {
					if err := awaitUpgrade(ctx, p.order.limit, fixedAdvice("gausskit upgrade --status shows whether the upgrade was undone"), client.Undo); err != nil {
						return err
					}
				}
				return p.showUpgrade(ctx, client)
			})
		},
	}
	cmd.Flags().IntVar(&p.to, "to", 0, "upgrade PostgreSQL to this major `version`, such as 18")
	cmd.Flags().BoolVar(&p.undo, "undo", false, "cancel a major upgrade of PostgreSQL if pg_upgrade has not finished yet, or an uncommitted upgrade of openGauss")
	cmd.Flags().BoolVar(&p.commit, "commit", false, "complete an upgrade of openGauss, which can then no longer be undone")
	cmd.Flags().BoolVar(&p.force, "force", false,
		"with --undo: return to the old version after the commit, if the primary was lost before any standby had the new one")
	cmd.Flags().BoolVar(&p.status, "status", false, "show the latest upgrade that changes the system catalogs, and whether it can be undone")
	p.order.add(cmd, 0)
	return cmd
}

// upgrade plans, confirms and runs an upgrade to a major version, or the plan from rolling if to is 0.
func (p *upgradeCommand) upgrade(ctx context.Context, client upgrade.Client, what string, rolling func(context.Context) (plan.Plan, error), to int) error {
	var todo plan.Plan
	err := awaitUpgrade(ctx, p.order.limit, fixedAdvice("the checks did not finish, and nothing was changed"), func(ctx context.Context) (err error) {
		if to == 0 {
			todo, err = rolling(ctx)
			return err
		}
		fmt.Fprintln(p.errOut, "Checking the members. The cluster keeps serving.")
		todo, err = client.Major(ctx, to)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot %s: %w", what, err)
	}
	runs := !p.order.dryRun && len(todo.Steps) > 0
	before := phaseAfterWait(ctx, client)
	if runs {
		advice := fixedAdvice("run the command again to upgrade the remaining servers")
		if to != 0 {
			advice = func() string { return majorAdvice(phaseAfterWait(ctx, client)) }
		}
		if err := p.runUpgrade(ctx, todo, advice); err != nil {
			return err
		}
	}
	switch {
	case p.options.output == outputJSON:
		return p.writeJSON(map[string]any{
			"name":  todo.Name,
			"steps": stepTexts(todo),
			"notes": append([]string{}, todo.Notes...),
			"done":  runs || len(todo.Steps) == 0,
		})
	case runs && (to != 0 || phaseAfterWait(ctx, client) != before):
		return p.showUpgrade(ctx, client)
	case runs:
		fmt.Fprintln(p.out, p.paint(green, "done"))
	default:
		p.writeUpgradePlan(p.out, todo)
	}
	return nil
}

// abandonUpgrade plans, confirms and runs the return to the old version after the commit.
func (p *upgradeCommand) abandonUpgrade(ctx context.Context, client upgrade.Client) error {
	todo, err := client.Abandon(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("cannot undo the upgrade: %w", err)
	case p.order.dryRun && p.options.output == outputJSON:
		return p.writeJSON(map[string]any{"name": todo.Name, "steps": stepTexts(todo), "notes": todo.Notes, "done": false})
	case p.order.dryRun:
		p.writeUpgradePlan(p.out, todo)
		return nil
	}
	if err := p.runUpgrade(ctx, todo, fixedAdvice("see gausskit upgrade --status and gausskit status")); err != nil {
		return err
	}
	return p.showUpgrade(ctx, client)
}

// runUpgrade confirms and runs a plan. The advice is shown if the command stops waiting.
func (p *upgradeCommand) runUpgrade(ctx context.Context, todo plan.Plan, advice func() string) error {
	p.writeUpgradePlan(p.errOut, todo)
	if !p.order.yes {
		if err := p.confirm("Go ahead?"); err != nil {
			return err
		}
	}
	began := time.Now()
	return awaitUpgrade(ctx, p.order.limit, advice, func(ctx context.Context) error {
		return upgrade.Run(ctx, todo, func(e plan.Event) {
			switch at := fmt.Sprintf("%6.1f s  ", time.Since(began).Seconds()); e.Kind {
			case plan.EventBegun:
				p.wrapped(p.errOut, at, plain(e.Step), plainStyle)
			case plan.EventProgress:
				p.wrapped(p.errOut, at+"  ", plain(e.Text), faint)
			}
		})
	})
}

// awaitUpgrade runs work until it ends, times out or is interrupted. In the last two cases, the error
// gives the advice.
func awaitUpgrade(ctx context.Context, limit time.Duration, advice func() string, work func(context.Context) error) error {
	ctx, stop := interruptible(ctx)
	defer stop()
	if limit > 0 {
		defer time.AfterFunc(limit, stop).Stop()
	}
	err := work(ctx)
	if err != nil && ctx.Err() != nil {
		return &codedError{exitUncertain, errors.New("stopped waiting: " + advice())}
	}
	return err
}

func fixedAdvice(text string) func() string { return func() string { return text } }

// phaseAfterWait returns the phase of the major upgrade, or "" if the store does not answer quickly.
func phaseAfterWait(ctx context.Context, client upgrade.Client) upgrade.Phase {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	r, err := client.Status(ctx)
	if err != nil {
		return ""
	}
	return r.Phase
}

// majorAdvice says how to go on after the command has stopped waiting for a major upgrade.
func majorAdvice(phase upgrade.Phase) string {
	switch {
	case phase.Undoable():
		return "the members continue the upgrade; run the command again to follow it, or gausskit upgrade --undo to cancel it before the commit"
	case phase.Active():
		return "the upgrade is committed, and the members continue it; run the command again to follow it"
	}
	return "gausskit upgrade --status shows the state of the upgrade"
}

func stepTexts(todo plan.Plan) []string {
	texts := []string{}
	for _, s := range todo.Steps {
		texts = append(texts, s.Name+": "+s.Why)
	}
	return texts
}

func (p *upgradeCommand) writeUpgradePlan(w io.Writer, todo plan.Plan) {
	fmt.Fprintln(w, plain(todo.Name))
	for i, text := range stepTexts(todo) {
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), plain(text), plainStyle)
	}
	for _, note := range todo.Notes {
		p.wrapped(w, "", plain(note), plainStyle)
	}
}

// catalogAdvice says how to go on with an unfinished upgrade of openGauss.
func catalogAdvice(phase upgrade.Phase) string {
	switch phase {
	case upgrade.Uncommitted:
		return "Test the applications. Then run gausskit upgrade --commit, or gausskit upgrade --undo."
	case upgrade.Committed:
		return "If the command is no longer running, run gausskit upgrade --commit again."
	}
	return "If the command is no longer running, run gausskit upgrade to go forward, or gausskit upgrade --undo to go back."
}

// showUpgrade prints the latest upgrade that changes the system catalogs.
func (p *upgradeCommand) showUpgrade(ctx context.Context, client upgrade.Client) error {
	r, err := client.Status(ctx)
	if err != nil {
		return err
	}
	if p.options.output == outputJSON {
		return p.writeJSON(r)
	}
	title := fmt.Sprintf("upgrade from PostgreSQL %d to %d, started by %s at %s: %s", r.From, r.To, r.By, r.Began.Local().Format(time.DateTime), r.Phase)
	switch {
	case r.Phase == "":
		title = "no major upgrade is recorded"
	case r.ToRelease != "":
		what := fmt.Sprintf("upgrade from %s to %s", r.FromRelease, r.ToRelease)
		if r.From == r.To {
			what = "repair of the catalogs for " + r.ToRelease
		}
		title = fmt.Sprintf("%s, started by %s at %s: %s", what, r.By, r.Began.Local().Format(time.DateTime), r.Phase)
		if r.Phase.Active() {
			r.Notes = []string{catalogAdvice(r.Phase)}
		}
	case r.Phase == upgrade.Undone:
		r.Notes = []string{"Reason: " + r.Problem}
	case r.Phase.Undoable():
		r.Notes = []string{"It can still be undone with gausskit upgrade --undo."}
	case r.Problem != "":
		r.Notes = append(r.Notes, "Problem: "+r.Problem)
	case r.Phase.Active():
		r.Notes = append(r.Notes, "It can no longer be undone, unless the primary is permanently lost before a standby has the new version. In that case, run gausskit upgrade --undo --force.")
	}
	p.writeUpgradePlan(p.out, plan.Plan{Name: title, Notes: r.Notes})
	return nil
}
