// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// meansBugs are bugs in the use of the watchdog, the probes and the fencing device.
func meansBugs() []Mutation {
	const (
		lease = int(hatest.ThemeLease)
		every = int(hatest.ThemeAny)
		grant = int(hatest.ThemeGrant)
		cut   = int(hatest.ThemeCut)

		synced = int(hatest.ThemeSync)
	)
	return []Mutation{
		{
			Name: "watchdog fed as long as the node runs", Theme: lease, Mode: "lease", Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/frame_guard.go", "d.feed(d.boundByLease())", "d.feed(false)"}},
		},
		{
			Name: "watchdog fires after the lease", Theme: lease, Mode: "lease", Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/frame_guard.go", "limit = min(limit, latest.Sub(d.now))", "limit = m.GuardSpan"}},
		},
		{
			Name: "watchdog fed for a lease that the grant does not hang on", Theme: lease, Breaks: []string{"W1", "R1"},
			Edits: []Edit{{"ha/decide.go", "case m.Lease == 0 && m.State == StateDemoting && !m.Stopped:", "case m.Lease == 0 && m.State == StateStopped:"}},
		},
		{
			Name: "promotion does not wait for the watchdog", Theme: grant, Breaks: []string{"W2"},
			Edits: []Edit{{"ha/grant_promote.go", "	if !d.guarded() {\n		return\n	}\n	switch {", "	switch {"}},
		},
		{
			Name: "promotion in lease mode without a watchdog", First: 18, Theme: grant, Mode: "lease", Breaks: []string{"W2"},
			Edits: []Edit{{"ha/frame_guard.go", "r.Quorum && !r.Released && r.Term == m.Term", "r.Term == m.Term"}},
		},
		{
			Name: "watchdog that may be disarmed relied on", Play: "W2-no-promotion-while-the-watchdog-may-be-disarmed", Breaks: []string{"W2"},
			Edits: []Edit{{"ha/frame_guard.go", "return m.Guard == GuardArmed && !m.GuardDoubt", "return m.Guard == GuardArmed"}},
		},
		{
			Name: "watchdog disarmed before the server is stopped", Theme: every, Breaks: []string{"W2"},
			Edits: []Edit{{"ha/frame_guard.go", "		return !d.m.Stopped\n	}\n	return false\n}\n\n// guarded", "		return false\n	}\n	return false\n}\n\n// guarded"}},
		},
		{
			Name: "grant taken against a probe's veto", First: 19, Theme: every, Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "	case need.probes && s.Health.Unfit != \"\" && !f.force:\n		return ReasonUnfit\n", ""}},
		},
		{
			Name: "veto ignored because another member is promoted by force", Play: "P1-order-for-another-member-passes-no-veto", Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "q.Force && (q.To == \"\" || q.To == name)", "q.Force"}},
		},
		{
			Name: "primary gives the grant to nobody for a probe", First: 444, Theme: hand, Breaks: []string{"P2"},
			Edits: []Edit{{"ha/election_fitness.go", "&& !d.c.Paused() && d.hasSuccessor()", "&& !d.c.Paused()"}},
		},
		{
			Name: "primary releases the grant for a probe to an ineligible member", First: 262, Theme: every, Breaks: []string{"P2"},
			Edits: []Edit{{"ha/election_fitness.go", "d.couldFixPosition(m) && m.couldLead(d.c) && ", "d.couldFixPosition(m) && "}},
		},
		{
			Name: "server elected that says that it could not become primary", Theme: every, Breaks: []string{"P1"},
			Edits: []Edit{{"ha/election_fitness.go", "	case need.server && s.Unfit != \"\" && !f.force:\n		return ReasonServerUnfit\n", ""}},
		},
		{
			Name: "member counts on that could not be the next primary", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/quorum.go", "!t.Lags && m.couldLead(s.c)", "!t.Lags"}},
		},
		{
			Name: "standby doubts when either view of the primary is dead", Theme: cut, Mode: "quorum", Breaks: []string{"V1"},
			Edits: []Edit{{"ha/grant_quorum.go", "max(d.m.Heard, min(d.m.Seen, d.m.Heard.Add(d.set.HangLimit)))", "min(d.m.Heard, d.m.Seen)"}},
		},
		{
			Name: "answer of the primary's server believed for ever", First: 19, Theme: cut, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/grant_quorum.go", "max(d.m.Heard, min(d.m.Seen, d.m.Heard.Add(d.set.HangLimit)))", "max(d.m.Heard, d.m.Seen)"}},
		},
		{
			Name: "standby does not wait for a server that is being brought back", Theme: every, Mode: "quorum", Breaks: []string{"N6"},
			Edits: []Edit{{"ha/grant_stop.go", "	case s.WaitFor > 0:\n		return set.SuspectAfter + min(s.WaitFor, limit)\n", "	case s.WaitFor > 0:\n		return set.SuspectAfter\n"}},
		},
		{
			Name: "word of a dead manager on its server believed", First: 127, Theme: every, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/grant_stop.go", "old == nil || !old.Alive() ||", "old == nil ||"}},
		},
		{
			Name: "member that takes no log counts on", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/quorum.go", "streams := m.Alive() && !t.Dry", "streams := m.Alive()"}},
		},
		{
			Name: "member that lags counts on", Theme: synced, Breaks: []string{"Q8"},
			Edits: []Edit{{"ha/quorum.go", "!t.Lags && m.couldLead(s.c)", "m.couldLead(s.c)"}},
		},
		{
			Name: "failed promotion forgets whom to fence", First: 74, Theme: every, Breaks: []string{"L1"},
			Edits: []Edit{{"ha/fence.go", "	if !r.Promoted { // the last", "	if false { // the last"}},
		},
		{
			Name: "promotion below the fencing level", First: 74, Theme: every, Breaks: []string{"L1"},
			Edits: []Edit{{"ha/fence.go", "	case d.fenceLevel() < d.set.Fencing:\n", "	case d.fenceLevel() > FenceStopped:\n"}},
		},
	}
}

// refusalBugs concern a primary that rejects its standbys or cannot write.
func refusalBugs() []Mutation {
	const every = int(hatest.ThemeAny)
	return []Mutation{
		{
			Name: "primary with a full disk keeps the grant", Play: "P2-primary-with-a-full-disk-hands-over", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/election_fitness.go", "return d.unguarded() || (d.in.View.Health.Lost != \"\" &&", "return d.unguarded() || (d.in.View.Health.Lost != \"\" && !d.in.View.Obs.Writable &&"}},
		},
		{
			Name: "server that cannot be looked at taken for stopped", Theme: every, Mode: "lease", Breaks: []string{"R1"},
			Edits: []Edit{
				{"ha/grant_stop.go", "	if d.fresh() && m.Stopped {\n		if o.Running {", "	m.Stopped = m.Stopped || !d.in.View.ObsKnown\n	if d.fresh() && m.Stopped {\n		if o.Running {"},
				{"ha/grant_stop.go", "m.SessionRev != 0 && d.fresh() {", "m.SessionRev != 0 && (d.fresh() || !d.in.View.ObsKnown) {"},
			},
		},
		{
			Name: "refusal of the manager's session taken for silence", First: 215, Theme: every, Breaks: []string{"N8"},
			Edits: []Edit{{"ha/frame_learn.go", "o.Closed || (o.Running && !o.Answers &&", "o.Closed || (o.Running && (!o.Answers || o.Problem != \"\") &&"}},
		},
		{
			Name: "standby that reads its WAL is started again", Play: "standby-that-reads-its-log-is-left-alone", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/grant.go", "return max(d.m.DrySince, d.m.ReadAt, d.refusedAt())", "return max(d.m.DrySince, d.refusedAt())"}},
		},
		{
			Name: "records of a backup are taken for news", Play: "store-is-restored-from-a-backup", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/record_restored.go", "if known == nil || c.Revision < known.Revision {", "if known == nil || c.Revision != 0 {"}},
		},
		{
			Name: "grant of a backup is taken back", Play: "store-is-restored-while-its-primary-is-down", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/grant_start.go", " || (!o.Writable && (d.c.outdated() || turnedStandby))", " || (false && turnedStandby)"}},
		},
		{
			Name: "server stopped that would not start again", Play: "server-that-would-not-start-again-is-not-stopped", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/frame_member_requests.go", "	case m.Job.Why != \"\":\n		d.reply(me, AnswerRefused, m.Job.Why)\n", ""}},
		},
		{
			Name: "standby doubts a primary that turns it away", Theme: every, Mode: "quorum", Breaks: []string{"N7"},
			Edits: []Edit{{"ha/grant_quorum.go", "!d.set.AskPrimary && !d.holderServes():", "!d.set.AskPrimary:"}},
		},
		{
			Name: "refusal of a server that cannot write believed", First: 72, Theme: every, Mode: "quorum", Breaks: []string{"V2"},
			Edits: []Edit{{"ha/grant_quorum.go", "healthy := s.Health.Lost == \"\" && s.Health.Unfit == \"\"", "healthy := true"}},
		},
	}
}
