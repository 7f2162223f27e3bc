// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
)

// promotionEntry returns the history entry of a term whose elected primary started a new timeline.
func promotionEntry(term Term, parent, timeline uint32, start LSN, loss LossKind) TermEntry {
	return TermEntry{
		Reign:      Reign{Term: term, Holder: "m2", Parent: parent, Timeline: timeline, Start: start, Loss: Loss{Kind: loss}},
		Candidates: []Verdict{{Member: "m2", Timeline: parent, LSN: start}},
	}
}

func TestWhenSavedWALHoldsARejoin(t *testing.T) {
	first, safe := promotionEntry(1, 0, 2, 10, LossSafe), promotionEntry(2, 2, 3, 100, LossSafe)
	unknown := promotionEntry(2, 2, 3, 100, LossUnknown)
	forced, resumed, short := unknown, safe, promotionEntry(2, 2, 3, 150, LossSafe)
	forced.Forced = true
	resumed.Term, resumed.Candidates = 3, nil
	later, laterUnknown := promotionEntry(4, 3, 5, 900, LossSafe), promotionEntry(4, 3, 5, 900, LossUnknown)
	laterForced := laterUnknown
	laterForced.Forced = true
	reelected, restarted := promotionEntry(3, 2, 3, 100, LossSafe), promotionEntry(3, 2, 3, 100, LossSafe)
	reelected.Former, restarted.Former = "m2", "m2"
	reelected.Candidates[0].Timeline = 3
	firstOfM1 := first
	firstOfM1.Holder = "m1"

	tail := SavedWAL{Commits: 3, FirstCommit: 120, Timeline: 2, End: 200, ForkTimeline: 2, Fork: 100, NextTimeline: 3}
	sibling, shorterSibling := promotionEntry(3, 2, 4, 150, LossSafe), promotionEntry(3, 2, 4, 100, LossSafe)
	own := SavedWAL{Commits: 3, FirstCommit: 120, Timeline: 3, End: 200, ForkTimeline: 2, Fork: 100, NextTimeline: 4}
	with := func(change func(*SavedWAL)) SavedWAL { s := tail; change(&s); return s }
	for name, c := range map[string]struct {
		history []TermEntry
		saved   SavedWAL
		want    string // substring of the expected reason; empty if the rejoin may proceed
	}{
		"safe failover":                                   {[]TermEntry{first, safe}, tail, ""},
		"safe failover, count unknown":                    {[]TermEntry{first, safe}, with(func(s *SavedWAL) { s.Commits = CommitsUnknown }), ""},
		"later loss concerns other WAL":                   {[]TermEntry{first, safe, laterUnknown}, tail, ""},
		"forced failover":                                 {[]TermEntry{first, forced, later}, tail, ""},
		"no commits":                                      {[]TermEntry{first, unknown}, with(func(s *SavedWAL) { s.Commits = 0 }), ""},
		"a later primary had more of the shared timeline": {[]TermEntry{first, safe, sibling}, own, ""},
		"its own term had more of the shared timeline":    {[]TermEntry{first, short, shorterSibling}, own, ""},
		"a re-election began the timeline":                {[]TermEntry{restarted}, tail, ""},
		"the primary's own promotion was not recorded":    {[]TermEntry{first, reelected}, tail, ""},
		"unreadable WAL of the current term":              {[]TermEntry{first}, SavedWAL{Commits: CommitsUnknown, Timeline: 2}, ""},

		"unproven failover":                {[]TermEntry{first, unknown}, tail, "term 2 is not proven"},
		"unproven, count unknown":          {[]TermEntry{first, unknown}, SavedWAL{Commits: CommitsUnknown, Timeline: 2}, "term 2 is not proven"},
		"safe terms do not cover it up":    {[]TermEntry{first, unknown, resumed, later}, tail, "term 2 is not proven"},
		"nor does a later forced one":      {[]TermEntry{first, unknown, laterForced}, tail, "term 2 is not proven"},
		"primary descends from a later":    {[]TermEntry{first, safe, laterUnknown}, with(func(s *SavedWAL) { s.NextTimeline = 5 }), "term 4 is not proven"},
		"short promotion called safe":      {[]TermEntry{first, short}, tail, "more WAL than it was promoted with"},
		"first term of a new store":        {[]TermEntry{promotionEntry(1, 0, 3, 100, LossSafe)}, tail, "does not show"},
		"history begins with a resumption": {[]TermEntry{resumed}, tail, "does not show"},
		"it begins with a re-election":     {[]TermEntry{reelected}, tail, "does not show"},
		"a gap precedes the re-election":   {[]TermEntry{firstOfM1, reelected}, tail, "does not show"},
		"history begins too late":          {[]TermEntry{later}, tail, "does not show"},
		"no history":                       {nil, tail, "no failover"},
		"ahead on the current timeline":    {[]TermEntry{first}, with(func(s *SavedWAL) { s.NextTimeline = 0 }), "no failover"},
		"timeline that the store forgot":   {[]TermEntry{first, safe}, with(func(s *SavedWAL) { s.Timeline = 7 }), "no failover"},
	} {
		if got := holdReason(c.history, &c.saved); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: reason %q, want %q", name, got, c.want)
		}
	}
}

func TestCommitsThatNoElectionConsideredHoldARejoinWithAnySettings(t *testing.T) {
	first, lossy := promotionEntry(1, 0, 3, 100, LossSafe), promotionEntry(2, 3, 4, 300, LossUnknown)
	forced := first
	forced.Forced = true
	for name, c := range map[string]struct {
		history []TermEntry
		saved   SavedWAL
		held    bool
	}{
		"asynchronous failover":            {[]TermEntry{first, lossy}, SavedWAL{Commits: 3, Timeline: 3, ForkTimeline: 3}, false},
		"the wrong member started first":   {[]TermEntry{first}, SavedWAL{Commits: 3, Timeline: 3, ForkTimeline: 2}, true},
		"a failover has followed":          {[]TermEntry{first, lossy}, SavedWAL{Commits: 3, Timeline: 3, ForkTimeline: 2}, true},
		"a timeline that the store lacks":  {[]TermEntry{first}, SavedWAL{Commits: 3, Timeline: 5, ForkTimeline: 3}, true},
		"an operator chose the first term": {[]TermEntry{forced}, SavedWAL{Commits: 3, Timeline: 5, ForkTimeline: 2}, false},
		"no commits":                       {[]TermEntry{first}, SavedWAL{Timeline: 3, ForkTimeline: 2}, false},
		"ahead on the primary's timeline":  {[]TermEntry{first}, SavedWAL{Commits: 3, Timeline: 3, ForkTimeline: 3}, true},
	} {
		if got := overlooked(c.history, &c.saved); (got != "") != c.held {
			t.Errorf("%s: the reason to hold is %q, want held = %t", name, got, c.held)
		}
	}
}

func TestForcedFailoverCoversOnlyEarlierWrites(t *testing.T) {
	at := func(e TermEntry, second int64) TermEntry { e.Wall = second * 1e9; return e }
	first, forced := promotionEntry(1, 0, 2, 10, LossSafe), at(promotionEntry(101, 2, 102, 100, LossUnknown), 50)
	forced.Forced = true
	own, next := promotionEntry(2, 2, 3, 100, LossSafe), at(promotionEntry(102, 102, 103, 900, LossSafe), 70)
	saved := SavedWAL{Commits: 3, Timeline: 3, ForkTimeline: 2, NextTimeline: 102}
	confirmedAt := func(second int64) SavedWAL {
		return SavedWAL{Commits: 3, Confirmed: true, LastConfirmed: second * 1e9, Timeline: 2, ForkTimeline: 2, NextTimeline: 102}
	}
	for name, c := range map[string]struct {
		history []TermEntry
		saved   SavedWAL
		held    bool
	}{
		"its term began earlier":          {[]TermEntry{first, at(own, 40), forced}, saved, false},
		"its term began later":            {[]TermEntry{first, at(own, 60), forced}, saved, true},
		"another failover has followed":   {[]TermEntry{first, at(own, 60), forced, next}, saved, true},
		"a later term without any commit": {[]TermEntry{first, at(own, 60), forced}, SavedWAL{Timeline: 3, ForkTimeline: 2}, false},
		"confirmed earlier":               {[]TermEntry{first, forced}, confirmedAt(49), false},
		"confirmed within the tolerance":  {[]TermEntry{first, forced}, confirmedAt(51), false},
		"confirmed later":                 {[]TermEntry{first, forced, next}, confirmedAt(52), true},
	} {
		if got := overlooked(c.history, &c.saved); (got != "") != c.held {
			t.Errorf("%s: the reason to hold is %q, want held = %t", name, got, c.held)
		}
	}
}

func TestFirstTermAfterForgetSkipsTheTimelinesOfAbsentMembers(t *testing.T) {
	c := &Cluster{Identity: Identity{SystemID: "7", Timeline: 2}}
	for _, want := range []uint32{3, 103, 203} {
		if got := c.renumbered(1, 2).Timeline + 1; got != want {
			t.Errorf("after %d times forget, the first timeline is %d, want %d", len(c.Forgotten), got, want)
		}
		c.Forgotten = append(c.Forgotten, "7")
	}
}

func TestForceAcceptsOnlyKnownDamageOfTheSource(t *testing.T) {
	for name, c := range map[string]struct {
		source                            DataCheckState
		requested, force, needed, awaited bool
	}{
		"automatic rejoin":          {source: DataCheckPassed, needed: true, awaited: true},
		"reinit":                    {source: DataCheckPassed, requested: true, needed: true, awaited: true},
		"forced reinit":             {source: DataCheckPassed, requested: true, force: true, needed: true},
		"forced, with known damage": {source: DataCheckFailed, requested: true, force: true},
		"source of an old release":  {requested: true},
	} {
		cluster := &Cluster{Members: []Member{{Name: "m1"}, {Name: "m2"}}}
		cluster.Members[0].Status.DataCheck.State, cluster.Members[1].Order.Force = c.source, c.force
		if needed, awaited := planSourceCheck(cluster, "m2", "m1", c.requested); needed != c.needed || awaited != c.awaited {
			t.Errorf("%s: the check is needed: %t, awaited: %t; want %t and %t", name, needed, awaited, c.needed, c.awaited)
		}
	}
}

// unreachableStore fails every read.
type unreachableStore struct{ dcs.Store }

func (unreachableStore) Load(context.Context, string) (dcs.Snapshot, error) {
	return dcs.Snapshot{}, dcs.ErrUnavailable
}

func TestAutomaticRejoinNeedsTheResultOfItsSourceCheck(t *testing.T) {
	intact := func(context.Context, MemberID) (string, error) { return "", nil }
	err := KeysOf("c").RejoinSpec(Action{}, "m2", unreachableStore{}, intact).Evidence.CheckUpstream(t.Context())
	if err == nil || errors.Is(err, ErrDataAtRisk) {
		t.Errorf("CheckUpstream without a result = %v, want an error that is no hold", err)
	}
	if err := KeysOf("c").RejoinSpec(Action{}, "m2", unreachableStore{}, nil).Evidence.CheckUpstream(t.Context()); err != nil {
		t.Errorf("CheckUpstream without a configured check = %v, want nil", err)
	}
}

func TestGroupHistoryDoesNotShowAFork(t *testing.T) {
	elected, restored := TermEntry{Reign: Reign{Elected: 3, Cause: causeElected}}, TermEntry{Reign: Reign{Elected: 2, Cause: causeRestored}}
	for name, x := range map[string]struct {
		cluster Cluster
		history []TermEntry
		want    bool
	}{
		"an ordinary election":     {Cluster{}, []TermEntry{elected}, false},
		"a new group":              {Cluster{MinorityRev: 1, Minority: Minority{Founding: true}}, nil, false},
		"minority mode":            {Cluster{MinorityRev: 1, Minority: Minority{Step: MinorityDone}}, []TermEntry{elected}, true},
		"an earlier minority mode": {Cluster{}, []TermEntry{{Reign: Reign{Elected: 1002, Cause: causeMinority}}, elected}, true},
		"a restore":                {Cluster{}, []TermEntry{restored, elected}, true},
	} {
		if got := groupMayHaveForked(&x.cluster, x.history); got != x.want {
			t.Errorf("groupMayHaveForked() after %s = %t, want %t", name, got, x.want)
		}
	}
}

func TestGroupHoldsCommitsWhoseLossIsNotAccepted(t *testing.T) {
	minority, restored := TermEntry{Reign: Reign{Cause: causeMinority}, LSN: 500}, TermEntry{Reign: Reign{Cause: causeRestored}}
	commit := func(fork LSN) SavedWAL { return SavedWAL{Fork: fork, FirstCommit: fork + 10, Commits: 1} }
	for name, x := range map[string]struct {
		history []TermEntry
		saved   SavedWAL
		held    bool
	}{
		"no history":                    {nil, commit(400), true},
		"no commit":                     {nil, SavedWAL{Fork: 400}, false},
		"an unknown fork":               {[]TermEntry{restored}, SavedWAL{Commits: CommitsUnknown}, false},
		"the fork of minority mode":     {[]TermEntry{restored, minority}, commit(500), false},
		"a fork after minority mode":    {[]TermEntry{minority}, commit(501), true},
		"a restore after minority mode": {[]TermEntry{minority, restored}, commit(400), true},
	} {
		if why := groupHoldReason(x.history, &x.saved); (why != "") != x.held {
			t.Errorf("groupHoldReason() with %s = %q, want a hold: %t", name, why, x.held)
		}
	}
}

func TestForkPointFromHistory(t *testing.T) {
	history := []TermEntry{promotionEntry(1, 0, 2, 10, LossSafe), promotionEntry(2, 2, 3, 100, LossSafe), promotionEntry(4, 3, 5, 900, LossSafe)}
	for timeline, want := range map[uint32]LSN{2: 100, 3: 900, 4: 0, 5: 0, 1: 0} {
		if got := forkPoint(history, timeline); got != want {
			t.Errorf("timeline %d: %v, want %v", timeline, got, want)
		}
	}
	if got := forkPoint(append(history, promotionEntry(5, 5, 6, 50, LossUnknown)), 3); got != 50 {
		t.Errorf("after a failover to stale data: %v", got)
	}
}

func TestOrdinaryFailoverDoesNotEndAHold(t *testing.T) {
	first, later := promotionEntry(2, 2, 3, 100, LossSafe), promotionEntry(3, 3, 4, 300, LossSafe)
	resumed, forced := first, later
	resumed.Term, forced.Forced = 3, true
	for name, c := range map[string]struct {
		next   TermEntry
		heldIn Term
		held   bool
	}{
		"failover":                  {later, 2, true},
		"forced failover":           {forced, 2, false},
		"the primary only resumed":  {resumed, 2, false},
		"the WAL was never held":    {later, 0, false},
		"held after that promotion": {later, 3, false},
	} {
		history := []TermEntry{first, c.next}
		if why := stillHeld(history, c.heldIn, &SavedWAL{Commits: 3}); (why != "") != c.held {
			t.Errorf("%s: reason %q, want a hold: %t", name, why, c.held)
		}
	}
}

func TestCommitsAfterTheFormerPrimarysReportRefuteTheElection(t *testing.T) {
	for name, c := range map[string]struct {
		report  Verdict
		refuted bool
	}{
		"the end of its WAL":  {Verdict{Timeline: 4, LSN: 0x9000, Reason: ReasonEligible}, false},
		"its last known WAL":  {Verdict{Timeline: 4, LSN: 0x5000, Reason: ReasonNotFinal}, false},
		"a clone of its host": {Verdict{Timeline: 4, LSN: 0x5000, Reason: ReasonEligible}, true},
		"a host it replaced":  {Verdict{Timeline: 2, LSN: 0xA000, Reason: ReasonEligible}, true},
	} {
		c.report.Member = "m2"
		history := []TermEntry{
			{Reign: Reign{Term: 3, Holder: "m2", Timeline: 4, Parent: 3}},
			{Reign: Reign{Term: 4, Holder: "m1", Predecessor: "m2", Timeline: 5, Parent: 4, Loss: Loss{Kind: LossSafe}}, Candidates: []Verdict{c.report}},
		}
		saved := &SavedWAL{Member: "m2", Commits: 160, FirstCommit: 0x6000, Timeline: 4, ForkTimeline: 4, NextTimeline: 5}
		if why := refutation(history, saved); (why != "") != c.refuted {
			t.Errorf("the former primary reported %s: Refutation = %q, want refuted = %t", name, why, c.refuted)
		}
	}
}
