// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// safeguardBugs are bugs in the use of the watchdog, the probes and the fencing device.
func safeguardBugs() []Mutation {
	const (
		lease = int(hatest.ThemeLease)
		every = int(hatest.ThemeAny)
		grant = int(hatest.ThemeGrant)
		cut   = int(hatest.ThemeCut)

		synced = int(hatest.ThemeSync)
	)
	return []Mutation{
		{
			Name: "watchdog fed for as long as the node runs", Theme: lease, Mode: "lease", Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"wd.feed(wd.boundByLease())",
				"wd.feed(false)"}},
		},
		{
			Name: "watchdog fires after the lease", Theme: lease, Mode: "lease", Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"limit = min(limit, latest.Sub(wd.now))",
				"limit = wd.timeout"}},
		},
		{
			Name: "watchdog fed for a lease that the grant is not bound to", Theme: lease, Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/decide_session.go",
				"case ss.lease == 0 && ss.state == StateDemoting && !ss.stopper.stopped:",
				"case ss.lease == 0 && ss.state == StateStopped:"}},
		},
		{
			Name: "promotion does not wait for the watchdog", Theme: grant, Breaks: []string{"W2"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"	if !pr.watchdog.allowsWrites() {\n		return\n	}\n",
				""}},
		},
		{
			Name: "promotion in lease mode without a watchdog", First: 18, Theme: grant, Mode: "lease", Breaks: []string{"W2"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"ownQuorumTerm := r.Quorum && !r.Released && r.Term == wd.lock.term && r.Holder == wd.in.Self.Name",
				"ownQuorumTerm := r.Term == wd.lock.term && r.Holder == wd.in.Self.Name"}},
		},
		{
			Name: "watchdog that may be disarmed relied on", Play: "W2-no-promotion-while-the-watchdog-may-be-disarmed", Breaks: []string{"W2"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"return s.device == GuardArmed && !s.disarmUnanswered",
				"return s.device == GuardArmed"}},
		},
		{
			Name: "watchdog disarmed before the server is stopped", Theme: every, Breaks: []string{"W2"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"return !wd.stopper.stopped",
				"return false"}},
		},
		{
			Name: "grant taken against a probe's veto", First: 19, Theme: every, Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "	case need.probes && s.Health.Unfit != \"\" && !f.force:\n		return ReasonUnfit\n", ""}},
		},
		{
			Name: "veto ignored because another member is promoted by force", Play: "P1-request-for-another-member-overrides-no-veto", Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "q.Force && (q.To == \"\" || q.To == name)", "q.Force"}},
		},
		{
			Name: "primary releases the grant for a probe without a successor", First: 444, Theme: hand, Breaks: []string{"P2"},
			Edits: []Edit{{"ha/mode_grant.go",
				"return d.watchdog.missing() || (d.in.View.Health.Lost != \"\" && !d.c.Paused() && d.hasSuccessor())",
				"return d.watchdog.missing() || (d.in.View.Health.Lost != \"\" && !d.c.Paused())"}},
		},
		{
			Name: "primary releases the grant for a probe to an ineligible member", First: 262, Theme: every, Breaks: []string{"P2"},
			Edits: []Edit{{"ha/mode_grant.go",
				"if otherStandby && d.couldFixPosition(m) && m.couldLead(d.c) && keepsUpWith(view, m.Name, d.set.MaxLag) == ReasonEligible {",
				"if otherStandby && d.couldFixPosition(m) && keepsUpWith(view, m.Name, d.set.MaxLag) == ReasonEligible {"}},
		},
		{
			Name: "server that reports itself unfit is elected", Theme: every, Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "	case need.server && s.Unfit != \"\" && !f.force:\n		return ReasonServerUnfit\n", ""}},
		},
		{
			Name: "unfit member stays in the synchronous set", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "!t.Lags && m.couldLead(s.c)", "!t.Lags"}},
		},
		{
			Name: "standby suspects the primary when only one of its two checks fails", Theme: cut, Mode: "quorum", Breaks: []string{"V1"},
			Edits: []Edit{{"ha/election_failure_detector.go",
				"return max(fd.heardAt, min(fd.answeredAt, fd.heardAt.Add(fd.set.HangLimit)))",
				"return min(fd.heardAt, fd.answeredAt)"}},
		},
		{
			Name: "ping response of the primary trusted forever", First: 19, Theme: cut, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/election_failure_detector.go",
				"return max(fd.heardAt, min(fd.answeredAt, fd.heardAt.Add(fd.set.HangLimit)))",
				"return max(fd.heardAt, fd.answeredAt)"}},
		},
		{
			Name: "standby does not wait for a server that is being restarted", Theme: every, Mode: "quorum", Breaks: []string{"N6"},
			Edits: []Edit{{"ha/mode_grant_stop.go", "	case s.WaitFor > 0:\n		return set.SuspectAfter + min(s.WaitFor, limit)\n", "	case s.WaitFor > 0:\n		return set.SuspectAfter\n"}},
		},
		{
			Name: "server status from a dead manager trusted", First: 127, Theme: every, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/mode_grant_stop.go", "old == nil || !old.Alive() ||", "old == nil ||"}},
		},
		{
			Name: "member that receives no WAL stays in the synchronous set", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "streams := m.Alive() && !t.Dry", "streams := m.Alive()"}},
		},
		{
			Name: "lagging member stays in the synchronous set", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "!t.Lags && m.couldLead(s.c)", "m.couldLead(s.c)"}},
		},
		{
			Name: "failed promotion forgets the members to fence", First: 74, Theme: every, Breaks: []string{"L1"},
			Edits: []Edit{{"ha/engine_fence.go", "	if !r.Promoted { // the last", "	if false { // the last"}},
		},
		{
			Name: "promotion below the fencing level", First: 74, Theme: every, Breaks: []string{"L1"},
			Edits: []Edit{{"ha/engine_fence.go",
				"case pr.fenceLevel() < pr.set.Fencing:",
				"case pr.fenceLevel() > FenceStopped:"}},
		},
	}
}

// refusalBugs concern a primary that rejects its standbys or cannot write.
func refusalBugs() []Mutation {
	const every = int(hatest.ThemeAny)
	return []Mutation{
		{
			Name: "primary with a full disk keeps the grant", Play: "P2-primary-with-a-full-disk-hands-over", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant.go",
				"return d.watchdog.missing() || (d.in.View.Health.Lost != \"\" && !d.c.Paused() && d.hasSuccessor())",
				"return d.watchdog.missing() || (d.in.View.Health.Lost != \"\" && !d.in.View.Obs.Writable && !d.c.Paused() && d.hasSuccessor())"}},
		},
		{
			Name: "server that cannot be observed is treated as stopped", Theme: every, Mode: "lease", Breaks: []string{"R1"},
			Edits: []Edit{
				{"ha/mode_grant_stop.go",
					"	o := &d.in.View.Obs\n	if d.server.fresh() && d.stopper.stopped {\n",
					"	o := &d.in.View.Obs\n	d.stopper.stopped = d.stopper.stopped || !d.in.View.ObsKnown\n	if d.server.fresh() && d.stopper.stopped {\n"},
				{"ha/mode_grant_stop.go",
					"if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && d.server.fresh() {",
					"if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && (d.server.fresh() || !d.in.View.ObsKnown) {"},
			},
		},
		{
			Name: "rejection of the manager's session treated as silence", First: 215, Theme: every, Breaks: []string{"N8"},
			Edits: []Edit{{"ha/decide_observer.go",
				"silent := o.Closed || (o.Running && !o.Answers && !ob.recovering())",
				"silent := o.Closed || (o.Running && (!o.Answers || o.Problem != \"\") && !ob.recovering())"}},
		},
		{
			Name: "standby that reads its WAL is restarted", Play: "standby-that-reads-its-WAL-is-left-alone", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/decide_wal_stream.go",
				"return max(ws.interruptedSince, ws.busyAt, ws.detector.refusedAt())",
				"return max(ws.interruptedSince, ws.detector.refusedAt())"}},
		},
		{
			Name: "records from a backup treated as current", Play: "store-is-restored-from-a-backup", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/record_restored.go", "if known == nil || c.Revision < known.Revision {", "if known == nil || c.Revision != 0 {"}},
		},
		{
			Name: "grant from a backup is adopted", Play: "store-is-restored-while-its-primary-is-down", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/mode_grant_start.go",
				"return d.c.unknownTimeline(o.SystemID, o.Timeline) || (!o.Writable && (d.c.outdated() || turnedStandby))",
				"return d.c.unknownTimeline(o.SystemID, o.Timeline) || (false && turnedStandby)"}},
		},
		{
			Name: "server stopped although it would not start again", Play: "server-that-would-not-start-again-is-not-stopped", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/decide_member_job.go",
				"	case jb.Why != \"\":\n		jb.reply(me, AnswerRefused, jb.Why)\n",
				""}},
		},
		{
			Name: "standby suspects a primary that rejects its login", Theme: every, Mode: "quorum", Breaks: []string{"N7"},
			Edits: []Edit{{"ha/election_failure_detector.go",
				"case fd.answeredTerm != fd.c.Reign.Term, !fd.set.AskPrimary && !fd.holderServes():",
				"case fd.answeredTerm != fd.c.Reign.Term, !fd.set.AskPrimary:"}},
		},
		{
			Name: "login rejection by a server that cannot write counts as a sign of life", First: 72, Theme: every, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/decide_round.go",
				"healthy := s.Health.Lost == \"\" && s.Health.Unfit == \"\"",
				"healthy := true"}},
		},
	}
}
