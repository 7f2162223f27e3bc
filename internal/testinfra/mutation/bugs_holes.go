// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// holeBugs returns bugs that reproduce known defects of other HA tools (see Holes) and are not
// covered by the other lists.
func holeBugs() []Mutation {
	return []Mutation{
		{
			Name: "grant kept after a promotion that failed", Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/grant_stop.go",
				"	if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 && d.fresh() {",
				"	if !m.PromoFail && d.keepsGrant() && d.storeReady() && m.SessionRev != 0 && d.fresh() {"}},
		},
		{
			Name: "heir of a hand-over waited for without end", Theme: hand, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "{ return 4 * e.set.StoreLimit }", "{ return 9999 * e.set.StoreLimit }"}},
		},
		{
			Name: "former primary never rejoined", Theme: tail, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/grant.go",
				"\tcase !d.mustNotStartServer() && d.leader() != nil && d.diverged(), d.fresh() && d.reinitDue():",
				"	case d.fresh() && d.reinitDue():"}},
		},
		{
			Name: "grant whose answer was lost not noticed", First: 754, Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{
				{"ha/frame_learn.go", "	if d.grantMine() && d.c.GrantRev > d.m.GrantRev {", "	if d.grantMine() && d.c.GrantRev < d.m.GrantRev {"},
				{"ha/decide.go", "		if d.grantMine() { // the leader lock was just acquired or reacquired", "		if d.grantMine() && d.now < 0 {"},
			},
		},
		{
			Name: "giving back believed that failed", First: 185, Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/frame_learn.go",
				"		if o.Kind == ActSyncRules && o.Result == ResultUncertain {",
				"		if o.Kind == ActRelease {\n			d.m.GaveBack, d.m.GaveRev = true, d.c.GrantRev\n		}\n		if o.Kind == ActSyncRules && o.Result == ResultUncertain {"}},
		},
		{
			Name: "late giving back deletes the grant of another", First: 194, Theme: grant, Breaks: []string{"R1", "R2", "R4"},
			Edits: []Edit{{"ha/grant_take.go",
				"append(on, dcs.Cond{Key: k.grant(), Modified: at}, dcs.Cond{Key: k.reign(), Modified: d.c.ReignRev})",
				"append(on, d.sessionCond())"}},
		},
		{
			Name: "empty member makes a database of its own", Theme: every, Breaks: []string{"identity", "recovery"},
			Edits: []Edit{
				{"ha/grant_start.go", "	case o.Data == DataBroken, o.Data == DataNone && d.c.Identity.SystemID != \"\", d.reinitDue():", "	case o.Data == DataBroken, d.reinitDue():"},
				{"ha/grant_duty.go", "	case id.SystemID != \"\":\n	case o.Data", "	case id.SystemID != \"\" && o.Data != DataNone:\n	case o.Data"},
				{"ha/grant_duty.go", "	case d.c.Identity.By == d.in.Self.Name && d.engineReady():", "	case d.engineReady():"},
			},
		},
		{
			Name: "fixed half of the members locked out", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/quorum.go", "n < len(r.Members)-r.K+1", "n < (len(r.Members)+2)/2"}},
		},
		{
			Name: "cool-down keeps the only candidate out", First: 89, Theme: ops, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go",
				"\tcase onForeignTimeline(e.c, m):\n\t\treturn ReasonStrayed\n",
				"\tcase onForeignTimeline(e.c, m):\n\t\treturn ReasonStrayed\n\tcase e.cooling(m.Name):\n\t\treturn ReasonCoolDown\n"}},
		},
		{
			Name: "primary that relies on its standbys stops for its lease", Theme: cut, Mode: "quorum", Breaks: []string{"N1"},
			Edits: []Edit{{"ha/grant.go", "	return !d.reliesOnStandbys() && (d.reached(", "	return (d.reached("}},
		},
		{
			Name: "old records take the grant away from its holder", Theme: every, Breaks: []string{"N2"},
			Edits: []Edit{{"ha/decide.go",
				"(d.c.Revision < d.m.GrantRev || d.c.GrantRev == d.m.GrantRev ||",
				"(d.c.GrantRev == d.m.GrantRev ||"}},
		},
		{
			Name: "one standby ends a reign where two can judge", First: 17, Theme: cut, Mode: "quorum", Breaks: []string{"N3"},
			Edits: []Edit{{"ha/grant_quorum.go", "	return n >= min(2, judges) && rulesHold(", "	return judges > 0 && rulesHold("}},
		},
		{
			Name: "who says of itself that it is primary is followed", Theme: cut, Breaks: []string{"Q1", "Q4", "C2", "durability", "recovery"},
			Edits: []Edit{{"ha/decide.go",
				"\tif r := &d.c.Reign; d.c.GrantRev == 0 && d.holderOutlastsLease() &&",
				"\tfor i := range d.c.Members {\n\t\tif m := &d.c.Members[i]; m.Name != d.in.Self.Name && m.Status.State == StatePrimary && m.Status.Writable {\n\t\t\treturn m\n\t\t}\n\t}\n\tif r := &d.c.Reign; d.c.GrantRev == 0 && d.holderOutlastsLease() &&"}},
		},
	}
}
