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

// TermEntry is what a cluster's history keeps of one term: the reign as its
// holder last recorded it, and how it came about.
type TermEntry struct {
	Reign
	// LSN is where the holder's WAL ended when the term began.
	LSN LSN `json:"lsn"`
	// Candidates is what the holder thought of each member when it took the
	// grant; empty when there was no election, as after a manager's restart.
	Candidates []Verdict `json:"candidates,omitempty"`
	// Forced is a failover that passed what protects data.
	Forced bool `json:"forced,omitempty"`
	// Phases are how long the change took.
	Phases TermPhases `json:"phases,omitzero"`
	// SavedWAL is what members had that this term lacks. They saved it before they were
	// rewound or copied.
	SavedWAL []SavedWAL `json:"savedWal,omitempty"`
}

// TermPhases are the parts of a change of primary, by the monotonic clock of
// the new primary's manager and from what that saw; 0 for what it did not see.
type TermPhases struct {
	// Detected: from the last sign of life of the former primary's server to
	// the moment at which an election could be held. A standby looks once in a
	// heartbeat, in quorum mode five times in SuspectAfter: it may be so much
	// too long.
	Detected time.Duration `json:"detected"`
	// Decided: until this manager held the grant.
	Decided time.Duration `json:"decided"`
	// Promoted: until it knew its server to accept writes.
	Promoted time.Duration `json:"promoted"`
}

// Total is the sum of the parts.
func (p TermPhases) Total() time.Duration { return p.Detected + p.Decided + p.Promoted }

// KeptTerms is how many terms a cluster's history holds. The newest stay.
const KeptTerms = 256

// History returns the newest terms of the cluster in which a member became
// primary, [KeptTerms] at most, oldest first: who, why, where in the WAL, what
// was thought of the other members, and how long it took.
func (a *Admin) History(ctx context.Context) ([]TermEntry, error) {
	terms, err := a.keys.loadTerms(ctx, a.store)
	if err != nil {
		return nil, err
	}
	return a.keys.withSavedWAL(ctx, a.store, terms)
}

// loadTerms reads the terms of the history, oldest first.
func (k Keys) loadTerms(ctx context.Context, store dcs.Store) ([]TermEntry, error) {
	s, err := store.Load(ctx, k.History())
	if err != nil {
		return nil, fmt.Errorf("ha: read history of %s: %w", k.cluster, err)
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
	// A place whose last term promoted nobody still holds an older one.
	out = slices.DeleteFunc(out, func(h TermEntry) bool { return h.Term+KeptTerms <= newest })
	slices.SortFunc(out, func(a, b TermEntry) int { return cmp.Compare(a.Term, b.Term) })
	return out, nil
}

// holderFailure describes the failure that ended the newest term, for the history and the log.
// It is empty if the holder stepped down voluntarily. Call it only after the term has ended.
func (c *Cluster) holderFailure() string {
	switch r := &c.Reign; {
	case !r.Released && c.RecoveryRev != 0:
		return "its leader lock was lost with the store's records"
	case needsPromises(c):
		return "it stopped responding to its standbys"
	case !r.Released:
		return "its manager's lease expired"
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
