// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// observeFor calls observe once a second, for as long as an alarm may outlast its cause.
func observeFor(observe func()) {
	for range 28 {
		observe()
		<-time.After(time.Second)
	}
}

func TestRecheckFollowsTheCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r engine.Recheck[string]
		run := func(task func(context.Context)) { go task(t.Context()) }
		failure := errors.New("no connection")
		for i, step := range []struct {
			pid   int
			found string
			err   error
			want  string
		}{{1, "bad", nil, "bad"}, {1, "", failure, "bad"}, {1, "", nil, ""}, {1, "bad", nil, "bad"}, {2, "", failure, ""}} {
			got := ""
			observeFor(func() {
				got = r.Latest(step.pid, run, func(context.Context, string) (string, error) { return step.found, step.err })
			})
			if got != step.want {
				t.Errorf("step %d: Latest() = %q, want %q", i, got, step.want)
			}
		}
	})
}

func TestAlarmsOfASyncGapEndWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var gap engine.SyncGap
		var o ha.Observation
		shown := false
		gap.Suspect("a setting")
		observeFor(func() {
			o = ha.Observation{LSN: 1}
			gap.Observe(time.Now(), 1, "", &o, zap.NewNop())
			_, restored := o.Warnings.Get(ha.AlarmSyncRestored)
			shown = shown || restored
		})
		if !shown || !o.Warnings.IsZero() {
			t.Errorf("sync-restored shown = %v, remaining alarms = %v, want true and none", shown, o.Warnings.List())
		}
	})
}
