// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestLeavingBreaksNoRule makes managers exit and leave their servers running, during all kinds of
// faults. Some managers never return. Such a deliberate exit must never result in two writable
// servers, although that may be tolerated when a manager is killed.
func TestLeavingBreaksNoRule(t *testing.T) {
	seeds := longtest.Size[uint64](30, 150)
	left := 0
	for seed := range seeds {
		theme := hatest.ThemeOf(seed)
		o := hatest.ThemedOptions(seed, 0, theme)
		s := hatest.RandomSchedule(seed, o, theme)
		for i := range 4 {
			at := time.Second + time.Duration(seed*977+uint64(i)*2311)%12000*time.Millisecond
			who := []string{"primary", "all", "m1", "primary"}[(int(seed)+i)%4]
			s = append(s, hatest.Step{At: at, Do: "leave " + who})
			if seed%3 != 0 {
				s = append(s, hatest.Step{At: at + time.Duration(seed*131%3000)*time.Millisecond, Do: "restart all"})
			}
		}
		slices.SortStableFunc(s, func(a, b hatest.Step) int { return cmp.Compare(a.At, b.At) })
		r := hatest.Explain(hatest.RunSchedule(o, s))
		if r.Broken != nil {
			t.Fatalf("seed %d broke a rule:\n%s", seed, r.String())
		}
		left += r.Left
	}
	if left < int(seeds) {
		t.Errorf("in %d seeds %d managers left", seeds, left)
	}
}

// TestManagerLeavesItsPrimary checks that a primary keeps accepting writes after its manager exits,
// and that the next manager adopts the server. The manager must refuse to leave the server running
// if nothing else could stop the server in time.
func TestManagerLeavesItsPrimary(t *testing.T) {
	for _, c := range []struct {
		device, quorum bool
		members        int
		leaves         bool
	}{{true, false, 3, true}, {false, true, 3, true}, {true, true, 3, true}, {false, false, 1, true}, {false, false, 3, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			o := hatest.Options{Members: c.members, Device: c.device}
			if c.quorum {
				o.Settings.Durability = ha.Durability{K: 1, Quorum: true}
			}
			l := hatest.NewCluster(o)
			if !l.Settle(time.Minute) {
				t.Fatal("the cluster does not settle")
			}
			primary, term := l.Primary(), l.Records().Reign.Term
			l.Leave(primary)
			l.Run(2 * time.Second)
			if left := l.Left() == 1; left != c.leaves || l.Primary() != primary {
				t.Fatalf("left %v, the primary is %q, was %s", left, l.Primary(), primary)
			}
			l.Run(1500 * time.Millisecond) // the manager has been down for at least this long
			l.Restart(primary)
			if !l.Settle(time.Minute) {
				t.Error("the cluster does not settle again")
			}
			if again := l.Records().Reign; l.Primary() != primary || again.Term > term+1 || again.Term != term && again.Cause != "manager restarted" && again.Cause != "resumed" {
				t.Errorf("primary = %s in the term %+v, want %s to continue", l.Primary(), again, primary)
			}
			if err := l.Broken(); err != nil || l.Resets() != 0 {
				t.Errorf("broken rule %v and %d machines reset, want neither", err, l.Resets())
			}
		})
	}
}

// TestNoManagerReturns covers a manager that leaves and never returns. The watchdog must stop its
// server before another member is elected. In quorum mode the server stays primary as long as it
// runs.
func TestNoManagerReturns(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		o := hatest.Options{}
		if quorum {
			o.Settings.Durability = ha.Durability{K: 1, Quorum: true}
		}
		l := watchedCluster(t, o)
		old := l.Primary()
		l.Leave(old)
		l.Run(20 * time.Second)
		if err := l.Broken(); err != nil || l.Left() != 1 {
			t.Errorf("quorum %v: broken rule %v, and %d managers left their servers; want none and 1", quorum, err, l.Left())
		}
		if is := l.Primary(); quorum != (is == old) || is == "" || quorum != (l.Resets() == 0) {
			t.Errorf("quorum %v: the primary is %q, was %s; %d resets", quorum, is, old, l.Resets())
		}
	}
}
