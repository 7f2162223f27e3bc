// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// sourceBugs are bugs in the behavior of a standby cluster, and in the transitions to and from that
// role.
func sourceBugs() []Mutation {
	const (
		theme    = int(hatest.ThemeSource)
		core     = "ha/mode_follow.go"
		main     = "ha/mode_follow_main.go"
		requests = "ha/mode_follow_requests.go"
	)
	return []Mutation{
		{
			Name: "main standby promoted without a request", Theme: theme, Breaks: []string{"F1"},
			Edits: []Edit{{core,
				"case !d.isStandbyCluster() && d.lock.recordedAsMine():",
				"case d.lock.recordedAsMine():"}},
		},
		{
			Name: "cluster promoted while the source accepts writes", Play: "F2-false-claim-about-the-source-is-noticed", Breaks: []string{"F2"},
			Edits: []Edit{{requests,
				"	case q.Force:\n	case s.Best.Writable:\n",
				"	case q.Force:\n	case s.Best.Writable && s.Best.Address == \"\":\n"}},
		},
		{
			Name: "cluster follows another before its WAL is closed", First: 1170, Theme: theme, Breaks: []string{"F2"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"if d.handover.becomesStandbyCluster(d.round) && r.Exact {",
				"if d.handover.becomesStandbyCluster(d.round) {"}},
		},
		{
			Name: "cluster promoted before all WAL has arrived", Theme: theme, Breaks: []string{"F3"},
			Edits: []Edit{{requests,
				"	case o.LSN < need:\n		return fmt.Sprintf(\"the WAL ends at %s but must reach %s\", o.LSN, need)\n	case far.Timeline == o.Timeline && far.LSN > o.LSN:\n",
				"	case o.LSN < need && need == 0:\n		return fmt.Sprintf(\"the WAL ends at %s but must reach %s\", o.LSN, need)\n	case far.LSN > o.LSN && need == 0:\n"}},
		},
		{
			Name: "source with shorter WAL treated as a prefix of this cluster's WAL", First: 7800003591, Theme: int(hatest.ThemeOf(7800003591)), Breaks: []string{"F3"},
			Edits: []Edit{{requests,
				"case rc.c.Following.forked(q.UpTo, o.Timeline):",
				"case rc.c.Following.forked(0, o.Timeline):"}},
		},
		{
			Name: "WAL compared by length alone", Play: "F3-shorter-WAL-of-a-source-that-failed-over", Breaks: []string{"F3"},
			Edits: []Edit{
				{requests,
					"case far.Timeline > o.Timeline:",
					"case far.Timeline > o.Timeline && far.Address == \"\":"},
				{requests,
					"case q.UpTo != 0 && need.Behind(o.LSN) > logPage:",
					"case q.UpTo != 0 && need == 0:"},
			},
		},
		{
			Name: "receiver that the source rejects is treated as streaming", Play: "F3-abandoned-WAL-is-not-awaited", Breaks: []string{"recovery"},
			Edits: []Edit{{main,
				"case o.Recovering, o.Streaming && (o.LSN != s.StillLSN || o.LSN >= s.Best.LSN) && !otherHistory(o, s):",
				"case o.Recovering, o.Streaming && (o.LSN != s.StillLSN || o.LSN >= s.Best.LSN):"}},
		},
		{
			Name: "promoted cluster forgets which members have all WAL", Play: "F3-promoted-by-the-only-member-with-all-WAL", Breaks: []string{"F3"},
			Edits: []Edit{{requests, "if len(rule.Members) == 0 && need != 0 {", "if len(rule.Members) == 0 && need == 1 {"}},
		},
		{
			Name: "all members stream from the other cluster", Theme: theme, Breaks: []string{"F4"},
			Edits: []Edit{{core,
				"return d.upstreamOf(d.lock.leader())",
				"return sourceArbiter{d}.sourceServer(d.c.Following.Addresses[0])"}},
		},
		{
			Name: "members rewound while the authoritative WAL is unknown", First: 1268, Theme: theme, Breaks: []string{"F5"},
			Edits: []Edit{{"ha/data_classifier.go",
				"return !hasData || (lead.Status.Streaming && lead.Status.Source.Writable)",
				"return !hasData || lead.Status.Streaming"}},
		},
		{
			Name: "main standby rewound while the authoritative WAL is unknown", First: 21, Theme: theme, Breaks: []string{"F5"},
			Edits: []Edit{{main,
				"case !d.remote.attachTo().Writable || o.Data != DataPresent:",
				"case s.Best.Address == \"\" || o.Data != DataPresent:"}},
		},
	}
}
