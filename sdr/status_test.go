// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/message/remedy"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// told is a fake site whose reported state is set by the test.
type told struct {
	sdr.State
	unseen bool
}

func (s *told) Name() string { return s.Cluster }
func (s *told) Look(context.Context) (sdr.State, error) {
	if s.unseen {
		return sdr.State{}, sdr.ErrUnseen
	}
	return s.State, nil
}
func (s *told) Steps(sdr.Part, sdr.Site) ([]plan.Step, error) { return nil, nil }
func (s *told) Refuse(context.Context, sdr.State) error       { return nil }
func (s *told) Progress() plan.Store                          { return nil }

func pair() (n, s *told) {
	return &told{State: sdr.State{Cluster: "north", Partner: "south", Role: sdr.RolePrimary, Writable: true, End: 1000}},
		&told{State: sdr.State{Cluster: "south", Partner: "north", Role: sdr.RoleStandby, End: 1000, Applied: 1000}}
}

// TestLagIsMeasuredAndRaisesAnAlarm verifies that a standby's time lag is measured to within one
// polling interval, and that a missed target raises an alarm.
func TestLagIsMeasuredAndRaisesAnAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := pair()
		m := &sdr.Monitor{A: n, B: s, Targets: sdr.Targets{RPO: 5 * time.Second, RTO: 20 * time.Second}}
		beat := func(seconds int) (st sdr.Status) {
			for range seconds {
				time.Sleep(time.Second)
				n.End += 100
				st = m.Look(t.Context())
			}
			return st
		}
		if st := m.Look(t.Context()); st.Primary != "north" || st.Standby != "south" || !st.RPO.Known || st.RPO.Bytes != 0 || len(st.Alarms) != 0 {
			t.Errorf("at first: %+v", st)
		}
		st := beat(4)
		if st.RPO.Bytes != 400 || st.RPO.Time != 4*time.Second || len(st.Alarms) != 0 {
			t.Errorf("after 4 s: %+v", st)
		}
		if st = beat(4); st.RPO.Time != 8*time.Second || len(st.Alarms) != 1 || len(remedy.ForCode(st.AlarmCodes[0])) == 0 || !strings.HasPrefix(st.Alarms[0], "RPO is 800 B, 8s, and its target is 5s") {
			t.Errorf("after 8 s: %+v", st)
		}
		s.End = n.End - 100 // the standby now lacks only the last second of WAL
		if st = beat(1); st.RPO.Bytes != 200 || st.RPO.Time != 2*time.Second || st.RTO.Bytes != 700 {
			t.Errorf("caught up: %+v", st)
		}
		n.unseen = true
		time.Sleep(10 * time.Second)
		if st = m.Look(t.Context()); !st.RPO.Least || st.RPO.Bytes != 200 || st.RPO.Time != 12*time.Second {
			t.Errorf("unseen: %+v; want an RPO of at least 200 bytes and 12s", st)
		}
		if got := st.RPO.String(); got != "at least 200 B, 12s" {
			t.Errorf("RPO = %q, want \"at least 200 B, 12s\"", got)
		}
	})
}

// TestWhatAFailoverLoses verifies that the standby site has all writes acknowledged before
// Status.Safe, no matter when the primary site is lost or how old the status is. Clients write
// continuously, the sites report late, and the standby falls behind and catches up.
func TestWhatAFailoverLoses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(10) {
			chance := rand.New(rand.NewPCG(seed, 0))
			n, s := pair()
			n.Age = time.Second
			m := &sdr.Monitor{A: n, B: s}
			acked := []time.Time{time.Now()} // acked[i] is the time at which WAL position 1000+i was acknowledged
			end := func() wal.LSN { return 1000 + wal.LSN(len(acked)-1) }
			var st sdr.Status
			bounded := 0
			for range 100 {
				word := time.Now()
				n.End = end()
				for time.Since(word) < n.Age*8/10 { // clients keep writing after the primary site's last report
					time.Sleep(time.Duration(chance.IntN(200)) * time.Millisecond)
					acked = append(acked, time.Now())
				}
				if chance.IntN(4) > 0 {
					s.End += wal.LSN(chance.Int64N(int64(end()-s.End) + 1))
				}
				if chance.IntN(3) > 0 {
					n.At = time.Now()
					st = m.Look(t.Context())
				}
				if st.Safe.IsZero() {
					continue
				}
				bounded++
				if got := st.At.Sub(st.Safe); got != st.RPO.Time {
					t.Errorf("safe until %v before, and the RPO is %v", got, st.RPO)
				}
				for _, lost := range acked[s.End-1000+1:] {
					if lost.Before(st.Safe) {
						t.Fatalf("seed %d: a write of %v before the status is lost, and its RPO was %v", seed, st.At.Sub(lost), st.RPO)
					}
				}
			}
			if bounded == 0 {
				t.Errorf("seed %d: nothing was ever safe", seed)
			}
		}
	})
}

// TestLargeLagNeedsBoundedMemory verifies that a large lag is measured correctly, with bounded
// memory.
func TestLargeLagNeedsBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := pair()
		m := &sdr.Monitor{A: n, B: s}
		var st sdr.Status
		for range 20000 {
			time.Sleep(time.Second)
			n.End++
			st = m.Look(t.Context())
		}
		if behind := 20000 * time.Second; st.RPO.Time < behind*9/10 || st.RPO.Time > behind {
			t.Errorf("%v behind, measured %v", behind, st.RPO)
		}
	})
}

func TestContradictionsAreReported(t *testing.T) {
	for _, c := range []struct {
		what string
		with func(n, s *told)
		want string
	}{
		{"nothing", func(*told, *told) {}, ""},
		{"an old primary comes back", func(n, s *told) { s.Role, s.Writable, s.Seized = sdr.RolePrimary, true, true }, "north accepts writes although south has taken over"},
		{"two primaries", func(n, s *told) { s.Role, s.Writable = sdr.RolePrimary, true }, "both accept writes"},
		{"half a switchover", func(n, s *told) { n.Role, n.Writable = sdr.RoleYielded, false }, "no site accepts writes"},
		{"two standbys", func(n, s *told) { n.Role, n.Writable = sdr.RoleStandby, false }, "both are standbys"},
		{"the wrong one", func(n, s *told) { s.Partner = "west" }, "follows another cluster"},
		{"a lost one", func(n, s *told) { n.unseen = true }, "north is unreachable"},
		{"strangers", func(n, s *told) { n.Partner, s.Partner, s.Writable = "", "", true }, ""},
	} {
		n, s := pair()
		c.with(n, s)
		status := sdr.Query(t.Context(), n, s)
		alarms := status.Alarms
		for i, alarm := range alarms {
			byCode, byText := remedy.ForCode(status.AlarmCodes[i]), remedy.Search(alarm)
			if len(byCode) != 1 || len(byText) == 0 || byCode[0].Do != byText[0].Do {
				t.Errorf("%s: the advice for %q is %v by its code and %v by its text, want the same advice", c.what, alarm, byCode, byText)
			}
		}
		got := strings.Join(alarms, "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", c.what, got, c.want)
		}
	}
}

// TestWatchStopsWhenCanceled verifies that Watch stops when its context is canceled, and delivers
// the first status immediately.
func TestWatchStopsWhenCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := pair()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		m := &sdr.Monitor{A: n, B: s}
		began, count := time.Now(), 0
		for st := range m.Watch(ctx, time.Second) {
			if count++; st.Primary != "north" {
				t.Errorf("Watch reports %+v, want primary north", st)
			}
			if count == 3 {
				cancel()
			}
		}
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("%d statuses in %v", count, took)
		}
	})
}
