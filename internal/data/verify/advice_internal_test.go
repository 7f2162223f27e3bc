// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"strings"
	"testing"
)

func TestAdviceProtectsAnOutvotedMember(t *testing.T) {
	for _, member := range []string{"m1", "m2"} {
		for table, outvoted := range map[string]bool{"other": true, "doc": false} {
			r := Result{Members: []Member{{Name: "m1", Complete: true}, {Name: "m2", Complete: true}, {Name: "m3", Complete: true}}}
			for i := range r.Members {
				r.Members[i].Damaged = r.Members[i].Name == member
			}
			r.Findings = []Finding{{Kind: RowsDiffer, Member: member, Relation: "doc"}, {Kind: InvalidPage, Member: member, Relation: table}}
			advise(&r, false)
			if fix := r.Findings[1].Fix; strings.Contains(fix, "reinit") == outvoted {
				t.Errorf("%s with an invalid page in %s: the fix is %q; want reinit advised: %v", member, table, fix, !outvoted)
			}
			if fix := r.Findings[0].Fix; outvoted && !strings.Contains(fix, "may have the only right copy") {
				t.Errorf("%s: the fix for the differing rows is %q, want a warning", member, fix)
			}
		}
	}
}

func TestAdviceDiscardsNoMemberWithoutAProvenCopy(t *testing.T) {
	for name, c := range map[string]struct{ partial, unlogged, discards bool }{
		"full check": {discards: true}, "some tables": {partial: true}, "unlogged table": {unlogged: true},
	} {
		r := Result{Members: []Member{{Name: "m1", Complete: true, Damaged: true}, {Name: "m2", Complete: true}}}
		r.Findings = []Finding{{Kind: InvalidPage, Member: "m1", Relation: "doc", Unlogged: c.unlogged}}
		advise(&r, c.partial)
		if fix := r.Findings[0].Fix; strings.Contains(fix, "reinit") != c.discards {
			t.Errorf("%s: the fix is %q; want reinit advised: %v", name, fix, c.discards)
		}
	}
}
