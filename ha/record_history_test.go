// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func (l *lab) history() []ha.TermEntry {
	l.Helper()
	h, err := l.admin.History(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return h
}

// TestHistoryOfAFailover checks that a failover's history entry records the members, the cause, the
// position, the other candidates' verdicts, and the duration of each phase.
func TestHistoryOfAFailover(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			inLab(t, func(l *lab) {
				old := l.healthy(3, func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: quorum} })
				l.write(old, "a")
				l.pass(10 * time.Second)
				before := time.Now()
				l.crash(old)
				l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != old && s.Reign.Promoted })
				gap := time.Since(before)
				h := l.history()
				if len(h) != 2 || h[0].Cause != "first primary" || h[0].Phases.Detected != 0 || h[0].Phases.Decided == 0 {
					l.Fatalf("history = %+v, want two terms, the first without a detection phase", h)
				}
				e := h[1]
				if e.Holder == old || e.Former != old || e.Cause != "failover" || e.Term != 2 || e.LSN == 0 || e.Timeline == h[0].Timeline || e.Forced {
					l.Errorf("entry = %+v, want an unforced failover from %s in term 2 on a new timeline", e, old)
				}
				table := map[ha.MemberID]ha.Reason{}
				for _, v := range e.Candidates {
					table[v.Member] = v.Reason
				}
				if len(table) != 3 || table[e.Holder] != ha.ReasonChosen || table[old] == ha.ReasonEligible {
					l.Errorf("candidates = %+v, want three, with the holder chosen and %s excluded", e.Candidates, old)
				}
				// The last sign of life may precede the crash by up to one heartbeat.
				if p := e.Phases; p.Detected < gap/2 || p.Total() > gap+2*time.Second || p.Total() < gap-50*time.Millisecond || p.Decided <= 0 || p.Promoted <= 0 {
					l.Errorf("phases %+v, and the gap was %v", p, gap)
				}
			})
		})
	}
}

// TestHistoryOfARequest checks that the history entry records the requester and the reason for a
// change of primary.
func TestHistoryOfARequest(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		l.pass(5 * time.Second)
		plan, err := l.admin.Plan(l.Context(), ha.Order{Kind: ha.OrderSwitchover, Reason: "kernel update"})
		if err != nil {
			l.Fatal(err)
		}
		if _, err := l.admin.Apply(l.Context(), plan); err != nil {
			l.Fatal(err)
		}
		e := l.history()[1]
		if e.Cause != "switchover" || e.Actor != "test" || e.Why != "kernel update" || e.Former != old || len(e.Candidates) != 3 {
			l.Errorf("entry = %+v, want the switchover from %s with its author, reason and three candidates", e, old)
		}
		if p := e.Phases; p.Total() > 5*time.Second || p.Decided <= 0 {
			l.Errorf("phases = %+v, want a decision phase and at most 5s in all", p)
		}
	})
}

// TestHistoryIsBounded checks that the oldest terms are dropped from the history as new ones are
// added, whether or not the new terms had a promotion.
func TestHistoryIsBounded(t *testing.T) {
	store := stored(t, led(1))
	keys := ha.KeysOf("c1")
	for term := ha.Term(1); term <= 3*ha.KeptTerms; term++ {
		if term%7 == 0 {
			continue // no member was promoted
		}
		op := dcs.Op{Key: keys.TermKey(term), Value: fmt.Appendf(nil, `{"term":%d,"holder":"m1"}`, term)}
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{op}}); err != nil {
			t.Fatal(err)
		}
	}
	h, err := ha.NewAdmin(store, "c1", "ann").History(t.Context())
	if err != nil || len(h) < ha.KeptTerms*6/7-1 || len(h) > ha.KeptTerms {
		t.Fatalf("history has %d entries, %v; want nearly %d", len(h), err, ha.KeptTerms)
	}
	for i, e := range h {
		if e.Term <= 2*ha.KeptTerms || i > 0 && e.Term <= h[i-1].Term {
			t.Errorf("entry %d is of term %d", i, e.Term)
		}
	}
	all, err := store.Load(t.Context(), keys.History())
	if err != nil || len(all.Entries) > ha.KeptTerms {
		t.Errorf("the store has %d history records, %v; want at most %d", len(all.Entries), err, ha.KeptTerms)
	}
}

// TestHistoryThatCannotBeRead checks that the error for an unreadable history record names that
// record.
func TestHistoryThatCannotBeRead(t *testing.T) {
	store := stored(t, led(1))
	keys := ha.KeysOf("c1")
	if _, err := store.Commit(context.Background(), dcs.Txn{Then: []dcs.Op{{Key: keys.TermKey(3), Value: []byte("{")}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := ha.NewAdmin(store, "c1", "ann").History(t.Context()); err == nil || !strings.Contains(err.Error(), keys.TermKey(3)) {
		t.Error(err)
	}
}

func TestStoreRecoveryIsNoCauseOfALaterFailover(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(3, newSavedDisk().mount)
		l.pass(time.Second)
		l.deleteAllKeys()
		l.pass(time.Second)
		old := l.settled(3)
		l.pass(5 * time.Second)
		l.crash(old)
		if why := l.newPrimary(old).Why; !strings.Contains(why, "lost its lease") {
			t.Errorf("the cause of the failover is %q, want the expired lease of %s", why, old)
		}
	})
}

func TestDetectionIsNotTimedFromAnEarlierPrimary(t *testing.T) {
	for sign, want := range map[time.Duration]time.Duration{10 * time.Second: 7 * time.Second, 50 * time.Second: 0} {
		in := election()
		in.View.Cluster.Reign.Former, in.View.Cluster.Reign.Wall = "m3", in.View.Wall-int64(20*time.Second)
		in.Machine.Sign = in.Now.Add(-sign)
		d := ha.Decide(in)
		if took := d.Machine.Took; took.Free == 0 || took.Phases.Detected != want {
			t.Errorf("with a sign %v ago in a term of 20 s: %+v, want the lock taken and a detection of %v", sign, took, want)
		}
	}
}
