// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// holeBugs returns bugs that reproduce known defects of other HA tools (see Holes) and are not
// covered by the other lists.
func holeBugs() []Mutation {
	return []Mutation{
		{
			Name: "grant kept after a failed promotion", Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant_stop.go",
				"if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && d.server.fresh() {",
				"if !d.promotion.failed && d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && d.server.fresh() {"}},
		},
		{
			Name: "switchover target awaited forever", Theme: hand, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "{ return 4 * e.set.StoreLimit }", "{ return 9999 * e.set.StoreLimit }"}},
		},
		{
			Name: "former primary never rejoined", Theme: tail, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant.go",
				"case !d.engine.mustNotStartServer() && d.lock.leader() != nil && d.diverged(), d.server.fresh() && d.job.reinitDue():",
				"case d.server.fresh() && d.job.reinitDue():"}},
		},
		{
			Name: "acquisition whose response was lost goes unnoticed", First: 966, Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{
				{"ha/mode_grant_lock.go",
					"if lk.recordedAsMine() { // the leader lock was just acquired or reacquired",
					"if lk.recordedAsMine() && lk.now < 0 {"},
				{"ha/decide_learn.go",
					"if d.lock.recordedAsMine() && d.c.GrantRev > d.lock.revision {",
					"if d.lock.recordedAsMine() && d.c.GrantRev < d.lock.revision {"},
			},
		},
		{
			Name: "failed release of the grant treated as successful", First: 185, Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go",
				"func (sk *syncKeeper) absorbStoreFailure(o *Outcome) {\n",
				"func (sk *syncKeeper) absorbStoreFailure(o *Outcome) {\n	if o.Kind == ActRelease {\n		sk.lock.released, sk.lock.releasedRev = true, sk.c.GrantRev\n	}\n"}},
		},
		{
			Name: "delayed release deletes another member's grant", First: 194, Theme: grant, Breaks: []string{"R1", "R2", "R4"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"If:   append(on, dcs.Cond{Key: k.grant(), Modified: at}, dcs.Cond{Key: k.reign(), Modified: lk.c.ReignRev}),",
				"If:   append(on, lk.session.unchanged()),"}},
		},
		{
			Name: "empty member creates its own database", Theme: every, Breaks: []string{"identity", "recovery"},
			Edits: []Edit{
				{"ha/mode_grant_duty.go",
					"case id.SystemID != \"\":",
					"case id.SystemID != \"\" && o.Data != DataNone:"},
				{"ha/mode_grant_duty.go",
					"case d.c.Identity.By == d.in.Self.Name && d.engine.ready():",
					"case d.engine.ready():"},
				{"ha/mode_grant_start.go",
					"case o.Data == DataBroken, o.Data == DataNone && d.c.Identity.SystemID != \"\", d.job.reinitDue():",
					"case o.Data == DataBroken, d.job.reinitDue():"},
			},
		},
		{
			Name: "fixed half of the members locked out", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "n < len(r.Members)-r.K+1", "n < (len(r.Members)+2)/2"}},
		},
		{
			Name: "cool-down excludes the only candidate", First: 89, Theme: ops, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go",
				"\tcase onForeignTimeline(e.c, m):\n\t\treturn ReasonStrayed\n",
				"\tcase onForeignTimeline(e.c, m):\n\t\treturn ReasonStrayed\n\tcase e.cooling(m.Name):\n\t\treturn ReasonCoolDown\n"}},
		},
		{
			Name: "quorum-mode primary stops when its lease expires", Theme: cut, Mode: "quorum", Breaks: []string{"N1"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return !lk.reliesOnStandbys() && (lk.reached(lk.session.deadline()) || (lk.session.lease == 0 && !lk.pledges.Unleased))",
				"return (lk.reached(lk.session.deadline()) || (lk.session.lease == 0 && !lk.pledges.Unleased))"}},
		},
		{
			Name: "stale records take the grant from its holder", Theme: every, Breaks: []string{"N2"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return lk.revision != 0 && (lk.c.Revision < lk.revision || lk.c.GrantRev == lk.revision || lk.lapsed())",
				"return lk.revision != 0 && (lk.c.GrantRev == lk.revision || lk.lapsed())"}},
		},
		{
			Name: "one standby ends a term although two can monitor the primary", First: 17, Theme: cut, Mode: "quorum", Breaks: []string{"N3"},
			Edits: []Edit{{"ha/election_failure_detector.go",
				"return n >= min(2, judges) && rulesHold(c.Rules, c.Members, doubts)",
				"return judges > 0 && rulesHold(c.Rules, c.Members, doubts)"}},
		},
		{
			Name: "member is followed because it claims to be primary", Theme: cut, Breaks: []string{"Q1", "Q4", "C2", "durability", "recovery"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"func (lk *leaderLock) leader() *Member {\n",
				"func (lk *leaderLock) leader() *Member {\n	for i := range lk.c.Members {\n		if m := &lk.c.Members[i]; m.Name != lk.in.Self.Name && m.Status.State == StatePrimary && m.Status.Writable {\n			return m\n		}\n	}\n"}},
		},
	}
}
