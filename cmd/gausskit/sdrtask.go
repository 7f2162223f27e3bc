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
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// sdrResult is the JSON output of a task.
type sdrResult struct {
	Task      string     `json:"task"`
	Plan      string     `json:"plan"`
	Ended     bool       `json:"ended"`
	Unchanged bool       `json:"unchanged,omitempty"` // the sites already had the requested roles
	Status    sdr.Status `json:"status"`
	Token     string     `json:"token,omitempty"` // for gausskit sdr on the other site
}

// executeSDR shows a task's plan, asks for confirmation, and runs it or rolls it back.
func (p *sdrCommands) executeSDR(ctx context.Context, task sdr.Task, word string, local, other sdr.Site) error {
	r := task.Runner()
	if p.dryRun {
		return p.drySDR(ctx, r)
	}
	fmt.Fprint(p.errOut, planText(task.Plan))
	r.Confirm = func(_ context.Context, question string) (bool, error) {
		p.wrapped(p.errOut, "", plain(question), red)
		if p.yes {
			return true, nil
		}
		return true, p.confirm("Yes?")
	}
	if !p.yes && (word == sdrAbort || !asks(task.Plan)) {
		if err := p.confirm("Go ahead?"); err != nil {
			return err
		}
	}
	began, begun := time.Now(), false
	result := sdrResult{Task: word, Plan: task.Plan.Name, Ended: true, Unchanged: word != sdrAbort}
	r.Report = func(e plan.Event) {
		if e.Kind == plan.EventDo {
			result.Unchanged = false
		}
		if e.Kind == plan.EventBegun || e.Kind == plan.EventUndo {
			begun = true
		}
		if text := eventText(e); text != "" {
			fmt.Fprintln(p.errOut, p.paint(faint, fmt.Sprintf("%7.1f s  %s", time.Since(began).Seconds(), text)))
		}
	}
	do := r.Run
	if word == sdrAbort {
		do = r.Undo
	}
	if err := do(ctx); err != nil {
		return p.interrupted(err, begun)
	}
	return p.reportSDR(ctx, result, local, other)
}

// asks reports whether a plan contains its own confirmation prompt.
func asks(p plan.Plan) bool {
	return slices.ContainsFunc(p.Steps, func(s plan.Step) bool {
		return slices.ContainsFunc(s.Do, func(op plan.Op) bool {
			switch op.(type) {
			case plan.Ask, plan.Consent:
				return true
			}
			return false
		})
	})
}

// planText returns the plan's text, escaped for a terminal.
func planText(p plan.Plan) string {
	text := ""
	for line := range lines(p.String()) {
		text += plain(line) + "\n"
	}
	return text + "\n"
}

// drySDR prints the result of each step's check, and fails if the task could not begin.
func (p *sdrCommands) drySDR(ctx context.Context, r *plan.Runner) error {
	all, err := r.DryRun(ctx)
	if err != nil {
		return p.interrupted(err, false)
	}
	if err := p.writeProspects(r.Plan, all); err != nil {
		return err
	}
	if err := firstObstacle(ctx, r.Plan, all); err != nil {
		return &codedError{exitRefused, fmt.Errorf("the task would fail: %w", err)}
	}
	return nil
}

func (p *sdrCommands) writeProspects(task plan.Plan, all []plan.Prospect) error {
	if p.options.output == outputJSON {
		return p.writeJSON(struct {
			Plan  string          `json:"plan"`
			Steps []plan.Prospect `json:"steps"`
		}{task.Name, all})
	}
	if _, err := io.WriteString(p.out, planText(task)); err != nil {
		return err
	}
	for _, one := range all {
		p.wrapped(p.out, "", plain(one.String()), plainStyle)
	}
	return nil
}

// firstObstacle returns what would stop a task before its next change. That change may satisfy the later preconditions.
func firstObstacle(ctx context.Context, task plan.Plan, all []plan.Prospect) error {
	for i, one := range all {
		if one.State == plan.StateDone || one.Found {
			continue
		}
		if len(one.Missing) > 0 {
			return errors.New(strings.Join(one.Missing, "; "))
		}
		for _, op := range task.Steps[i].Do {
			consent, asks := op.(plan.Consent)
			if !asks || consent.Facts == nil {
				return nil
			}
			if _, err := consent.Facts(ctx); err != nil && !errors.Is(err, plan.ErrNeedless) {
				return err
			}
		}
	}
	return nil
}

// eventText formats a progress event.
func eventText(e plan.Event) string {
	text := e.Step
	if e.Host != "" {
		text += " (on " + e.Host + ")"
	}
	switch e.Kind {
	case plan.EventDo, plan.EventBegun, plan.EventUndo:
		if e.Text == "" {
			return ""
		}
		text += ": " + e.Text
	case plan.EventProgress:
		text += ": " + e.Text
		if e.Part > 0 {
			text += fmt.Sprintf(", %.0f%%", 100*e.Part)
		}
		if e.Left > 0 {
			text += fmt.Sprintf(", %v left", e.Left.Round(time.Second))
		}
	case plan.EventWait:
		text += ": wait until " + e.Text
	default:
		text += ": " + string(e.Kind)
	}
	return text
}

// interrupted wraps a task's error with an exit code and with advice on how to continue.
func (p *sdrCommands) interrupted(err error, begun bool) error {
	switch {
	case errors.Is(err, plan.ErrOtherPlan):
		return &codedError{exitRefused, fmt.Errorf("%w. Continue that task with gausskit sdr resume, or roll it back with gausskit sdr abort", err)}
	case errors.Is(err, plan.ErrRefused) && !begun:
		return notConfirmed("")
	case !begun:
		return &codedError{exitRefused, err}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return &codedError{exitUncertain, fmt.Errorf("%w: run the same command to continue, or gausskit sdr abort to roll back", err)}
	}
	return &codedError{exitFailed, fmt.Errorf("%w. Run the same command to continue, or gausskit sdr abort to roll back", err)}
}

// reportSDR prints the status of both sites after a task.
func (p *sdrCommands) reportSDR(ctx context.Context, result sdrResult, local, other sdr.Site) error {
	s := sdr.Query(ctx, local, other)
	result.Status = s
	if _, isToken := other.(sdr.Token); isToken && s.Sites[0].Unseen == "" {
		result.Token = sdr.Token{State: s.Sites[0].State, By: p.actor()}.String()
	}
	if p.options.output == outputJSON {
		return p.writeJSON(result)
	}
	if err := p.writeSDR(&s); err != nil {
		return err
	}
	if result.Token != "" {
		fmt.Fprintf(p.out, "For gausskit sdr on %s: --token '%s'\n", plain(other.Name()), plain(result.Token))
	}
	if result.Unchanged {
		_, err := fmt.Fprintln(p.out, "Nothing was done, because the sites already have these roles.")
		if err != nil || p.task == "" { // scripts for gs_sdr's syntax expect its last line
			return err
		}
	}
	last := "Successfully do streaming disaster recovery " + result.Task + "."
	if storage := p.sites.storage; storage != "" {
		last = storage.Done(result.Task)
	}
	_, err := fmt.Fprintln(p.out, last)
	return err
}
