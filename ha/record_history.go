// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// TermEntry is the history entry for one term. It holds the last [Reign] record that the term's
// primary wrote, and describes how the term began.
type TermEntry struct {
	Reign
	// LSN is where the new primary's WAL ended when the term began.
	LSN LSN `json:"lsn"`
	// Candidates records how the new primary assessed each member at the time it acquired the leader
	// lock. It is empty if there was no election, as after a manager's restart.
	Candidates []Verdict `json:"candidates,omitempty"`
	// Forced is true for a failover that skipped the checks that protect data.
	Forced bool `json:"forced,omitempty"`
	// Phases records how long each step took when the primary changed.
	Phases TermPhases `json:"phases,omitzero"`
	// SavedWAL describes WAL that some members had but that is not part of this term's history. Those
	// members saved the WAL before their data was rewound or copied.
	SavedWAL []SavedWAL `json:"savedWal,omitempty"`
}

// String describes the term in one line, such as "term 4: m2 replaced m1 (failover) on timeline 5,
// verdict: safe".
func (e TermEntry) String() string {
	change := string(e.Holder) + " became primary"
	if former := e.predecessor(); former != "" && former != e.Holder {
		change = string(e.Holder) + " replaced " + string(former)
	}
	return fmt.Sprintf("term %v: %s (%s) on timeline %d, verdict: %v", e.Term, change, e.Cause, e.Timeline, e.Loss)
}

// TermPhases are the phases of a change of primary, as seen by the new primary's manager on its
// monotonic clock. The duration is 0 for a phase that the manager did not observe.
type TermPhases struct {
	// Detected is the time from when the former primary's server was last seen alive until an
	// election was possible. It may be overestimated by up to one observation interval: a heartbeat,
	// or a fifth of SuspectAfter in quorum mode. If that server was stopped, as in a switchover, the
	// phase includes the whole shutdown.
	Detected time.Duration `json:"detected"`
	// Decided is the time from the end of the Detected phase until this manager held the leader lock.
	Decided time.Duration `json:"decided"`
	// Promoted is the time from taking the leader lock until the manager saw its server accept writes.
	Promoted time.Duration `json:"promoted"`
}

// Total is the sum of the parts.
func (p TermPhases) Total() time.Duration { return p.Detected + p.Decided + p.Promoted }

// KeptTerms is the number of recent terms that a cluster's history holds.
const KeptTerms = 256

// History returns the latest terms in which a member became primary, at most [KeptTerms], oldest
// first. Each entry has the member, the cause, the WAL position, the verdicts on the other members,
// and the duration.
func (a *Admin) History(ctx context.Context) ([]TermEntry, error) {
	terms, err := a.keys.loadTerms(ctx, a.store)
	if err != nil {
		return nil, err
	}
	c, err := a.keys.loadState(ctx, a.store)
	if err != nil {
		return nil, fmt.Errorf("ha: cannot read history of %s: %w", a.cluster, err)
	}
	if terms, err = a.keys.withSavedWAL(ctx, a.store, c.Recovery.Fork.correct(terms)); err != nil {
		return nil, err
	}
	for _, e := range terms {
		for _, s := range e.SavedWAL {
			if replaced, _ := replacingTerms(terms, &s); refutation(terms, &s) != "" {
				refuted := &terms[slices.IndexFunc(terms, func(t TermEntry) bool { return t.Term == replaced[0].Term })]
				refuted.Loss.Kind, refuted.LossReason = LossUnknown, lossRefuted
			}
		}
	}
	for i := range terms {
		if e := &terms[i]; e.settled() {
			e.Loss = Loss{Kind: LossSafe}
		}
	}
	return terms, nil
}

// loadTerms reads the terms of the history, oldest first.
func (k Keys) loadTerms(ctx context.Context, store dcs.Store) ([]TermEntry, error) {
	s, err := store.Load(ctx, k.History())
	if err != nil {
		return nil, fmt.Errorf("ha: cannot read history of %s: %w", k.cluster, err)
	}
	out := make([]TermEntry, 0, len(s.Entries))
	var newest Term
	for _, e := range s.Entries {
		var h TermEntry
		if err := json.Unmarshal(e.Value, &h); err != nil {
			return nil, fmt.Errorf("ha: record %s: %w", e.Key, err)
		}
		newest = max(newest, h.Term)
		out = append(out, h)
	}
	// History keys are reused in rotation. A term without a promotion does not overwrite its key,
	// so drop the outdated entries that remain.
	out = slices.DeleteFunc(out, func(h TermEntry) bool { return h.Term+KeptTerms <= newest })
	slices.SortFunc(out, func(a, b TermEntry) int { return cmp.Compare(a.Term, b.Term) })
	return out, nil
}

// holderFailure describes the failure that ended the newest term, for the history and the log.
// It is empty if the holder stepped down voluntarily. Call it only after the term has ended.
func (c *Cluster) holderFailure() string {
	switch r := &c.Reign; {
	case !r.Released && c.recovering():
		return "its leader lock was lost with the store's records"
	case needsPromises(c):
		return "it stopped responding to its standbys"
	case !r.Released:
		return "its manager lost its lease" // the records do not show whether it expired or was revoked
	case r.Problem != "":
		return r.Problem
	case r.Failed || r.Failure == FailurePromotion:
		return "its promotion failed"
	case r.Failure == FailureCrash:
		return "its server exited and did not restart in time"
	case r.Failure == FailureHang:
		return "its server stopped responding"
	case r.Failure == FailureLease:
		return "it could not renew its lease in time"
	}
	return ""
}
