// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// pledgeBugs are bugs in fail-safe mode, where a primary keeps running after its lease expires.
func pledgeBugs() []Mutation {
	const theme = int(hatest.ThemeFailSafe)
	return []Mutation{
		{
			Name: "primary goes on without the pledge of one member", First: 21, Theme: theme, Breaks: []string{"E1"},
			Edits: []Edit{{"ha/pledge.go",
				"			ends = min(ends, bound)\n			return bound != 0\n",
				"			if bound != 0 {\n				ends = min(ends, bound)\n			}\n			return true\n"}},
		},
		{
			Name: "pledge counted from the answer", First: 17, Theme: theme, Breaks: []string{"E1"},
			Edits: []Edit{{"ha/pledge.go",
				"got = append(got, Pledge{Successor: s, Asked: o.Began, For: pk.AskedFor})",
				"got = append(got, Pledge{Successor: s, Asked: o.Ended.Add(pk.session.margin), For: pk.AskedFor})"}},
		},
		{
			Name: "member elects that has pledged not to", Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/candidacy.go",
				"return cd.c.GrantRev == 0 && (cd.c.Reign.Holder == cd.in.Self.Name || oldPrimaryStopped(cd.c)) && !cd.lock.blockedByPledge()",
				"return cd.c.GrantRev == 0 && (cd.c.Reign.Holder == cd.in.Self.Name || oldPrimaryStopped(cd.c))"}},
		},
		{
			Name: "pledge forgotten by a new run of the manager", First: 48, Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/leader_lock.go",
				"until = max(until, Instant(r.FailSafe.For))",
				"until = max(until, 0)"}},
		},
		{
			Name: "grant taken by a member that the last primary has not named", First: 63, Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{
				{"ha/grant_take.go",
					"(d.c.listed(d.in.Self.Name, d.in.Self.Claim) || forced)",
					"(true || forced)"},
				{"ha/election_fitness.go",
					"	case !c.listed(m.Name, m.Session.Claim) && !f.force:\n		return ReasonUnlisted\n",
					""},
			},
		},
		{
			Name: "successors forgotten by a term in which nobody was primary", Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{{"ha/leader_lock.go",
				"	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may still rely on the list\n",
				""}},
		},
		{
			Name: "successors changed by a primary that lives on pledges", First: 101, Theme: theme, Breaks: []string{"E1", "R1", "W1"},
			Edits: []Edit{
				{"ha/pledge.go",
					"return (pk.set.FailSafe || pk.c.Reign.FailSafe != nil) && !pk.runsOnPledges() && !pk.successors().equal(pk.c.Reign.FailSafe)",
					"return (pk.set.FailSafe || pk.c.Reign.FailSafe != nil) && !pk.successors().equal(pk.c.Reign.FailSafe)"},
				{"ha/pledge.go",
					"pk.Ends = 0",
					""},
			},
		},
		{
			Name: "pledges to earlier successors still count", Play: "E1-pledges-count-for-the-list-that-gave-them", Breaks: []string{"E1"},
			Edits: []Edit{{"ha/pledge.go",
				"pk.Ends = 0",
				""}},
		},
		{
			Name: "change of the successors without an answer taken for not made", First: 208, Theme: theme, Breaks: []string{"E1", "R1"},
			Edits: []Edit{{"ha/pledge.go",
				"ending := pk.AskedNone && pk.AskedOn == pk.c.ReignRev",
				"ending := pk.AskedNone && pk.lock.term == 0"}},
		},
	}
}
