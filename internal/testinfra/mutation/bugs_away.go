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
			Edits: []Edit{{"ha/note.go", "&Note{Asked: true}", "&Note{TakenOver: true}"}},
		},
		{
			Name: "successor by force that was seen is ignored", Play: "W3-primary-without-the-store-sees-its-successor-by-force", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes_successor.go", "		if !p.Writable || p.SystemID", "		if p.Writable || p.SystemID"}},
		},
		{
			Name: "standbys vouch for a primary that has not looked for a successor", Play: "W3-frozen-primary-looks-for-a-successor-by-force", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes_successor.go", ".Add(4*lasts - ", ".Add(40*lasts - "}},
		},
		{
			Name: "successor by force waits from the grant on", Play: "W3-successor-by-force-waits-after-its-promotion", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/grant.go", "		if m.Took.Forced {", "		if m.Took.Forced && m.HushFor < 0 {"}},
		},
		{
			Name: "status that was removed is not written again", First: 8300082299, Theme: int(hatest.ThemeOf(8300082299)), Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/frame_learn.go", "d.m.PublishedRev != 0 && d.c.Revision > d.m.PublishedRev {", "d.m.PublishedRev < 0 && d.c.Revision > d.m.PublishedRev {"}},
		},
		{
			Name: "silence during a promotion counts against the new primary", Play: "standbys-connect-after-a-slow-start-of-the-primary", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/upstream.go", "	ended := r.Promoted && m.Awaited == r.Term", "	ended := r.Promoted && m.Awaited > r.Term"}},
		},
		{
			Name: "holder that was never promoted goes on streaming in a circle", First: 8200030174, Theme: int(hatest.ThemeOf(8200030174)), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/frame_store.go", "o.Upstream != \"\" && d.m.Fails < 3", "o.Upstream != \"\" && d.m.Fails < 0"}, {"ha/frame_store.go", "!o.Answers || d.m.Fails >= 3", "!o.Answers || d.m.Fails >= 0"}},
		},
		{
			Name: "pledges count although the watchdog goes by a longer lease", Play: "W1-pledges-do-not-outlast-a-revoked-lease", Breaks: []string{"W1"},
			Edits: []Edit{{"ha/grant_pledge.go", "d.in.Self.HasWatchdog && m.Ends < d.m.leaseEnds()", "d.in.Self.HasWatchdog && m.Ends < 0"}},
		},
		{
			Name: "promotion that is held up stays in its circle", First: 8400093428, Theme: int(hatest.ThemeFailSafe), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/grant_promote.go", "(!d.guarded() || d.pledged()) && d.fresh()", "(!d.guarded() && d.pledged()) && d.fresh()"}},
		},
		{
			Name: "veto leaves a server running that the run before has told to be promoted", First: 8400202535, Theme: int(hatest.ThemeSource), Breaks: []string{"R4"},
			Edits: []Edit{{"ha/grant.go", "m.Touched, m.Tries = m.State == StateStarting, 0", "m.Touched, m.Tries = false, 0"}},
		},
		{
			Name: "timeline of a holder says nothing of its promotion", Play: "C4-unrecorded-forced-primary-resumes", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/record.go", "h != nil && own != 0 &&", "h != nil && own == 0 &&"}},
		},
		{
			Name: "lease counts for a primary that no member waits for", Play: "W3-lease-does-not-count-while-the-server-is-down", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes.go", "	case m.Quorum && !(m.Published.Writable &&", "	case m.Quorum && m.Hush < 0 && !(m.Published.Writable &&"}},
		},
		{
			Name: "circle that a later term has left is kept", First: 8400074839, Theme: int(hatest.ThemeCascade), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/frame_store.go", "d.leftInCycle() || d.feedsItself() {", "d.leftInCycle() {"}},
		},
	}
}

// earlierBugs make a member forget earlier confirmations, pledges, requests or observations.
func earlierBugs() []Mutation {
	return []Mutation{
		{
			Name: "what standbys had confirmed is forgotten with their rules", Play: "durability-confirmed-rows-outlive-synchronous-replication", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/grant_sync.go", "end = position{o.Timeline, d.m.SyncLSN}", "end = position{o.Timeline, 0}"}},
		},
		{
			Name: "new manager forgets its last look at a primary whose standbys decide", First: 8700165417, Theme: int(hatest.ThemeOf(8700165417)), Breaks: []string{"N4"},
			Edits: []Edit{{"ha/grant_start.go", "	case !d.m.Loaded && d.standbysDecide(): // rely", "	case !d.m.Loaded && d.standbysDecide() && d.now < 0: // rely"}},
		},
		{
			Name: "primary on pledges takes the times of changed settings", First: 8800064059, Theme: int(hatest.ThemeOf(8800064059)), Breaks: []string{"W1"},
			Edits: []Edit{{"ha/decide.go", "m.AskedTTL, m.AskedMargin = m.LeaseTTL, m.LeaseMargin", "m.AskedTTL, m.AskedMargin = d.set.TTL, d.set.Margin"}},
		},
		{
			Name: "first term without a watchdog lets others be elected", Play: "R1-first-term-without-a-watchdog-has-no-other-successor", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/shadow_takeover.go", "	if s.Shadow && !d.m.armed() {", "	if s.Shadow && d.m.armed() {"}},
		},
		{
			Name: "take-over without a watchdog counts for the next run once it is asked for", Play: "S1-take-over-without-a-watchdog-is-withdrawn", Breaks: []string{"S1"},
			Edits: []Edit{{"ha/note.go", "(s.Shadow || d.m.armed())", "(s.Shadow && d.m.armed())"}},
		},
		{
			Name: "idle group is changed on what all have had for long", Play: "G7-idle-group-shows-who-takes-no-log", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/group_nodes.go", "case m.ChangeWrote || !d.in.Self.CanCheckpoint ||", "case m.ChangeWrote || d.in.Self.CanCheckpoint ||"}},
		},
		{
			Name: "idle group is changed although its checkpoint has failed", Play: "G7-idle-group-is-not-changed-without-a-checkpoint", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/group_nodes.go", "Group.Index <= m.ChangeIdle", "Group.Index < m.ChangeIdle"}},
		},
		{
			Name: "vetoed member leaves an order to follow under way", First: 8800024281, Theme: int(hatest.ThemeOf(8800024281)), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/grant_stop.go", " || o.Upstream != \"\" || !m.Detached\n", " || o.Upstream != \"\"\n"}},
		},
	}
}
