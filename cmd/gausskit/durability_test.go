// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// mutedStore rejects transactions while it is muted. Leases are still renewed, so the moment after a
// primary was cut off lasts as long as a test needs.
type mutedStore struct {
	dcs.Store
	muted *atomic.Bool
}

func (s mutedStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if s.muted.Load() {
		return 0, dcs.ErrUnavailable
	}
	return s.Store.Commit(ctx, txn)
}

func TestRaisedDurabilityIsConfirmed(t *testing.T) {
	l, muted := newLab(t), new(atomic.Bool)
	for _, name := range []ha.MemberID{"m1", "m2"} {
		l.startMemberOn(mutedStore{l.store, muted}, name, ha.Tags{})
	}
	l.eventually(func(s *ha.ClusterStatus) bool { return s.Writable && len(s.Alarms()) == 0 })
	syncK := func(s *ha.ClusterStatus) int {
		for _, m := range s.Members {
			if m.Name == s.Primary && s.Writable {
				return m.Status.SyncK
			}
		}
		return -1
	}
	lower := func() {
		t.Helper()
		l.run("edit-config", "--set", "durability.quorum=false", "--set", "durability.k=0", "-y").wants(t, exitDone, "done")
		l.eventually(func(s *ha.ClusterStatus) bool { return syncK(s) == 0 })
	}

	lower()
	l.run("edit-config", "--set", "durability.k=1", "-y").wants(t, exitDone, "done")
	if s := l.status(); syncK(&s) != 1 {
		t.Errorf("after edit-config, commits wait for %d standbys, want 1", syncK(&s))
	}

	lower()
	muted.Store(true)
	l.run("edit-config", "--set", "durability.k=1", "-y", "--timeout", "300ms", "-o", "json").wants(t, exitUncertain, `"code": "uncertain"`, "wait for 0 of 1 standbys")
	l.run("edit-config", "--set", "durability.k=1", "-y").wants(t, exitRefused, "already has these settings, but the durability is not confirmed")
	l.run("edit-config", "--set", "maxLag=1MiB", "-y").wants(t, exitDone, "done")
	muted.Store(false)
	l.eventually(func(s *ha.ClusterStatus) bool { return syncK(s) == 1 })

	lower()
	l.run("pause", "--reason", "test", "-y").wants(t, exitDone)
	l.run("edit-config", "--set", "durability.k=1", "-y").wants(t, exitDone, "done")
	lower()
	l.run("stop", "-y").wants(t, exitDone)
	l.run("edit-config", "--set", "durability.k=1", "-y").wants(t, exitDone, "stored; the cluster has no primary now")
}

func TestDurabilityNotInForce(t *testing.T) {
	spread := ha.Durability{K: 1, Spread: true}
	for name, c := range map[string]struct {
		change func(*ha.ClusterStatus)
		want   string
	}{
		"in force":           {func(*ha.ClusterStatus) {}, ""},
		"lease expired":      {func(s *ha.ClusterStatus) { s.Primary, s.Members[0].Alive = "", false }, "no primary is connected"},
		"silent":             {func(s *ha.ClusterStatus) { s.Members[0].Stale = true }, "out of date"},
		"lowered unreported": {func(s *ha.ClusterStatus) { s.Rules = append(s.Rules, ha.SyncRule{Primary: "m1"}) }, "has not recorded"},
		"same zone":          {func(s *ha.ClusterStatus) { s.Members[1].Status.Tags.Zone = "a" }, "m2 may still confirm"},
		"no other zone":      {func(s *ha.ClusterStatus) { s.Members[1].Status.Tags.Zone, s.Members[0].Status.Narrow = "a", true }, ""},
	} {
		s := ha.ClusterStatus{
			Primary: "m1", Term: 1, Writable: true, Reign: ha.Reign{Holder: "m1"}, Rules: []ha.SyncRule{{Primary: "m1", K: 1, Members: []ha.MemberID{"m2"}}},
			Members: []ha.MemberReport{
				{Name: "m1", Alive: true, Status: ha.MemberStatus{SyncK: 1, Tags: ha.Tags{Zone: "a"}}},
				{Name: "m2", Alive: true, Status: ha.MemberStatus{Tags: ha.Tags{Zone: "b"}}},
			},
		}
		c.change(&s)
		if got := notInForce(&s, spread); !strings.Contains(got, c.want) || (got == "") != (c.want == "") || awaitsNextPrimary(&s) {
			t.Errorf("%s: notInForce = %q, want %q and a primary that may be running", name, got, c.want)
		}
	}
	for _, old := range []ha.Durability{{}, {K: 1}, {K: 1, Spread: true, Degrade: time.Second}} {
		if !raises(old, spread) || raises(spread, old) {
			t.Errorf("raises does not order %+v below %+v", old, spread)
		}
	}
}

func TestStatusDoesNotClaimADurabilityThatIsNotApplied(t *testing.T) {
	for applied, want := range []string{"commits wait for 0 of the standbys", "each commit is confirmed by 1"} {
		s := ha.ClusterStatus{Primary: "m1", Members: []ha.MemberReport{{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StatePrimary, Writable: true, SyncK: applied}}}}
		s.Settings.Durability.K = 1
		if got := durability(&s); !strings.Contains(got, want) {
			t.Errorf("with %d applied, status shows %q, want %q", applied, got, want)
		}
	}
}
