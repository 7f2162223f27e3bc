// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// dataBugs are bugs in deciding which data is discarded, and when.
func dataBugs() []Mutation {
	return []Mutation{
		{
			Name: "promotion not compared with the elected position", First: 301, Theme: sync, Breaks: []string{"durability", "verdict", "asynchronous loss"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"pr.engine.promote(Action{Term: pr.lock.term, Timeline: pr.timeline(), LSN: pr.startLSN, Sync: sync, Limit: longLimit})",
				"pr.engine.promote(Action{Term: pr.lock.term, Timeline: pr.timeline(), Sync: sync, Limit: longLimit})"}},
		},
		{
			Name: "member that lost WAL votes with its replay position", Play: "short-promotion-waits-for-the-confirmed-rows", Breaks: []string{"durability", "verdict"},
			Edits: []Edit{{"ha/data_short_wal.go",
				"st.Timeline, st.LSN = wp.Timeline, wp.LSN",
				""}},
		},
		{
			Name: "timeline of a short promotion wins the next election", Play: "short-promotion-begins-a-void-timeline", Breaks: []string{"durability", "verdict"},
			Edits: []Edit{{"ha/election.go", "r.Void != 0 && at == r.Void", "false"}},
		},
		{
			Name: "member that lost the bootstrap keeps its database", Theme: every, Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/data_classifier.go",
				"unserved := o.Data == DataPresent && o.Unserved && !o.Writable",
				"unserved := false && o.Writable"}},
		},
		{
			Name: "used data of another database discarded", First: 18, Theme: every, Breaks: []string{"identity"},
			Edits: []Edit{{"ha/data_classifier.go",
				"unserved := o.Data == DataPresent && o.Unserved && !o.Writable",
				"unserved := o.Data == DataPresent && !o.Writable"}},
		},
		{
			Name: "data not compared with the recorded identity", Theme: every, Breaks: []string{"identity"},
			Edits: []Edit{{"ha/decide_observer.go",
				"return id != \"\" && o.SystemID != \"\" && o.SystemID != id",
				"return id == \"?\" && o.SystemID != id"}},
		},
		{
			Name: "last primary counted although it has not reported", First: 18, Theme: sync, Breaks: []string{"durability", "Q5", "verdict"},
			Edits: []Edit{{"ha/election.go", "last == nil || !e.final(last)", "last == nil"}},
		},
		{
			Name: "switchover recorded without the end of the WAL", First: 797, Theme: hand, Mode: "lease", Breaks: []string{"switchover"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"	case cd.election.Loss.Kind != LossSafe:\n		return causeFailover\n",
				""}},
		},
		{
			Name: "reinit discards data that the synchronous rules rely on", First: 372, Theme: ops, Breaks: []string{"reinit"},
			Edits: []Edit{{"ha/decide_member_job.go",
				"return me.Order.Force || (me.Known && me.Status.Reinit && expendable(jb.c, me.Name))",
				"return me.Order.Force || jb.c.Revision > 0"}},
		},
		{
			Name: "last copy discarded because no rule relies on it", Play: "reinit-keeps-the-last-copy", Breaks: []string{"reinit"},
			Edits: []Edit{{"ha/plan_member.go", "return m == name || !c.Member(m).keeps(&c.Reign)", "return m == name"}},
		},
		{
			Name: "rules still guarantee the writes of a forcibly removed member", Play: "removal-by-force-promises-nothing", Breaks: []string{"verdict"},
			Edits: []Edit{{"ha/plan_ops.go", "	for _, primary := range lost {", "	for _, primary := range lost[:0] {"}},
		},
		{
			Name: "WAL abandoned by a forced failover counts as lag", Play: "abandoned-WAL-does-not-count-as-lag", Breaks: []string{"recovery"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"r.Last = min(r.Last, r.Start)",
				""}},
		},
		{
			Name: "synchronous set trusted because the server shows it", First: 279, Theme: sync, Breaks: []string{"Q1", "durability", "verdict"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go",
				"sk.requestedAsync, sk.setUncertain = k == 0, true",
				"sk.requestedAsync = k == 0"}},
		},
		{
			Name: "server without an upstream treated as detached", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/decide_engine_control.go",
				"return ec.detached && o.Running && o.Role == RoleStandby && hasNoUpstream",
				"return o.Running && o.Role == RoleStandby && hasNoUpstream"}},
		},
		{
			Name: "confirmed position dropped together with the synchronous rules", Play: "durability-confirmed-rows-outlive-synchronous-replication", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go",
				"end = position{o.Timeline, sk.changeLSN}",
				"end = position{o.Timeline, 0}"}},
		},
		{
			Name: "server that restarted with less WAL is relied on", Play: "Q5-server-that-lost-WAL-is-not-relied-on", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/data_reached.go",
				"return wp.short() != 0 && matters && !wp.c.forcedOn(wp.in.Self.Name)",
				"return wp.short() == 1 && matters && !wp.c.forcedOn(wp.in.Self.Name)"}},
		},
	}
}
