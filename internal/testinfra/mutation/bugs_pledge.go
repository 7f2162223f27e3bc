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
			Edits: []Edit{{"ha/grant_pledge.go", "			ends = min(ends, bound)\n			return bound != 0\n", "			if bound != 0 {\n				ends = min(ends, bound)\n			}\n			return true\n"}},
		},
		{
			Name: "pledge counted from the answer", First: 17, Theme: theme, Breaks: []string{"E1"},
			Edits: []Edit{{"ha/grant_pledge.go", "Asked: o.Began,", "Asked: o.Ended.Add(d.m.LeaseMargin),"}},
		},
		{
			Name: "member elects that has pledged not to", Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/grant_quorum.go", "oldPrimaryStopped(d.c)) && !d.pledged()", "oldPrimaryStopped(d.c))"}},
		},
		{
			Name: "pledge forgotten by a new run of the manager", First: 48, Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/grant_pledge.go", "until = max(until, Instant(r.FailSafe.For))", "until = max(until, 0)"}},
		},
		{
			Name: "grant taken by a member that the last primary has not named", First: 63, Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{
				{"ha/grant_take.go", "d.pledged() || (!d.c.listed(d.in.Self.Name, d.in.Self.Claim) && (d.election == nil || !d.election.Forced))", "d.pledged()"},
				{"ha/election_fitness.go", "	case !c.listed(m.Name, m.Session.Claim) && !f.force:\n		return ReasonUnlisted\n", ""},
			},
		},
		{
			Name: "successors forgotten by a term in which nobody was primary", Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{{"ha/grant_take.go", "	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may still rely on the list\n", ""}},
		},
		{
			Name: "successors changed by a primary that lives on pledges", First: 101, Theme: theme, Breaks: []string{"E1", "R1", "W1"},
			Edits: []Edit{{"ha/grant_pledge.go", " && !d.runsOnPledges() && !d.successors()", " && !d.successors()"},
				{"ha/grant_pledge.go", "	m.Ends = 0 //", "	//"}},
		},
		{
			Name: "pledges to earlier successors still count", Play: "E1-pledges-count-for-the-list-that-gave-them", Breaks: []string{"E1"},
			Edits: []Edit{{"ha/grant_pledge.go", "	m.Ends = 0 //", "	//"}},
		},
		{
			Name: "change of the successors without an answer taken for not made", First: 208, Theme: theme, Breaks: []string{"E1", "R1"},
			Edits: []Edit{{"ha/grant_pledge.go", "ending := m.AskedNone && m.AskedOn == d.c.ReignRev", "ending := m.AskedNone && d.m.Term == 0"}},
		},
	}
}
