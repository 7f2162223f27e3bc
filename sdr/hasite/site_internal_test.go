// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/sdr"
)

func TestSafeTimeNeedsEvidence(t *testing.T) {
	now := time.Unix(1000, 0)
	for reported, want := range map[int64]time.Time{0: {}, 900e9: time.Unix(900, 0), 2000e9: now} {
		source := &ha.SourceReport{Following: ha.Following{Source: ha.Source{Addresses: []string{"a"}}}, Status: ha.SourceStatus{LSN: 5, Safe: reported}}
		if got := stateOf(&ha.ClusterStatus{Source: source}, now).Safe; !got.Equal(want) {
			t.Errorf("with the report %d: Safe = %v, want %v", reported, got, want)
		}
	}
}

func TestStateShowsBlockedCommitsAndStoppedServers(t *testing.T) {
	blocked := ha.Warnings{}.With(ha.AlarmWritesBlocked, "no standby")
	st := stateOf(&ha.ClusterStatus{Term: 2, Primary: "m1", Writable: true, Reign: ha.Reign{Term: 2, Holder: "m1"}, Members: []ha.MemberReport{
		{Name: "m1", Alive: true, Status: ha.MemberStatus{Running: true, Writable: true, Warnings: blocked}},
		{Name: "m2", Alive: true},
	}}, time.Now())
	if !st.Writable || st.Blocked != "no standby" || st.Members[0].Stopped || !st.Members[1].Stopped {
		t.Errorf("state = %+v, want it writable but blocked, and m2 stopped", st)
	}
}

// A main standby reports its connection before its new timeline.
func TestSiteFollowsOnlyAsAStandbySite(t *testing.T) {
	for _, test := range []struct {
		keepWrites bool
		timeline   uint32
		want       sdr.Role
	}{{true, 2, sdr.RoleYielded}, {true, 3, sdr.RoleStandby}, {false, 2, sdr.RoleStandby}} {
		north := ha.Source{Cluster: "north", Addresses: []string{"a"}}
		following := ha.Following{Source: north, End: 100, Timeline: 2, KeepWrites: test.keepWrites}
		st := &ha.ClusterStatus{
			Primary: "m1",
			Source:  &ha.SourceReport{Following: following, Main: "m1", Streams: true, Has: 100, Status: ha.SourceStatus{Writable: true}},
			Members: []ha.MemberReport{{Name: "m1", Alive: true, Status: ha.MemberStatus{Streaming: true, Timeline: test.timeline}}},
		}
		role := stateOf(st, time.Now()).Role
		_, _, missing := countStreaming(st, "north")
		if role != test.want || (missing == "") != (role == sdr.RoleStandby) {
			t.Errorf("%+v: the role is %q, and the step lacks %q; want it complete only for a standby site", test, role, missing)
		}
	}
}
