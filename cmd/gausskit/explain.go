// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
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
				return p.explain(explanations(&status))
			})
		},
	}
}

// explanations returns advice for a cluster's alarms, and for any pause that keeps the alarms from
// clearing.
func explanations(s *ha.ClusterStatus) []alarmExplanation {
	all, pauseExplained := []alarmExplanation{}, false
	for _, a := range remedy.Diagnose(s.ActiveAlarms(), s.Reign.Holder) {
		e := explanation(a.Text, remedy.ForAlarm(a.Alarm, s))
		e.Code, e.Severity = a.Code, a.Severity
		for _, root := range a.Roots {
			e.CausedBy = append(e.CausedBy, alarmName(root.Code, root.Member))
		}
		all = append(all, e)
		pauseExplained = pauseExplained || a.Code == ha.AlarmAutoPaused || a.Code == ha.AlarmLongPause
	}
	if s.Pause != nil && len(all) > 0 && !pauseExplained {
		all = append(all, alarmExplanation{
			Alarm:    "paused " + pauseText(s.Pause),
			Remedies: []string{"No failover happens and no server is started until the pause ends: gausskit resume"},
		})
	}
	return all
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
	unknown := 0
	for _, e := range all {
		if len(e.Remedies) == 0 {
			unknown++
		}
	}
	if p.options.output == outputJSON {
		return p.writeJSON(all)
	}
	if len(all) == 0 {
		fmt.Fprintln(p.out, "no alarms")
	}
	for _, e := range all {
		p.wrapped(p.out, "", words(e.Alarm), bold)
		if len(e.CausedBy) > 0 { // its own advice would lead away from the cause
			e.Remedies = []string{"Probably a consequence of " + plain(strings.Join(e.CausedBy, " and ")) + "; fix that first."}
			e.Pages = e.Pages[:min(len(e.Pages), 1)]
		}
		for _, do := range e.Remedies {
			p.wrapped(p.out, "  ", do, plainStyle)
		}
		for _, page := range e.Pages {
			fmt.Fprintln(p.out, "  "+p.paint(faint, page))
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
