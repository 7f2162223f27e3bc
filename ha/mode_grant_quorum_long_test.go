// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package ha_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// standsOn reports whether a transaction is conditional on the member's status.
func standsOn(a *ha.Action, m *ha.Member) bool {
	return slices.ContainsFunc(a.Txn.If, func(c dcs.Cond) bool {
		return strings.HasSuffix(c.Key, "/members/"+string(m.Name)) && c.Modified == m.StatusRev
	})
}

// TestQuorumDecisionsFollowTheSafetyArgument checks the steps of the safety argument on random
// inputs of clusters in quorum mode.
func TestQuorumDecisionsFollowTheSafetyArgument(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	seen := map[string]int{}
	for i := range 200_000 {
		in := randomInput(r)
		inQuorum(r, in)
		d := ha.Decide(in)
		if err := checkDecision(in, &d); err != nil {
			t.Fatalf("case %d broke a rule: %v\ninput: %s", i, err, text(in, 0))
		}
		c := in.View.Cluster
		for j := range d.Actions {
			a := &d.Actions[j]
			switch {
			case c == nil || !c.Reign.Quorum:
			case a.Kind == ha.ActAcquire && d.Election != nil && !c.Reign.Released:
				seen["acquire against a holder"]++
				if old := c.Member(c.Reign.Holder); old != nil && old.Name != in.Self.Name && !standsOn(a, old) {
					t.Fatalf("case %d: what the record says of the loss does not stand on the last word of %s: %+v", i, old.Name, a.Txn.If)
				}
			case a.Kind == ha.ActAcquire && d.To == ha.StatePrimary:
				seen["acquire in place"]++
			case a.Kind == ha.ActPublish:
				if d.Machine.Publishing.Final == c.Reign.Term+1 && !c.Reign.Released {
					seen["promise"]++
				}
			case a.Kind == ha.ActFollow, a.Kind == ha.ActStart && a.Upstream.Member != "", a.Kind == ha.ActRejoin, a.Kind == ha.ActDetach:
				seen[a.Kind.String()]++
			}
		}
		if d.From == ha.StatePrimary && d.To == ha.StatePrimary && in.Now >= d.Machine.Deadline() && d.Machine.Quorum {
			seen["outlives its deadline"]++
		}
	}
	t.Log(seen)
	for _, what := range []string{"acquire against a holder", "acquire in place", "promise", "follow", "start", "rejoin", "detach", "outlives its deadline"} {
		if seen[what] < 5 {
			t.Errorf("%d random inputs led to %q: the test says little about it", seen[what], what)
		}
	}
}
