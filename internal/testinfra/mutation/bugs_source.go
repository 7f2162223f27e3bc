// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// sourceBugs are bugs in the behavior of a standby cluster, and in the transitions to and from that
// role.
func sourceBugs() []Mutation {
	const (
		theme = int(hatest.ThemeSource)
		core  = "ha/follow.go"
		main  = "ha/follow_main.go"
	)
	return []Mutation{
		{
			Name: "main standby promoted without an order", Theme: theme, Breaks: []string{"F1"},
			Edits: []Edit{{core, "	case !d.follows() && d.grantMine():\n", "	case d.grantMine():\n"}},
		},
		{
			Name: "cluster promoted while the source accepts writes", Play: "F2-wrong-word-about-the-source-is-noticed", Breaks: []string{"F2"},
			Edits: []Edit{{main, "\tcase s.Best.Writable:\n\t\td.refuseForWrites(sourceAcceptsWrites(", "\tcase s.Best.Writable && s.Best.Address == \"\":\n\t\td.refuseForWrites(sourceAcceptsWrites("}},
		},
		{
			Name: "cluster follows another before its log is closed", First: 1170, Theme: theme, Breaks: []string{"F2"},
			Edits: []Edit{{"ha/grant_take.go", "if d.becomesStandbyCluster() && r.Exact {", "if d.becomesStandbyCluster() {"}},
		},
		{
			Name: "cluster promoted before all log is there", Theme: theme, Breaks: []string{"F3"},
			Edits: []Edit{
				{main, "	case o.LSN < need:\n", "	case o.LSN < need && need == 0:\n"},
				{main, "	case far.Timeline == o.Timeline && far.LSN > o.LSN:\n", "	case far.LSN > o.LSN && need == 0:\n"},
			},
		},
		{
			Name: "source that ended before this cluster's own log taken for a part of it", First: 7800003591, Theme: int(hatest.ThemeOf(7800003591)), Breaks: []string{"F3"},
			Edits: []Edit{{main, "	case d.c.Following.forked(q.UpTo, o.Timeline):\n", "	case d.c.Following.forked(0, o.Timeline):\n"}},
		},
		{
			Name: "logs compared by their lengths alone", Play: "F3-shorter-log-of-a-source-that-failed-over", Breaks: []string{"F3"},
			Edits: []Edit{
				{main, "	case far.Timeline > o.Timeline:\n", "	case far.Timeline > o.Timeline && far.Address == \"\":\n"},
				{main, "	case q.UpTo != 0 && need.Behind(o.LSN) > logPage:\n", "	case q.UpTo != 0 && need == 0:\n"},
			},
		},
		{
			Name: "receiver that is turned away by the source taken for one that streams", Play: "F3-end-of-log-that-was-given-up-is-not-asked-for", Breaks: []string{"recovery"},
			Edits: []Edit{{main, " && !otherHistory(o, s):\n", ":\n"}},
		},
		{
			Name: "promoted cluster forgets who has all log", Play: "F3-promoted-by-a-member-that-alone-has-the-log", Breaks: []string{"F3"},
			Edits: []Edit{{main, "if len(rule.Members) == 0 && need != 0 {", "if len(rule.Members) == 0 && need == 1 {"}},
		},
		{
			Name: "all members stream from the other cluster", Theme: theme, Breaks: []string{"F4"},
			Edits: []Edit{{core, "	return d.upstream(d.leader())\n", "	return sourceArbiter{d}.sourceServer(d.c.Following.Addresses[0])\n"}},
		},
		{
			Name: "members rewound while the authoritative WAL is unknown", First: 1268, Theme: theme, Breaks: []string{"F5"},
			Edits: []Edit{{core, "\treturn !whole || (lead.Status.Streaming && lead.Status.Source.Writable)\n", "	return !whole || lead.Status.Streaming\n"}},
		},
		{
			Name: "main standby rewound while the authoritative WAL is unknown", First: 21, Theme: theme, Breaks: []string{"F5"},
			Edits: []Edit{{main, "	case !d.attachTo().Writable || o.Data", "	case s.Best.Address == \"\" || o.Data"}},
		},
	}
}
