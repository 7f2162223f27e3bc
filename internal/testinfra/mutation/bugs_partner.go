// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// partnerBugs are bugs in how a cluster reacts after its partner cluster has been promoted.
func partnerBugs() []Mutation {
	const (
		theme = int(hatest.ThemeSource)
		check = "ha/mode_follow_partner_check.go"
		back  = "F6-old-site-comes-back-beside-a-promoted-one"
		cut   = "F6-primary-that-was-cut-off-sees-a-promoted-site"
	)
	return []Mutation{
		{
			Name: "old site restarts writable beside a promoted one", Play: back, Breaks: []string{"F6"},
			Edits: []Edit{{check,
				"return rc.rival() && !rc.server.writable() && rc.state != StatePrimary",
				"return rc.rival() && rc.server.writable() && rc.state != StatePrimary"}},
		},
		{
			Name: "primary keeps running although it sees a promoted site", Play: cut, Breaks: []string{"F6"},
			Edits: []Edit{{"ha/mode_grant.go",
				"		return TriggerUnfit\n	case d.remote.rival() && !d.c.Paused():\n",
				"		return TriggerUnfit\n	case d.remote.rival() && d.c.Paused():\n"}},
		},
		{
			Name: "any server of the partner that accepts writes supersedes the cluster", Theme: theme, Breaks: []string{"F6"},
			Edits: []Edit{{check,
				"promotedLater := s.Best.Writable && s.Best.Timeline > rc.c.ownTimelines()",
				"promotedLater := s.Best.Writable"}},
		},
		{
			Name: "promoted site goes unnoticed if its primary is not recorded", First: 5100002683, Theme: theme, Breaks: []string{"F6"},
			Edits: []Edit{{"ha/mode_follow.go", "				also(p.Upstream)\n", ""}},
		},
		{
			Name: "member that followed a promoted partner is elected", Play: "member-that-followed-the-partner-is-not-elected", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go", " || c.partners(at)", ""}},
		},
		{
			Name: "cluster with an interrupted promotion stays on its first timeline", First: 3100001800, Theme: theme, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "!r.Promoted && r.Cause == causeClusterPromoted", "false"}},
		},
		{
			Name: "superseded cluster discards its data without an operator's request", Play: back, Breaks: []string{"F6"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"Source: Source{Cluster: d.c.Partner.Cluster}, Rival: d.remote.source.Best, End: max(o.LSN, r.End), Timeline: o.Timeline,",
				"Source: d.c.Partner.Source, Rival: d.remote.source.Best, End: max(o.LSN, r.End), Timeline: o.Timeline,"}},
		},
	}
}
