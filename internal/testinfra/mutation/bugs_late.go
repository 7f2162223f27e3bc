// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// lateBugs returns state machine bugs that were found most recently, during long test runs with
// random schedules or real servers.
func lateBugs() []Mutation { // long: a table
	const ops = int(hatest.ThemeOps)
	return []Mutation{
		{
			Name: "promotion that advances is ended", Play: "promotion-that-advances-is-not-ended", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/promotion.go",
				"max(pr.since, pr.replayAdvancedAt)",
				"pr.since"}},
		},
		{
			Name: "grant taken for a request that was answered", First: 1503, Theme: ops, Breaks: []string{"approval"},
			Edits: []Edit{{"ha/grant_take.go",
				"if d.c.RequestRev != 0 {",
				"if d.c.RequestRev < 0 {"}},
		},
		{
			Name: "server that a new manager cannot look at left writable", Play: "R1-new-manager-stops-a-primary-that-it-cannot-see", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/startup.go",
				"func (su *startup) unobservedTooLong() bool { return su.lasts(su.unobservedSince, su.set.Margin) }",
				"func (su *startup) unobservedTooLong() bool { return su.lasts(su.unobservedSince, 1000*su.set.Margin) }"}},
		},
		{
			Name: "take-over forgotten by the next run of a manager", Play: "R1-manager-that-took-over-remembers-it", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/note.go",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}",
				"return &Note{ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}"}},
		},
		{
			Name: "change to lease mode forgotten by the next run of a manager", Play: "W3-change-to-lease-mode-is-remembered", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/note.go",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && sw.nextSettings().TTL == 0}"}},
		},
		{
			Name: "configured quorum mode counts for more than the records", First: 8000024163, Theme: int(hatest.ThemeOf(8000024163)), Breaks: []string{"W3"},
			Edits: []Edit{{"ha/note.go", "		return s.Defaults.Durability.Quorum && c.Reign.Quorum", "		return s.Defaults.Durability.Quorum"}},
		},
		{
			Name: "promotion that is not on record taken for none", Play: "C4-promotion-that-is-not-on-record-may-have-happened", Breaks: []string{"C4"},
			Edits: []Edit{{"ha/record.go", "\tif r.Holder == name || h == nil {", "\tif r.Holder != \"\" || h == nil {"}, {"ha/record.go", "	if c.lastPrimary() != name {", "	if r.lastPrimary() != name {"}},
		},
		{
			Name: "second promotion in one term", First: 8100005191, Theme: int(hatest.ThemeOf(8100005191)), Breaks: []string{"R2"},
			Edits: []Edit{{"ha/promotion.go",
				"return pr.attempts > 0 && pr.timeline() != 0 && pr.in.View.Obs.Timeline >= pr.timeline()",
				"return pr.attempts < 0 && pr.timeline() != 0 && pr.in.View.Obs.Timeline >= pr.timeline()"}},
		},
		{
			Name: "primary that a late start has made the main standby says nothing", Play: "F8-server-that-comes-up-late-does-not-end-the-writes", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/storage_switch.go",
				"startedAsPrimary := !d.isStandbyCluster() && !r.Main && (d.storageMemory.Begun || r.Promoted)",
				"startedAsPrimary := !d.isStandbyCluster() && r.Main && (d.storageMemory.Begun || r.Promoted)"}},
		},
		{
			Name: "server that a new manager cannot look at left writable in a standby cluster", Play: "F1-new-manager-stops-a-primary-that-it-cannot-see", Breaks: []string{"F1"},
			Edits: []Edit{{"ha/follow.go",
				"case d.server.mayWrite(), d.startup.unobservedTooLong():",
				"case d.server.mayWrite():"}},
		},
		{
			Name: "end of a holder that was never promoted counts for the lag", First: 7600067570, Theme: int(hatest.ThemeOf(7600067570)), Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "	case !r.Promoted && r.leftBehind(m):", "	case !r.Promoted && r.Term == 0 && r.leftBehind(m):"}},
		},
		{
			Name: "watchdog disarmed by a manager that has not judged its server", Play: "W2-manager-that-has-only-looked-leaves-the-watchdog-armed", Breaks: []string{"W2", "R1"},
			Edits: []Edit{{"ha/watchdog.go",
				"usedDevice := m.Guard != GuardUnknown || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0",
				"usedDevice := m.Guard <= GuardArmed || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0"}},
		},
		{
			Name: "primary by force never comes back", Play: "primary-by-force-comes-back", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "len(able) == 0 && !e.again &&", "len(able) < 0 &&"}},
		},
		{
			Name: "last primary not enough for an election", Play: "Q5-last-primary-is-enough-for-an-election", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "\treturn r.Promoted || (r.Loss.Kind ==", "\treturn (!r.Promoted && r.Loss.Kind =="}},
		},
		{
			Name: "holder cut short before its record not enough for an election", Play: "Q5-promotion-cut-short-before-its-record", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election.go", "\treturn r.Promoted || (r.Loss.Kind == LossSafe && last.position() == e.top())", "	return r.Promoted"}},
		},
		{
			Name: "server that came back with less log counted on", Play: "Q5-server-that-lost-log-is-not-counted-on", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/reached.go",
				"return wp.short() != 0 && matters && !wp.c.forcedOn(wp.in.Self.Name)",
				"return wp.short() == 1 && matters && !wp.c.forcedOn(wp.in.Self.Name)"}},
		},
		{
			Name: "new run of a primary's manager does not wait for the one before", Play: "W3-restarted-manager-waits-for-the-former-primary", Breaks: []string{"W3"},
			Edits: []Edit{
				{"ha/grant_take.go",
					"next.Hush = d.writes.holdOffFor(&next)",
					"next.Hush = 0 * d.writes.holdOffFor(&next)"},
				{"ha/grant_take.go",
					"	r.Promoted = true\n	r.Hush = max(d.writes.holdOffUntil.Sub(d.now), 0)\n",
					"	r.Promoted = true\n"},
			},
		},
		{
			Name: "standby whose looks always show it as streaming never rejoined", Play: "standby-that-seems-to-stream-at-each-look-is-rejoined", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/grant.go",
				"case o.Running && o.Answers && d.stream.interruptedSince != 0:",
				"case o.Running && o.Answers && !o.Streaming && d.stream.interruptedSince != 0:"}},
		},
		{
			Name: "standby that was never seen dry taken for one that streams", Play: "standby-that-seems-to-stream-at-each-look-is-rejoined", Breaks: []string{"recovery"},
			Edits: []Edit{
				{"ha/wal_stream.go",
					"up, newest := ws.c.Member(o.Upstream), r.Timeline",
					"newest := r.Timeline"},
				{"ha/wal_stream.go",
					"return stuckOnOldTimeline || (up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline)",
					"return stuckOnOldTimeline"},
			},
		},
	}
}

// leaveBugs concern managers that exit and leave their servers running.
func leaveBugs() []Mutation {
	return []Mutation{
		{
			Name: "primary left without a watchdog", Play: "R1-manager-leaves-no-unguarded-primary", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/leave.go",
				"return LeaveUnguarded",
				"return LeaveNow"}},
		},
		{
			Name: "watchdog left with a second lease's time", Play: "W1-manager-leaves-its-primary-with-all-the-time-there-is", Breaks: []string{"W1", "R1"},
			Edits: []Edit{
				{"ha/watchdog.go",
					"return span, wd.session.writeRight().fireBy().Add(-span).Sub(wd.now)",
					"return span, wd.set.StoreLimit"},
				{"ha/watchdog.go",
					"return wd.session.ttl - wd.session.margin/4 - wd.exitReserve()",
					"return 2 * wd.session.ttl"},
			},
		},
	}
}
