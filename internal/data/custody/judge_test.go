// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/data/custody"
)

const (
	all     = custody.InUse<<1 - 1
	lostWAL = custody.ShortWAL | custody.WALGap
	held    = custody.Held | custody.HeldUncompared
	// ownSide has the doubts under which the member may have other WAL than the cluster at the same positions.
	ownSide = custody.Overwritten | custody.Forked | custody.UnreadableMarker
	// unjudged has the doubts under which the member may have rows that no election has considered.
	unjudged = ownSide | custody.SourceReset | custody.EarlierCluster | custody.OutsideStart | custody.UnreadableNote
)

// harm is what an act would do under any of some doubts.
type harm struct {
	act        custody.Act
	doubts     custody.Doubt
	acceptable bool // an operator may accept it
	effect     string
}

// harms is written from the effects of each act, and not from the table.
func harms() []harm {
	return []harm{
		{custody.Start, custody.Overwritten, false, "recovery replays the other side of a fork over the only copy of this side"},
		{custody.Start, custody.Reset, false, "the cluster continues without the changes since the last checkpoint, which a standby has"},
		{custody.Start, custody.LacksConfirmed, false, "a primary writes other WAL at confirmed positions, or a standby votes without commits that it has confirmed"},
		{custody.Stream, ownSide | custody.Opened | custody.Uncompared, false, "the first message overwrites the segment that shows a fork"},
		{custody.Stream, custody.Held, false, "the stream overwrites the held commits, which no later rejoin can find"},
		{custody.Stream, lostWAL, false, "the upstream's records are applied to pages that are newer than the WAL"},
		{custody.ReadArchive, ownSide | custody.Opened, false, "the archive has the other side under the same file names"},
		{custody.Vote, custody.Opened, false, "WAL that the server wrote itself passes for commits that it has confirmed"},
		{custody.Promote, custody.Overwritten, false, "the promotion reads the overwritten records again"},
		{custody.Promote, ownSide | custody.Opened | custody.HeldUncompared, true, "it wins with a position that does not stand for the cluster's commits"},
		{custody.Promote, custody.ShortWAL, true, "the new primary lacks WAL that was flushed"},
		{custody.Backup, ownSide | held, false, "the newest backup cannot be recovered along the cluster's WAL"},
		{custody.Resume, ownSide | lostWAL | custody.ReusedTimeline | custody.Diverged, false, "the standby keeps changes that its upstream lacks"},
		{custody.Rewind, lostWAL, false, "pages that the missing WAL has changed are not undone"},
		{custody.Rewind, custody.ReusedTimeline, false, "the rewind takes two timelines for one, and begins too late"},
		{custody.Rewind, unjudged, false, "changes before the fork in the histories survive, or the last copy of a row is undone"},
		{custody.Rewind, custody.Commits, false, "acknowledged commits are undone against the manager's verdict"},
		{custody.Rewind, custody.SourceDamaged, false, "damaged pages replace the last intact ones"},
		{custody.Copy, unjudged, true, "the last copy of acknowledged rows is deleted"},
		{custody.Copy, custody.Commits | custody.SourceDamaged, false, "the manager has refused, although it knows of any consent"},
		{custody.Upgrade, ownSide | custody.Opened | held | lostWAL | custody.Unmatched, true, "table files that differ from the primary's get its catalogs, and their WAL is deleted"},
		{custody.Restore, custody.Unmatched, true, "the cluster continues without its newest data"},
		{custody.Restore, custody.InUse, false, "a running server loses its files"},
	}
}

func harmOf(act custody.Act, doubt custody.Doubt, consent bool) string {
	for _, h := range harms() {
		if accepted := h.acceptable && consent; h.act == act && h.doubts.Has(doubt) && !accepted {
			return h.effect
		}
	}
	return ""
}

func eachCell(visit func(act custody.Act, doubt custody.Doubt, consent bool)) {
	for act := range custody.Restore + 1 {
		for doubt := custody.Doubt(1); doubt < all; doubt <<= 1 {
			visit(act, doubt, false)
			visit(act, doubt, true)
		}
	}
}

func TestExactlyTheHarmfulActsAreForbidden(t *testing.T) {
	eachCell(func(act custody.Act, doubt custody.Doubt, consent bool) {
		v := custody.Judge(act, custody.Facts{Found: doubt, Checked: all, Consent: consent})
		switch effect, allowed := harmOf(act, doubt, consent), v.Ruling == custody.Allow; {
		case allowed && effect != "":
			t.Errorf("the %v is allowed (consent: %t) although %v: %s", act, consent, doubt, effect)
		case !allowed && effect == "":
			t.Errorf("the %v is blocked (consent: %t) because %v, although it does no harm", act, consent, doubt)
		case allowed != (v.Permit.Check(act) == nil), allowed != (v.Err() == nil):
			t.Errorf("the permit or the error of %+v contradicts its ruling", v)
		case !allowed && (v.Cause != doubt || (v.Ruling == custody.Retry) != (doubt == custody.Uncompared)):
			t.Errorf("the verdict on the %v is %+v; want the cause %q, and a retry only before a comparison", act, v, doubt)
		}
	})
}

func TestMissingEvidenceAllowsNothingIrreversible(t *testing.T) {
	irreversible := []custody.Act{custody.Resume, custody.Rewind, custody.Copy, custody.Upgrade, custody.Restore}
	eachCell(func(act custody.Act, doubt custody.Doubt, consent bool) {
		want := custody.Allow
		if slices.Contains(irreversible, act) && harmOf(act, doubt, consent) != "" {
			want = custody.Retry
		}
		if v := custody.Judge(act, custody.Facts{Checked: all &^ doubt, Consent: consent}); v.Ruling != want {
			t.Errorf("the %v (consent: %t) without a check whether %v: ruling %d, want %d", act, consent, doubt, v.Ruling, want)
		}
	})
}

func TestExpendableDataMayOnlyBeReplaced(t *testing.T) {
	for _, f := range []custody.Facts{{Empty: true}, {Unserved: true}, {Replacing: true}} {
		f.Found = all
		for act := range custody.Restore + 1 {
			v := custody.Judge(act, f)
			if want := act == custody.Rewind || act == custody.Copy; (v.Ruling == custody.Allow) != want {
				t.Errorf("the verdict on the %v with %+v is %+v, want it allowed: %t", act, f, v, want)
			}
		}
	}
}

func TestPermitIsForOneAct(t *testing.T) {
	if custody.Judge(custody.Rewind, custody.Facts{Checked: all}).Permit.Check(custody.Copy) == nil {
		t.Error("the permit for a rewind allows a copy")
	}
}
