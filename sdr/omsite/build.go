// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// Copying a database can take days. A build therefore runs detached on its node and survives the
// process that started it. The next run of the task waits for that build.

// errJobKilled means that a job ended without recording its exit status.
var errJobKilled = errors.New("the build process was killed")

// build runs a command that copies a database and syncs the result, or waits for one that is already running.
func (s *Site) build(ctx context.Context, n *Node, report func(plan.Advance), args ...string) error {
	job := path.Join(s.files(n), "build")
	ask := func(script string, args ...string) (string, error) {
		r, err := s.shell(ctx, n, nil, script, append([]string{job}, args...)...)
		return strings.TrimSpace(string(r.Stdout)), err
	}
	state, err := ask(scripts.AskJob)
	if err != nil {
		return err
	}
	if state != "running" {
		if _, err := ask(scripts.StartJob, append([]string{"sh", "-c", scripts.Synced, "sh", n.Dir}, args...)...); err != nil {
			return err
		}
	}
	for {
		if state, err = ask(scripts.AskJob); err == nil && state != "running" {
			break
		}
		if err == nil {
			s.reportProgress(ctx, n, report)
		}
		if !wait.For(ctx, s.poll()) {
			return context.Cause(ctx) // the build continues
		}
	}
	output, err := ask(scripts.EndJob)
	switch {
	case err != nil:
		return err
	case state == "":
		return fmt.Errorf("%s: %s: %w", n.Name, path.Base(args[0]), errJobKilled)
	case state != "0":
		code, _ := strconv.Atoi(state) // 0 if the state is not a number; the error still includes the cause
		return fmt.Errorf("%s: %w", n.Name, &plan.ExitError{Program: path.Base(args[0]), Exit: code, Line: causeLine(output)})
	}
	return nil
}

// reportProgress reports the progress of a build from "gs_ctl querybuild". It ignores "completed",
// which gs_ctl also prints for a build that has not started.
func (s *Site) reportProgress(ctx context.Context, n *Node, report func(plan.Advance)) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r, err := s.run(ctx, n, nil, "gs_ctl", "querybuild", "-D", n.Dir)
	if err != nil {
		return // try again at the next poll
	}
	if a, ok := advance(string(r.Stdout)); ok {
		a.Text = n.Name + ": " + a.Text
		report(a)
	}
}

func advance(text string) (a plan.Advance, ok bool) {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(line, ":"); ok {
			fields[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	percent, err := strconv.Atoi(strings.TrimSuffix(fields["process_schedule"], "%"))
	if fields["db_state"] != "Building" || err != nil {
		return a, false
	}
	const whole = 100
	a.Part = float64(percent) / whole
	a.Text = fmt.Sprintf("%s of %s copied", fields["data_synchronized"], fields["estimated_total_data"])
	if t, err := time.Parse(time.TimeOnly, fields["estimated_remaining_time"]); err == nil {
		a.Left = t.Sub(t.Truncate(24 * time.Hour))
	}
	return a, true
}
