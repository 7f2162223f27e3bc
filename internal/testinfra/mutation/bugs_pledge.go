// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// pledgeBugs are bugs in fail-safe mode, where a primary keeps running after its lease expires.
func pledgeBugs() []Mutation {
	const theme = int(hatest.ThemeFailSafe)
	return []Mutation{
		{
			Name: "primary continues without the pledge of one member", First: 21, Theme: theme, Breaks: []string{"E1"},
			Edits: []Edit{{"ha/mode_grant_pledge.go",
				"			ends = min(ends, bound)\n			return bound != 0\n",
				"			if bound != 0 {\n				ends = min(ends, bound)\n			}\n			return true\n"}},
		},
		{
			Name: "pledge counted from the response", First: 17, Theme: theme, Breaks: []string{"E1"},
			Edits: []Edit{{"ha/mode_grant_pledge.go",
				"got = append(got, Pledge{Successor: s, Asked: o.Began, For: pk.AskedFor})",
				"got = append(got, Pledge{Successor: s, Asked: o.Ended.Add(pk.session.margin), For: pk.AskedFor})"}},
		},
		{
			Name: "member joins an election despite its pledge", Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"return cd.c.GrantRev == 0 && (cd.c.Reign.Holder == cd.in.Self.Name || oldPrimaryStopped(cd.c)) && !cd.lock.blockedByPledge()",
				"return cd.c.GrantRev == 0 && (cd.c.Reign.Holder == cd.in.Self.Name || oldPrimaryStopped(cd.c))"}},
		},
		{
			Name: "pledge forgotten after a manager restart", First: 48, Theme: theme, Breaks: []string{"E2"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"until = max(until, Instant(r.FailSafe.For))",
				"until = max(until, 0)"}},
		},
		{
			Name: "grant taken by a member that the last primary has not named", First: 63, Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{
				{"ha/mode_grant_take.go",
					"(d.c.listed(d.in.Self.Name, d.in.Self.Claim) || forced)",
					"(true || forced)"},
				{"ha/election_fitness.go",
					"	case !c.listed(m.Name, m.Session.Claim) && !f.force:\n		return ReasonUnlisted\n",
					""},
			},
		},
		{
			Name: "successors forgotten by a term without a primary", Theme: theme, Breaks: []string{"E3"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"	next.FailSafe, next.Barrier = r.FailSafe, r.Barrier // E3: the former primary may still rely on the list\n",
				""}},
		},
		{
			Name: "successors changed by a primary that depends on pledges", First: 101, Theme: theme, Breaks: []string{"E1", "R1", "W1"},
			Edits: []Edit{
				{"ha/mode_grant_pledge.go",
					"return (pk.set.FailSafe || pk.c.Reign.FailSafe != nil) && !pk.runsOnPledges() && !pk.successors().equal(pk.c.Reign.FailSafe)",
					"return (pk.set.FailSafe || pk.c.Reign.FailSafe != nil) && !pk.successors().equal(pk.c.Reign.FailSafe)"},
				{"ha/mode_grant_pledge.go",
					"pk.Ends = 0",
					""},
			},
		},
		{
			Name: "pledges to earlier successors still count", Play: "E1-pledges-count-for-the-list-that-gave-them", Breaks: []string{"E1"},
			Edits: []Edit{{"ha/mode_grant_pledge.go",
				"pk.Ends = 0",
				""}},
		},
		{
			Name: "unanswered change of the successors assumed to have failed", First: 208, Theme: theme, Breaks: []string{"E1", "R1"},
			Edits: []Edit{{"ha/mode_grant_pledge.go",
				"ending := pk.AskedNone && pk.AskedOn == pk.c.ReignRev",
				"ending := pk.AskedNone && pk.lock.term == 0"}},
		},
		{
			Name: "pledges count although the watchdog was set for a longer lease", Play: "W1-pledges-do-not-outlast-a-revoked-lease", Breaks: []string{"W1"},
			Edits: []Edit{{"ha/mode_grant_pledge.go",
				"fedBeyond := pk.in.Self.HasWatchdog && pk.Ends < pk.session.leaseEnds()",
				"fedBeyond := pk.in.Self.HasWatchdog && pk.Ends < 0"}},
		},
		{
			Name: "primary in fail-safe mode adopts changed lease settings", First: 8800064059, Theme: int(hatest.ThemeOf(8800064059)), Breaks: []string{"W1"},
			Edits: []Edit{{"ha/decide_session.go",
				"ss.requestedTTL, ss.requestedMargin = ss.ttl, ss.margin",
				"ss.requestedTTL, ss.requestedMargin = ss.set.TTL, ss.set.Margin"}},
		},
	}
}
