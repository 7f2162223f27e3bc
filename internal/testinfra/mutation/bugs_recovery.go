// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// recoveryBugs are bugs in the recovery from an empty or restored store.
func recoveryBugs() []Mutation {
	const stale = "empty-store-waits-for-members-with-newer-data"
	return []Mutation{
		{
			Name: "saved records are trusted to be current", Play: stale, Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go", "case !e.force && e.c.unproven():", "case false:"}},
		},
		{
			Name: "standby creates a cluster in an empty store", Play: "standby-creates-no-cluster-in-an-empty-store", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"	d.recovery.awaitPrimaryData(&txn, systemID)\n",
				""}},
		},
		{
			Name: "primary on a stale snapshot is accepted", Play: "stale-primary-in-a-restored-store-gives-way", Breaks: []string{"durability"},
			Edits: []Edit{
				{"ha/recovery_compare.go", "	return forked, forked\n", "	return false, false\n"},
				{"ha/recovery_compare.go", "case c.opensConflict(saved):", "case false:"},
			},
		},
		{
			Name: "no records are saved before the first term", First: 9300007953, Theme: int(hatest.ThemeOf(9300007953)), Breaks: []string{"durability"},
			Edits: []Edit{{"ha/recovery_refill.go",
				"worthSaving := me != nil && c.founded() && !c.recovering()",
				"worthSaving := me != nil && c.Reign.Term != 0 && !c.recovering()"}},
		},
		{
			Name: "statuses after a refill refute newer records", Play: "empty-store-refilled-with-an-older-term-shows-no-conflict", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/internal/lineage/compare.go", "if !c.Refilled || len(l) > 1 {", "if true {"}},
		},
		{
			Name: "read of an empty store confirms the leader lock", First: 9300006796, Theme: int(hatest.ThemeOf(9300006796)), Breaks: []string{"R3"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"lk.reread = lk.c.Revision >= o.Revision && lk.held() && lk.recordedAsMine() && lk.c.Grant.Term == lk.term",
				"lk.reread = lk.held() && lk.recordedAsMine() && lk.c.Grant.Term == lk.term"}},
		},
		{
			Name: "standby with stale records offers to be a parent", Play: "C2-standby-with-stale-records-is-not-a-parent", Breaks: []string{"C2"},
			Edits: []Edit{{"ha/mode_grant_status.go",
				"st.Streaming = st.Streaming && !d.aheadOfRecords()",
				"st.Streaming = st.Streaming"}},
		},
		{
			Name: "empty store treated as current", First: 34, Theme: every, Breaks: []string{"recovery", "durability", "R1", "R2", "Q1"},
			Edits: []Edit{{"ha/record_restored.go", `(c.Identity.SystemID == "" || (c.recovering()`, `(false || (c.recovering()`}},
		},
	}
}
