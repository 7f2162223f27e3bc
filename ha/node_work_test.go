// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

func (l *lab) workOf(name ha.MemberID) ha.Work {
	for _, m := range l.status().Members {
		if m.Name == name {
			return m.Status.Work
		}
	}
	return ha.Work{}
}

func TestWorkAppearsInTheStatus(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(2)
		shows := func(what, progress string) {
			l.eventually(10*time.Second, what+" "+progress, func() bool { w := l.workOf(primary); return w.What == what && w.Progress == progress })
		}
		progress, end := l.nodes[primary].BeginWork("a backup")
		shows("a backup", "")
		_, endCheck := l.nodes[primary].BeginWork("a check")
		progress("half")
		shows("a check", "")
		endCheck()
		shows("a backup", "half")
		end()
		progress("late")
		shows("", "")
		l.noAlarms()
	})
}

// checkingEngine has its upstream checked before a rejoin, as the real engines do.
type checkingEngine struct{ *engine }

func (e checkingEngine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	if err := spec.Evidence.CheckUpstream(ctx); err != nil {
		return err
	}
	return e.engine.Rejoin(ctx, spec)
}

func TestRejoinShowsItsWaitForTheSource(t *testing.T) {
	inLab(t, func(l *lab) {
		var requested atomic.Bool
		checked := make(chan struct{})
		standby := l.other(l.healthy(3, func(c *ha.Config) {
			c.Engine = checkingEngine{l.engines[c.Name]}
			c.CheckData = func(ha.Observation) ha.DataCheck { return ha.DataCheck{State: ha.DataCheckPassed} }
			c.CheckSource = func(ctx context.Context, _ ha.MemberID) (string, error) {
				if requested.Load() {
					<-checked
				}
				return "", ctx.Err()
			}
		}))
		requested.Store(true)
		done := make(chan error, 1)
		go func() {
			_, err := l.admin.Reinit(l.Context(), standby, false)
			done <- err
		}()
		l.eventually(time.Minute, "the wait in the status", func() bool { return strings.Contains(l.workOf(standby).What, "to check its data") })
		close(checked)
		if err := <-done; err != nil {
			l.Fatalf("Reinit: %v", err)
		}
		l.eventually(time.Minute, "the end of the wait", func() bool { return l.workOf(standby) == ha.Work{} })
	})
}

func TestFailureOfAnEarlierRejoinIsMarked(t *testing.T) {
	in := idleStandby()
	in.Machine.State, in.View.Obs.Streaming = ha.StateRebuilding, false
	in.Machine.Problem, in.Machine.ProblemCode = "rejoin: login timeout", cause.UpstreamFailed
	in.Machine.Flights[ha.LaneEngine] = ha.Flight{ID: 9, Kind: ha.ActRejoin}
	in.View.Work = ha.Work{What: "the wait for m1"}
	d := ha.Decide(in)
	if got := d.Machine.Publishing.Problem; !strings.Contains(got, "in an earlier attempt") {
		t.Errorf("the published problem is %q, want it marked as an earlier attempt's", got)
	}
}
