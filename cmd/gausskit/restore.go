// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// restoreCommand is "gausskit restore".
type restoreCommand struct {
	*program

	to, archive, backup   string
	without               []string
	undo, discard, status bool
	order                 orderFlags
}

func (p *restoreCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Return the cluster to an earlier time, from its backupRepository",
		Long: "Stop the servers, set their data aside, restore a backup on one member, and copy it to the others. The managers must be\n" +
			"running. --undo brings the former data back, until --discard deletes it. If the command is interrupted, the members\n" +
			"continue; run it again to follow them. See docs/operate/point-in-time-recovery.md.",
		Example: "  gausskit restore --to \"2026-03-14 09:30:00+01\"\n  gausskit restore --undo\n  gausskit restore --discard",
		Args:    count(0, 0, "no arguments (use --to for the time)"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			request, err := p.request(cmd)
			if err != nil {
				return usage(err)
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err != nil {
					return err
				}
				client := inplace.Client{Store: store, Cluster: admin.Cluster(), Actor: p.actor(), Reason: p.order.reason}
				latest, err := client.Status(ctx)
				if err == nil && latest.Phase == "" { // during a restore, the cluster may have no other records
					_, err = p.statusOf(ctx, admin) // reports a misspelled cluster name
				}
				switch {
				case err != nil:
					return err
				case p.status:
					return p.showRestore(latest)
				}
				return p.carryOut(ctx, client, request)
			})
		},
	}
	cmd.Flags().StringVar(&p.to, "to", "", "restore to this `time`, with its UTC offset, or to the end of the archive with \"latest\"")
	cmd.Flags().StringVar(&p.archive, "archive", "", "with --to: restore from the archive with this `name` in gausskit backup list")
	cmd.Flags().StringVar(&p.backup, "backup", "", "with --to: start from the backup with this `label` in gausskit backup list")
	cmd.Flags().StringSliceVar(&p.without, "without", nil, "do not wait for these `members`, whose hosts must be off")
	cmd.Flags().BoolVar(&p.undo, "undo", false, "bring back the database from before the last restore")
	cmd.Flags().BoolVar(&p.discard, "discard", false, "delete the data that was set aside; the restore can then no longer be undone")
	cmd.Flags().BoolVar(&p.status, "status", false, "show the latest restore, and whether it can be undone")
	p.order.add(cmd, 0)
	return cmd
}

// request checks the flags.
func (p *restoreCommand) request(cmd *cobra.Command) (q inplace.Request, err error) {
	restores, chosen := cmd.Flags().Changed("to"), 0
	for _, set := range []bool{restores, p.undo, p.discard, p.status} {
		if set {
			chosen++
		}
	}
	for _, name := range p.without {
		q.Without = append(q.Without, ha.MemberID(strings.ToLower(name)))
	}
	switch {
	case chosen != 1:
		return q, errors.New("want one of --to, --undo, --discard and --status")
	case !restores && p.archive+p.backup != "":
		return q, errors.New("--archive and --backup need --to")
	case len(p.without) > 0 && (p.discard || p.status):
		return q, errors.New("--without needs --to or --undo")
	case p.undo:
		q.Action = inplace.Undo
	case p.discard:
		q.Action = inplace.Discard
	case restores:
		q.Action, q.Target = inplace.Restore, inplace.Target{Archive: p.archive, Backup: p.backup}
	}
	if restores && p.to != "latest" {
		if q.Target.Time, err = restore.ParseTime(p.to); err != nil {
			return q, fmt.Errorf("--to %w", err)
		}
	}
	return q, nil
}

// carryOut plans, confirms and follows a request.
func (p *restoreCommand) carryOut(ctx context.Context, client inplace.Client, q inplace.Request) error {
	var plan inplace.Plan
	err := awaitUpgrade(ctx, p.order.limit, fixedAdvice("the checks did not finish, and nothing was changed"), func(ctx context.Context) (err error) {
		plan, err = client.Plan(ctx, q)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot %s: %w", q.Action, err)
	}
	if plan.Steps == nil && q.Action == inplace.Discard {
		plan.Title, plan.Risk = "No running member has data that gausskit restore has set aside.", ""
	}
	flags := p.order
	flags.yes = flags.yes || plan.Steps == nil
	if ok, err := p.confirmStorePlan(storePlan{Title: plan.Title, Steps: append([]string{}, plan.Steps...), Risk: plan.Risk}, flags); !ok {
		return err
	}
	began := time.Now()
	var result inplace.Record
	err = awaitUpgrade(ctx, p.order.limit, fixedAdvice("the members continue; run the command again to follow them"), func(ctx context.Context) (err error) {
		if err := client.Begin(ctx, plan); err != nil {
			return err
		}
		result, err = client.Await(ctx, plan, func(text string) {
			p.wrapped(p.errOut, fmt.Sprintf("%6.1f s  ", time.Since(began).Seconds()), plain(text), plainStyle)
		})
		return err
	})
	if err != nil {
		return err
	}
	if err := p.showResult(result, q.Action); err != nil {
		return err
	}
	return client.MarkReported(ctx, result.Round)
}

func (p *restoreCommand) showResult(r inplace.Record, action inplace.Action) error {
	if p.options.output == outputJSON {
		return p.writeJSON(r)
	}
	text := "done"
	switch {
	case action == inplace.Restore:
		text = fmt.Sprintf("restored up to %s\nCheck the data. Then run gausskit restore --discard to free the space, or gausskit restore --undo.", r.End)
	case action == inplace.Undo && r.Stopped:
		text = "the former database is back; gausskit start starts it"
	case action == inplace.Undo:
		text = "the former database is back; gausskit restore --discard deletes what was set aside"
	}
	_, err := fmt.Fprintln(p.out, text)
	return err
}

func (p *restoreCommand) showRestore(s inplace.Status) error {
	if p.options.output == outputJSON {
		return p.writeJSON(s)
	}
	lines := []string{"no restore is recorded"}
	if s.Action != "" {
		lines[0] = fmt.Sprintf("%s: %s", s.Title(), s.Phase)
	}
	if s.Waiting != "" {
		lines = append(lines, s.Waiting)
	}
	if s.Failure != "" {
		lines = append(lines, "failed: "+s.Failure)
	}
	if s.Advice != "" {
		lines = append(lines, s.Advice)
	}
	if n := len(s.Formers); n > 0 {
		lines = append(lines, "gausskit restore --undo brings back the database that ran until "+s.Formers[n-1].Until.Local().Format(repository.TimeLayout))
	}
	for _, line := range lines {
		p.wrapped(p.out, "", plain(line), plainStyle)
	}
	return nil
}
