// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package slowstart

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// herd starts n logins that each take the given time, and returns when each was admitted.
func herd(t *testing.T, g *throttle, n int, takes time.Duration) []time.Duration {
	start, admitted := time.Now(), make([]time.Duration, n)
	var logins sync.WaitGroup
	for i := range n {
		logins.Go(func() {
			login := g.enter(t.Context(), start.Add(time.Duration(i)), false)
			admitted[i] = time.Since(start)
			g.open()
			wait.For(t.Context(), takes)
			login.Done()
			login.Done()
		})
		synctest.Wait()
	}
	logins.Wait()
	if g.active != 0 || len(g.waiting) != 0 {
		t.Errorf("%d slots and %d waiters remain, want none", g.active, len(g.waiting))
	}
	return admitted
}

func TestLoginsAreReleasedInOrder(t *testing.T) {
	for _, c := range []struct {
		name               string
		takes, fifth, last time.Duration
	}{
		{"fast", 2 * time.Millisecond, 2 * time.Millisecond, 248 * time.Millisecond},
		{"silent", time.Hour, slotTime, 8250 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := herd(t, new(throttle), 500, c.takes)
			if !slices.IsSorted(got) || got[3] != 0 || got[4] != c.fifth || got[499] != c.last {
				t.Errorf("%s logins were admitted after %v, want four at once, the fifth after %v and the last after %v", c.name, got, c.fifth, c.last)
			}
		})
	}
}

func TestWindowEndsAlthoughConnectionsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if got := slices.Max(herd(t, new(throttle), 3000, time.Second)); got != drainTime {
			t.Errorf("the last login was admitted after %v, want %v", got, drainTime)
		}
	})
}

func TestWindowAppliesOnlyAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := new(throttle)
		g.open()
		wait.For(t.Context(), rampTime)
		if got := slices.Max(herd(t, g, 2000, time.Second)); got != 0 {
			t.Errorf("a login on a running server waited for %v, want no wait", got)
		}
		g.enter(t.Context(), time.Now(), false).Refused()
		wait.For(t.Context(), time.Hour)
		if got := herd(t, g, 5, time.Second); got[4] != slotTime {
			t.Errorf("logins after an outage were admitted after %v, want the fifth after %v", got, slotTime)
		}
	})
}

func TestFullWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := new(throttle), time.Now()
		for range firstWindow {
			g.enter(t.Context(), start, false)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if g.await(ended, start, false) != nil || len(g.waiting) != 0 {
			t.Error("a canceled connection was admitted or is still queued")
		}
		if g.await(t.Context(), start, true) == nil || time.Since(start) != 0 {
			t.Error("an urgent connection had to wait")
		}
		hurried, cancel := context.WithTimeout(t.Context(), slotTime/2)
		defer cancel()
		if g.await(hurried, start, false) == nil || hurried.Err() != nil {
			t.Error("a connection missed its deadline in the queue")
		}
		var late sync.WaitGroup
		for range 20 {
			late.Go(func() { g.enter(t.Context(), time.Now(), false) })
		}
		synctest.Wait()
		if g.enter(t.Context(), start, false); time.Since(start) != slotTime {
			t.Errorf("an early connection that queued again was admitted after %v, want %v", time.Since(start), slotTime)
		}
		late.Wait()
	})
}
