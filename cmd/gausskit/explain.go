// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// alarmExplanation is the JSON output of explain.
type alarmExplanation struct {
	Alarm    string       `json:"alarm"`
	Code     ha.AlarmCode `json:"code,omitempty"`
	Severity ha.Severity  `json:"severity,omitempty"`
	CausedBy []string     `json:"causedBy,omitempty"` // the probable root causes, such as "manager-down on m2"
	Remedies []string     `json:"remedies"`           // what to do, best match first
	Advice   []ha.Remedy  `json:"advice,omitempty"`   // the same remedies with their steps, for a cluster's current alarms
	Pages    []string     `json:"pages,omitempty"`
}

func (p *program) explainCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "explain [ALARM]",
		Short: "Show what to do about an alarm, or about all current alarms",
		Long: "Show what to do about an alarm. Pass its code, or the text of an alarm, problem or reason copied from\n" +
			"gausskit status or the log. Without an argument, explain the current alarms of the cluster, root cause first.",
		Example: "  gausskit explain\n  gausskit explain writes-blocked\n  gausskit explain \"m2: its server is not running\"",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				if err := p.options.complete(cmd, p.env); err != nil {
					return err
				}
				text := strings.Join(args, " ") // the text need not be quoted
				return p.explain([]alarmExplanation{explanation(text, remedy.Search(text))})
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				status, err := p.readStatus(ctx, store)
				if err != nil {
					return err
				}
				return p.explainCluster(&status)
			})
		},
	}
}

// explanations returns a cluster's alarms with their remedies, root cause first.
func explanations(s *ha.ClusterStatus) []alarmExplanation {
	alarms := s.ActiveAlarms()
	symptoms := make([]remedy.Symptom, len(alarms))
	for i, a := range alarms {
		symptoms[i] = remedy.Symptom{Code: string(a.Code), Member: string(a.Member), ProblemCode: a.ProblemCode}
	}
	all := []alarmExplanation{}
	for _, f := range remedy.Diagnose(symptoms, string(s.Reign.Holder)) {
		a := alarms[f.Index]
		e := explanation(a.Text, slices.Concat(remedy.ForCode(string(a.Code)), remedy.ForCode(a.ProblemCode)))
		e.Code, e.Severity = a.Code, a.Severity
		e.Remedies = []string{} // the manual's advice is for any cluster
		for _, r := range s.Advice {
			if slices.Contains(r.Ends, f.Index) {
				e.Remedies = append(e.Remedies, r.Text)
				e.Advice = append(e.Advice, r)
			}
		}
		for _, root := range f.Roots {
			e.CausedBy = append(e.CausedBy, alarmName(alarms[root].Code, alarms[root].Member))
		}
		all = append(all, e)
	}
	return all
}

// explainCluster prints the alarms, and then the remedies in the order in which to try them.
func (p *program) explainCluster(s *ha.ClusterStatus) error {
	all := explanations(s)
	if p.options.output == outputJSON || len(all) == 0 {
		return p.explain(all)
	}
	for _, e := range all {
		p.wrapped(p.out, "", words(e.Alarm), bold)
		if len(e.CausedBy) > 0 {
			p.wrapped(p.out, "  ", "Probably a consequence of "+plain(strings.Join(e.CausedBy, " and "))+"; fix that first.", plainStyle)
		}
		for _, page := range e.Pages {
			fmt.Fprintln(p.out, "  "+p.paint(faint, page))
		}
	}
	p.writeAdvice(p.out, s.Advice)
	return unexplained(all)
}

// writeAdvice prints remedies as a numbered list.
func (p *program) writeAdvice(w io.Writer, advice []ha.Remedy) {
	if len(advice) > 0 {
		fmt.Fprintln(w, "What to do; try a later item only if the earlier ones do not help:")
	}
	for i, r := range advice {
		color := plainStyle
		if r.Loses != "" {
			color = red
		}
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), plain(r.Text), color)
	}
}

func explanation(text string, found []remedy.Remedy) alarmExplanation {
	e := alarmExplanation{Alarm: text, Remedies: []string{}}
	for _, r := range found {
		do, pages := r.Text()
		e.Remedies = append(e.Remedies, do)
		e.Pages = append(e.Pages, pages...)
	}
	return e
}

// explain prints explanations. It fails if there is no advice for one of the alarms.
func (p *program) explain(all []alarmExplanation) error {
	if p.options.output == outputJSON {
		return p.writeJSON(all)
	}
	if len(all) == 0 {
		fmt.Fprintln(p.out, "no alarms")
	}
	for _, e := range all {
		p.wrapped(p.out, "", words(e.Alarm), bold)
		for _, do := range e.Remedies {
			p.wrapped(p.out, "  ", do, plainStyle)
		}
		for _, page := range e.Pages {
			fmt.Fprintln(p.out, "  "+p.paint(faint, page))
		}
	}
	return unexplained(all)
}

// unexplained returns an error if one of the alarms has neither advice nor a known cause.
func unexplained(all []alarmExplanation) error {
	unknown := 0
	for _, e := range all {
		if len(e.Remedies) == 0 && len(e.CausedBy) == 0 {
			unknown++
		}
	}
	if unknown > 0 {
		advice := fmt.Sprintf("the manual has no advice for %d of the %d problems; check the manager's log", unknown, len(all))
		if len(all) == 1 {
			advice = "the manual has no advice on this: give an alarm code or a line of gausskit status, or check the manager's log"
		}
		return &codedError{exitError, errors.New(advice)}
	}
	return nil
}
