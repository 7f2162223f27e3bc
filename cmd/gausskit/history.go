// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/data/poweroff"
)

// historyCommand is "gausskit history".
type historyCommand struct {
	*program

	ofSettings, ofServer, ofShadow bool
	most                           int
}

func (p *historyCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "history",
		Short: "Show each change of primary, with its cause, duration and data loss",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := p.find(cmd); err != nil {
				return err
			}
			if p.ofShadow && (p.ofSettings || p.ofServer) {
				return usage(errors.New("--shadow cannot be combined with --settings or --server"))
			}
			if p.most < 1 {
				return usage(fmt.Errorf("-n %d: want 1 or more", p.most))
			}
			if p.ofServer {
				return p.parameterHistory(cmd.Context(), p.most)
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				admin, err := p.admin(store)
				if err != nil {
					return err
				}
				ctx, cancel := context.WithTimeout(ctx, readTimeout)
				defer cancel()
				if p.ofShadow {
					return p.writeShadowJournal(ctx, admin, p.most)
				}
				if p.ofSettings {
					changes, err := admin.Changes(ctx)
					return errors.Join(err, p.writeChanges(changes[max(0, len(changes)-p.most):]))
				}
				terms, err := admin.History(ctx)
				if err != nil {
					return err
				}
				offs, err := poweroff.List(ctx, store, p.options.cluster)
				if err != nil {
					return err
				}
				restores, err := inplace.Client{Store: store, Cluster: p.options.cluster}.History(ctx)
				if err != nil {
					return err
				}
				all := withRestores(withPowerOffs(terms, offs), restores)
				if len(all) == 0 && p.options.output != outputJSON { // a restore has yet to create the database
					p.writeRestores(restores)
				}
				return p.writeTerms(all[max(0, len(all)-p.most):])
			})
		},
	}
	cmd.Flags().BoolVar(&p.ofSettings, "settings", false, "show changes to the cluster's settings instead")
	cmd.Flags().BoolVar(&p.ofServer, "server", false, "show changes to the cluster's server parameters and pg_hba.conf rules instead")
	cmd.Flags().BoolVar(&p.ofShadow, "shadow", false, "show what the managers observed and would have done in shadow mode instead")
	cmd.Flags().IntVarP(&p.most, "number", "n", 20, "number of most recent entries to show")
	return cmd
}

// historyTerm is a term with the power-offs and restores during it.
type historyTerm struct {
	ha.TermEntry
	PowerOffs []poweroff.Entry `json:"powerOffs,omitempty"`
	Restores  []inplace.Event  `json:"restores,omitempty"`

	fenced *poweroff.Entry // the power-off of the previous primary, if that has ended its term
}

// withPowerOffs assigns each power-off to the last term that had begun. A restore begins the terms again, so that is found by the time.
func withPowerOffs(terms []ha.TermEntry, offs []poweroff.Entry) []historyTerm {
	all := make([]historyTerm, len(terms))
	for i, t := range terms {
		all[i].TermEntry = t
	}
	if len(all) == 0 {
		return all
	}
	for _, off := range offs {
		during := 0
		for i, t := range terms {
			if t.Term <= off.Term && t.Wall <= off.Wall+int64(time.Minute) { // the hosts' clocks may differ
				during = i
			}
		}
		all[during].PowerOffs = append(all[during].PowerOffs, off)
		if next := during + 1; next < len(all) && all[next].Term == off.Term+1 && all[next].Former == off.Member {
			all[next].fenced = &off
		}
	}
	return all
}

// writeTerms prints one line per term, oldest first.
func (p *historyCommand) writeTerms(terms []historyTerm) error {
	if p.options.output == outputJSON {
		return p.writeJSON(terms)
	}
	t := table{head: []string{"TERM", "SINCE", "PRIMARY", "AFTER", "TOOK", "LOST", "WHY"}}
	for i := range terms {
		e := &terms[i]
		took, lost := "", cell{}
		if total := e.Phases.Total(); total > 0 {
			took = total.Round(10 * time.Millisecond).String()
		}
		if e.Cause == "failover" && took != "" && e.Phases.Detected == 0 {
			took = "at least " + took // the new primary had no sign of its predecessor
		}
		if e.Behind > 0 && e.Loss.Kind != ha.LossSafe {
			lost = cell{"at least " + e.Behind.String(), red}
		} else if e.Cause == "failover" && e.Loss.Kind != ha.LossSafe {
			lost = cell{"unknown", yellow}
		}
		t.add(cell{text: e.Term.String()}, cell{text: moment(e.Wall)}, cell{string(e.Holder), bold}, cell{text: string(cmp.Or(e.Predecessor, e.Former))},
			cell{text: took}, lost, cell{text: e.cause()})
	}
	t.write(p.program, p.out)
	for i := range terms {
		if note := lossNote(&terms[i].Reign); note != "" {
			fmt.Fprintf(p.out, "\n%s\n", plain(note))
		}
		p.writeRestores(terms[i].Restores)
		for _, off := range terms[i].PowerOffs {
			fmt.Fprintf(p.out, "\n%s\n", plain(powerOffNote(off)))
		}
		for _, s := range terms[i].SavedWAL {
			fmt.Fprintf(p.out, "\n%s\n", plain(fmt.Sprintf("Term %d lacks WAL of %s (%s): %s", terms[i].Term, s.Member, moment(s.Wall), s)))
		}
	}
	return nil
}

func (t *historyTerm) cause() string {
	if i := slices.IndexFunc(t.Restores, func(e inplace.Event) bool { return e.Current }); i >= 0 && t.Term == 1 {
		return "restore by " + t.Restores[i].By
	}
	if t.fenced != nil && t.Actor == "" {
		return t.Cause + " (" + t.fenced.String() + ")"
	}
	return termCause(&t.Reign)
}

// whyTermBegan returns the reason for a term as the history shows it: the term's record does not mention a power-off.
func (p *program) whyTermBegan(ctx context.Context, store dcs.Store, r ha.Reign) string {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	offs, err := poweroff.List(ctx, store, p.options.cluster)
	if err != nil || r.Actor != "" {
		return r.Why
	}
	for _, off := range slices.Backward(offs) {
		sameHistory := time.Duration(r.Wall-off.Wall).Abs() < time.Hour // a restore begins the terms again
		if off.Term+1 == r.Term && off.Member == r.Former && sameHistory {
			return off.String()
		}
	}
	return r.Why
}

func powerOffNote(e poweroff.Entry) string {
	text := fmt.Sprintf("At %s, %s.", moment(e.Wall), e)
	if e.Returned != 0 {
		text += fmt.Sprintf(" It returned at %s.", moment(e.Returned))
	}
	return text
}

// lossNote explains a term that its election could not prove lossless, or returns "".
func lossNote(r *ha.Reign) string {
	switch {
	case r.LossReason == "":
		return ""
	case r.Loss.Kind == ha.LossSafe:
		return fmt.Sprintf("Term %d lacks no commit, as the WAL of %s showed later. The election could not prove that: %s",
			r.Term, r.Former, r.LossReason.Description())
	}
	return fmt.Sprintf("Term %d may lack acknowledged commits: %s", r.Term, r.LossReason.Description())
}

// termCause describes why a term began. It includes the operator's name and the reason or failure,
// if they are known.
func termCause(r *ha.Reign) string {
	if detail := strings.Trim(r.Actor+": "+r.Why, ": "); detail != "" {
		return r.Cause + " (" + detail + ")"
	}
	return r.Cause
}

// writeChanges prints one line per change of the settings, followed by what it changed.
func (p *historyCommand) writeChanges(changes []ha.SettingsChange) error {
	if p.options.output == outputJSON {
		return p.writeJSON(changes)
	}
	for i := range changes {
		c := &changes[i]
		why := cmp.Or(c.Why, "no reason given")
		if c.Undoes != 0 {
			why += fmt.Sprintf("; undoes change %d", c.Undoes)
		}
		fmt.Fprintf(p.out, "%s  %s  %s: %s\n", p.paint(bold, fmt.Sprint("change ", c.ID)), moment(c.Wall), plain(c.By), plain(why))
		// Build a plan for the change, because its steps list the settings that differ.
		for _, step := range ha.MakePlan("", &ha.Cluster{Settings: c.Before}, ha.Order{Kind: ha.OrderConfig, Settings: &c.After}, nil).Steps {
			fmt.Fprintf(p.out, "  %s\n", plain(step))
		}
	}
	return nil
}

// moment formats Unix nanoseconds in the local time zone.
func moment(wall int64) string {
	if wall == 0 {
		return ""
	}
	return time.Unix(0, wall).Format(time.DateTime)
}

// parameterHistory prints the latest changes of the parameters and rules.
func (p *historyCommand) parameterHistory(ctx context.Context, most int) error {
	return p.withParameters(ctx, func(_ context.Context, _ *params.Editor, r params.Record) error {
		changes := append([]params.Change{}, r.Changes[max(0, len(r.Changes)-most):]...)
		if p.options.output == outputJSON {
			return p.writeJSON(changes)
		}
		for _, c := range changes {
			fmt.Fprintf(p.out, "%s  %s  %s: %s\n", p.paint(bold, fmt.Sprint("change ", c.ID)),
				moment(c.Time.UnixNano()), plain(c.By), plain(cmp.Or(c.Why, "no reason given")))
			for _, line := range params.Diff(c.Before, c.After) {
				fmt.Fprintf(p.out, "  %s\n", plain(line))
			}
			if c.Failure != "" {
				p.wrapped(p.out, "  rolled back by ", plain(c.Failure), red)
			}
		}
		return nil
	})
}

// writeShadowJournal prints the latest entries that the managers recorded in shadow mode.
func (p *historyCommand) writeShadowJournal(ctx context.Context, admin *ha.Admin, most int) error {
	s, err := admin.Status(ctx)
	if err != nil {
		return err
	}
	if s.Shadow == nil {
		return fmt.Errorf("cluster %s has no shadow journal, because none of its managers has run in shadow mode", s.Cluster)
	}
	entries := append([]ha.ShadowEntry{}, s.Shadow.Entries[max(0, len(s.Shadow.Entries)-most):]...)
	if p.options.output == outputJSON {
		return p.writeJSON(entries)
	}
	if len(entries) == 0 {
		fmt.Fprintln(p.out, "the journal is empty: the primary has not changed, and no manager would have acted")
	}
	t := table{head: []string{"TIME", "RECORDED BY", "EVENT"}}
	for _, e := range entries {
		t.add(cell{text: moment(e.Wall)}, cell{text: string(e.By)}, cell{text: e.String()})
	}
	t.write(p.program, p.out)
	return nil
}
