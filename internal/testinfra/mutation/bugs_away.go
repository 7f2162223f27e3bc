// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// awayBugs returns bugs that make a member trust stale information after the member, the store or
// the primary has been unavailable.
func awayBugs() []Mutation {
	return []Mutation{
		{
			Name: "take-over that was only asked for counts for the next run", Play: "S1-take-over-that-is-withdrawn-leaves-no-claim", Breaks: []string{"S1"},
			Edits: []Edit{{"ha/note.go",
				"return &Note{Asked: true}",
				"return &Note{TakenOver: true}"}},
		},
		{
			Name: "successor by force that was seen is ignored", Play: "W3-primary-without-the-store-sees-its-successor-by-force", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes_successor.go",
				"if !p.Writable || p.SystemID != wc.c.Identity.SystemID || p.Timeline <= max(wc.in.View.Obs.Timeline, wc.c.Reign.Timeline) {",
				"if p.Writable || p.SystemID != wc.c.Identity.SystemID || p.Timeline <= max(wc.in.View.Obs.Timeline, wc.c.Reign.Timeline) {"}},
		},
		{
			Name: "standbys vouch for a primary that has not looked for a successor", Play: "W3-frozen-primary-looks-for-a-successor-by-force", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes_successor.go", ".Add(4*lasts - ", ".Add(40*lasts - "}},
		},
		{
			Name: "successor by force waits from the grant on", Play: "W3-successor-by-force-waits-after-its-promotion", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/grant.go",
				"if d.lock.history.Forced {",
				"if d.lock.history.Forced && d.writes.holdOff < 0 {"}},
		},
		{
			Name: "status that was removed is not written again", First: 8300082299, Theme: int(hatest.ThemeOf(8300082299)), Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/publisher.go",
				"if (me == nil || me.StatusRev == 0) && pb.revision != 0 && pb.c.Revision > pb.revision {",
				"if (me == nil || me.StatusRev == 0) && pb.revision < 0 && pb.c.Revision > pb.revision {"}},
		},
		{
			Name: "silence during a promotion counts against the new primary", Play: "standbys-connect-after-a-slow-start-of-the-primary", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/wal_stream.go",
				"ended := r.Promoted && ws.promotingTerm == r.Term",
				"ended := r.Promoted && ws.promotingTerm > r.Term"}},
		},
		{
			Name: "holder that was never promoted goes on streaming in a circle", First: 8200030174, Theme: int(hatest.ThemeOf(8200030174)), Breaks: []string{"C2"},
			Edits: []Edit{
				{"ha/engine_control.go",
					"return abandonedTerm && o.Streaming && o.Upstream != \"\" && ec.failures < 3",
					"return abandonedTerm && o.Streaming && o.Upstream != \"\" && ec.failures < 0"},
				{"ha/engine_control.go",
					"if !o.Answers || ec.failures >= 3 {",
					"if !o.Answers || ec.failures >= 0 {"},
			},
		},
		{
			Name: "pledges count although the watchdog goes by a longer lease", Play: "W1-pledges-do-not-outlast-a-revoked-lease", Breaks: []string{"W1"},
			Edits: []Edit{{"ha/pledge.go",
				"fedBeyond := pk.in.Self.HasWatchdog && pk.Ends < pk.session.leaseEnds()",
				"fedBeyond := pk.in.Self.HasWatchdog && pk.Ends < 0"}},
		},
		{
			Name: "promotion that is held up stays in its circle", First: 8400093428, Theme: int(hatest.ThemeFailSafe), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/promotion.go",
				"return (!pr.watchdog.allowsWrites() || pr.lock.blockedByPledge()) && pr.server.fresh() && pr.engine.feedsItself()",
				"return (!pr.watchdog.allowsWrites() && pr.lock.blockedByPledge()) && pr.server.fresh() && pr.engine.feedsItself()"}},
		},
		{
			Name: "veto leaves a server running that the run before has told to be promoted", First: 8400202535, Theme: int(hatest.ThemeSource), Breaks: []string{"R4"},
			Edits: []Edit{{"ha/engine_control.go",
				"ec.serverTouched = ec.state == StateStarting",
				"ec.serverTouched = false"}},
		},
		{
			Name: "timeline of a holder says nothing of its promotion", Play: "C4-unrecorded-forced-primary-resumes", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/record.go", "h != nil && own != 0 &&", "h != nil && own == 0 &&"}},
		},
		{
			Name: "lease counts for a primary that no member waits for", Play: "W3-lease-does-not-count-while-the-server-is-down", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes.go",
				"case m.Quorum && !(m.Published.Writable && m.Publishing.Writable):",
				"case m.Quorum && m.Hush < 0 && !(m.Published.Writable && m.Publishing.Writable):"}},
		},
		{
			Name: "circle that a later term has left is kept", First: 8400074839, Theme: int(hatest.ThemeCascade), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/engine_control.go",
				"if ec.leftInCycle() || ec.feedsItself() {",
				"if ec.leftInCycle() {"}},
		},
	}
}

// earlierBugs make a member forget earlier confirmations, pledges, requests or observations.
func earlierBugs() []Mutation {
	return []Mutation{
		{
			Name: "what standbys had confirmed is forgotten with their rules", Play: "durability-confirmed-rows-outlive-synchronous-replication", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/sync_keeper.go",
				"end = position{o.Timeline, sk.changeLSN}",
				"end = position{o.Timeline, 0}"}},
		},
		{
			Name: "new manager forgets its last look at a primary whose standbys decide", First: 8700165417, Theme: int(hatest.ThemeOf(8700165417)), Breaks: []string{"N4"},
			Edits: []Edit{{"ha/startup.go",
				"case !su.session.recordsLoaded && su.standbysDecide():",
				"case !su.session.recordsLoaded && su.standbysDecide() && su.now < 0:"}},
		},
		{
			Name: "primary on pledges takes the times of changed settings", First: 8800064059, Theme: int(hatest.ThemeOf(8800064059)), Breaks: []string{"W1"},
			Edits: []Edit{{"ha/session.go",
				"ss.requestedTTL, ss.requestedMargin = ss.ttl, ss.margin",
				"ss.requestedTTL, ss.requestedMargin = ss.set.TTL, ss.set.Margin"}},
		},
		{
			Name: "first term without a watchdog lets others be elected", Play: "R1-first-term-without-a-watchdog-has-no-other-successor", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/shadow_takeover.go",
				"if s.Shadow && !d.watchdog.armed() {",
				"if s.Shadow && d.watchdog.armed() {"}},
		},
		{
			Name: "take-over without a watchdog counts for the next run once it is asked for", Play: "S1-take-over-without-a-watchdog-is-withdrawn", Breaks: []string{"S1"},
			Edits: []Edit{{"ha/note.go",
				"case k == ActAcquire && sw.adopting() && (s.Shadow || sw.watchdog.armed()):",
				"case k == ActAcquire && sw.adopting() && (s.Shadow && sw.watchdog.armed()):"}},
		},
		{
			Name: "idle group is changed on what all have had for long", Play: "G7-idle-group-shows-who-takes-no-log", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/group_nodes.go",
				"case m.ChangeWrote || !d.in.Self.CanCheckpoint || (m.ChangeIdle != 0 && index > m.ChangeIdle):",
				"case m.ChangeWrote || d.in.Self.CanCheckpoint || (m.ChangeIdle != 0 && index > m.ChangeIdle):"}},
		},
		{
			Name: "idle group is changed although its checkpoint has failed", Play: "G7-idle-group-is-not-changed-without-a-checkpoint", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/group_nodes.go",
				"return m.ChangeUnwritten != \"\" && m.ChangeFrom == 0 && d.server.fresh() && d.in.View.Obs.Group.Index <= m.ChangeIdle",
				"return m.ChangeUnwritten != \"\" && m.ChangeFrom == 0 && d.server.fresh() && d.in.View.Obs.Group.Index < m.ChangeIdle"}},
		},
		{
			Name: "vetoed member leaves an order to follow under way", First: 8800024281, Theme: int(hatest.ThemeOf(8800024281)), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/promotion.go",
				"mayBeAttached := !pr.server.fresh() || o.Upstream != \"\" || !pr.engine.detached",
				"mayBeAttached := !pr.server.fresh() || o.Upstream != \"\""}},
		},
	}
}
