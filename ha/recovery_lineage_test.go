// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/internal/lineage"
)

func TestStandbyWithWALBeyondItsPrimaryRefutesTheElection(t *testing.T) {
	saved := SavedWAL{Member: "m1", Commits: 400, FirstCommit: 120, Timeline: 2, End: 900, ForkTimeline: 2, Fork: 100, NextTimeline: 3}
	for name, c := range map[string]struct {
		primary Verdict
		forced  bool
		want    bool
	}{
		"the primary reported less": {Verdict{Member: "m3", Reason: ReasonEligible, Timeline: 2, LSN: 100}, false, true},
		"an operator accepted that": {Verdict{Member: "m3", Reason: ReasonEligible, Timeline: 2, LSN: 100}, true, false},
		"the primary was down":      {Verdict{Member: "m3", Reason: ReasonDead, Timeline: 2, LSN: 100}, false, false},
		"the primary had the WAL":   {Verdict{Member: "m3", Reason: ReasonEligible, Timeline: 2, LSN: 900}, false, false},
	} {
		second := promotionEntry(2, 2, 3, 100, LossSafe)
		second.Former, second.Forced, second.Candidates = "m3", c.forced, append(second.Candidates, c.primary)
		if got := refutation([]TermEntry{promotionEntry(1, 0, 2, 10, LossSafe), second}, &saved); (got != "") != c.want {
			t.Errorf("%s: refutation %q, want one: %v", name, got, c.want)
		}
	}
}

func TestStandbyWithWALBeyondAResumedPrimaryKeepsIt(t *testing.T) {
	resumed := promotionEntry(2, 2, 3, 100, LossSafe)
	resumed.Former, resumed.Candidates = resumed.Holder, nil
	history := []TermEntry{promotionEntry(1, 0, 2, 10, LossSafe), resumed}
	saved := SavedWAL{Member: "standby", Commits: 20, FirstCommit: 120, Timeline: 2, End: 900, ForkTimeline: 2, Fork: 100, NextTimeline: 3}
	if refutation(history, &saved) == "" {
		t.Error("refutation is empty, want a reason to keep the standby's commits")
	}
}

func TestHistoryShowsBothSidesOfAFork(t *testing.T) {
	first := lineage.Span{Term: 1, Holder: "m2", Wall: 1, Timeline: 2}
	one, other := lineage.Span{Term: 2, Holder: "m1", Wall: 2, Timeline: 3}, lineage.Span{Term: 2, Holder: "m2", Wall: 3, Timeline: 3}
	f := Fork{Acknowledged: true, Lineage: lineage.List{first, one}.String(), Rival: lineage.List{first, other}.String()}
	entry := func(s lineage.Span) TermEntry {
		return TermEntry{Reign: Reign{Term: Term(s.Term), Holder: MemberID(s.Holder), Wall: s.Wall, Loss: Loss{Kind: LossSafe}}}
	}
	var got []string
	for _, e := range f.correct([]TermEntry{entry(first), entry(one)}) {
		got = append(got, string(e.Holder)+" "+e.Loss.String())
	}
	if want := "m2 safe, m1 unknown, m2 unknown"; strings.Join(got, ", ") != want {
		t.Errorf("history %q, want %q", got, want)
	}
}

func TestStandbyRejectedForItsTimelineDoesNotSuspectThePrimary(t *testing.T) {
	c := &Cluster{
		Reign:   Reign{Term: 2, Holder: "m1", Promoted: true, Quorum: true, Timeline: 3},
		Members: []Member{{Name: "m1", SessionRev: 1, Status: MemberStatus{State: StatePrimary, Writable: true}}},
	}
	now := Instant(time.Minute)
	for timeline, want := range map[uint32]bool{2: false, 3: true} {
		obs := Observation{Data: DataPresent, Running: true, Answers: true, Role: RoleStandby, Timeline: timeline, Upstream: "m1"}
		in := &Input{Self: &Self{Name: "m2"}, View: View{Obs: obs, ObsKnown: true, ObsBegan: now}}
		in.Now, in.View.Cluster, in.Machine = now, c, Machine{State: StateStandby, Heard: 1, Asked: 2}
		d := newDecider(in)
		d.detector.absorbPing(&Outcome{Result: ResultDone, Began: now, Admitted: true})
		if got := d.detector.suspects(); got != want {
			t.Errorf("on timeline %d, after a minute without WAL and a successful login: suspects %v, want %v", timeline, got, want)
		}
	}
}

func TestCommitsThatStandbysConfirmedAreKept(t *testing.T) {
	saved := SavedWAL{Member: "m3", Commits: 20, FirstCommit: 120, Timeline: 2, End: 900, ForkTimeline: 2, Fork: 100, NextTimeline: 3}
	for _, c := range []struct{ confirmed, forced, held bool }{{}, {confirmed: true, held: true}, {confirmed: true, forced: true}} {
		second := promotionEntry(2, 2, 3, 100, LossSafe)
		second.Former, second.Forced, saved.Confirmed = "m3", c.forced, c.confirmed
		if got := refutation([]TermEntry{promotionEntry(1, 0, 2, 10, LossSafe), second}, &saved); (got != "") != c.held {
			t.Errorf("%+v: refutation %q, want one: %v", c, got, c.held)
		}
	}
}

func TestForcedFailoverToAHeldMemberReleasesTheOthers(t *testing.T) {
	back := promotionEntry(3, 2, 4, 900, LossUnknown)
	back.Forced = true
	history := []TermEntry{promotionEntry(1, 0, 2, 10, LossSafe), promotionEntry(2, 2, 3, 100, LossUnknown), back}
	saved := SavedWAL{Member: "m1", Commits: 20, FirstCommit: 120, Timeline: 3, End: 500, ForkTimeline: 2, Fork: 100, NextTimeline: 4}
	if got := holdReason(history, &saved); got != "" {
		t.Errorf("holdReason = %q, want none", got)
	}
}

func TestStoreLacksARevertedUpgrade(t *testing.T) {
	upgraded := &Cluster{Identity: Identity{SystemID: "new", GivenUp: "old", Upgraded: 5}}
	reverted := &Cluster{Identity: Identity{SystemID: "old", Upgraded: 5}}
	if lacks, _ := upgraded.lacks(reverted, "m2"); !lacks {
		t.Error("records of the upgrade are accepted, want a refill with the reverted ones")
	}
	if lacks, _ := reverted.lacks(upgraded, "m1"); lacks {
		t.Error("the reverted records are refilled with those of the upgrade, want them kept")
	}
}
