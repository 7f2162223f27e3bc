// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// standbyBugs are bugs in how a standby monitors its WAL stream and publishes its status.
func standbyBugs() []Mutation {
	return []Mutation{
		{
			Name: "deleted status is not written again", First: 8300082299, Theme: int(hatest.ThemeOf(8300082299)), Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/decide_publisher.go",
				"if (me == nil || me.StatusRev == 0) && pb.revision != 0 && pb.c.Revision > pb.revision {",
				"if (me == nil || me.StatusRev == 0) && pb.revision < 0 && pb.c.Revision > pb.revision {"}},
		},
		{
			Name: "silence during a promotion counts against the new primary", Play: "standbys-connect-after-a-slow-start-of-the-primary", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/decide_wal_stream.go",
				"ended := r.Promoted && ws.promotingTerm == r.Term",
				"ended := r.Promoted && ws.promotingTerm > r.Term"}},
		},
		{
			Name: "standby that always appears to stream is never rejoined", Play: "standby-that-only-appears-to-stream-is-rejoined", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant.go",
				"case o.Running && o.Answers && d.stream.interruptedSince != 0:",
				"case o.Running && o.Answers && !o.Streaming && d.stream.interruptedSince != 0:"}},
		},
		{
			Name: "standby that receives no WAL is treated as streaming", Play: "standby-that-only-appears-to-stream-is-rejoined", Breaks: []string{"recovery"},
			Edits: []Edit{
				{"ha/decide_wal_stream.go",
					"up, newest := ws.c.Member(o.Upstream), r.Timeline",
					"newest := r.Timeline"},
				{"ha/decide_wal_stream.go",
					"return stuckOnOldTimeline || (up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline)",
					"return stuckOnOldTimeline"},
			},
		},
	}
}
