// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

func TestCrashLoopDelaysStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c engine.CrashLoop
		run := func(exit error) {
			c.Started(0)
			c.Update(true, exit, func(int64) string {
				return "1 FATAL:  old\n2 PANIC:  the cause\n3 FATAL:  terminating connection due to administrator command\n"
			})
		}
		alarm := func() string {
			var o ha.Observation
			c.Report(&o)
			w, _ := o.Warnings.Get(ha.AlarmCrashLoop)
			return w.Text
		}
		expectDelay := func(want time.Duration) {
			t.Helper()
			began := time.Now()
			if err := c.Wait(t.Context()); err != nil || time.Since(began) != want {
				t.Fatalf("the start was delayed by %v, want %v: %v", time.Since(began), want, err)
			}
		}
		for range 5 {
			run(&command.ExitError{Code: -1, Signal: "killed"})
			expectDelay(0)
		}
		crash := &command.ExitError{Code: 1}
		for _, seconds := range []time.Duration{0, 0, 1, 2, 4, 8, 16, 30, 30} {
			run(crash)
			expectDelay(seconds * time.Second)
		}
		if !strings.HasSuffix(alarm(), "9 starts: PANIC: the cause") {
			t.Errorf("the alarm is %q, want the count and the PANIC message", alarm())
		}
		run(crash)
		short, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := c.Wait(short); err == nil || short.Err() != nil {
			t.Errorf("Wait returned %v, want an error before the deadline", err)
		}
		c.Reconfigured()
		expectDelay(0)
		c.Started(0)
		<-time.After(2 * time.Minute)
		if c.Update(false, nil, nil); alarm() != "" {
			t.Errorf("a stable server has the alarm %q", alarm())
		}
	})
}

func TestCrashLoopEndsWithoutASuccessfulStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c engine.CrashLoop
		for range 3 {
			c.Started(0)
			c.Update(true, &command.ExitError{Code: 1}, func(int64) string { return "" })
		}
		for i, step := range []struct{ running, want bool }{{true, true}, {false, true}, {true, true}, {true, true}, {true, false}} {
			o := ha.Observation{Running: step.running}
			c.Report(&o)
			if _, raised := o.Warnings.Get(ha.AlarmCrashLoop); raised != step.want {
				t.Errorf("after %d s the alarm is raised = %v, want %v", 14*i, raised, step.want)
			}
			<-time.After(14 * time.Second)
		}
	})
}

func FuzzLastFatal(f *testing.F) {
	f.Add("x FATAL:  a\ny PANIC:  b")
	f.Fuzz(func(t *testing.T, log string) {
		if got := engine.LastFatal(log); strings.Contains(got, "\n") {
			t.Errorf("LastFatal returned several lines: %q", got)
		}
	})
}
