// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// cascadeBugs are bugs in the handling of cascade standbys.
func cascadeBugs() []Mutation {
	const (
		tail    = int(hatest.ThemeTail) // one in eight clusters of this theme also has cascade standbys
		cascade = int(hatest.ThemeCascade)
	)
	return []Mutation{
		{
			Name: "cascade standbys follow each other", First: 47, Theme: cascade, Breaks: []string{"C2"},
			Edits: []Edit{{"ha/mode_grant_cascade.go", "	case s.Tags.Cascade:\n		return ParentIsCascade\n", ""}},
		},
		{
			Name: "parent chosen before the member's own tag is known", First: 16, Theme: cascade, Breaks: []string{"C2", "Q4"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"	case !d.mayAttach():\n	case d.cascades():\n		up = d.cascade.parent()\n",
				"	case d.cascades():\n		up = d.cascade.parent()\n	case !d.mayAttach():\n"}},
		},
		{
			Name: "former primary follows a standby that streams from it", First: 31, Theme: cascade, Breaks: []string{"C2"},
			Edits: []Edit{
				{"ha/mode_grant_cascade.go",
					"	case in.feeds(m): // checked first, because the server keeps streaming without its manager\n		return ParentFollows\n",
					""},
				{"ha/mode_grant.go",
					"		d.cascade.reset()\n",
					""},
			},
		},
		{
			Name: "cascade standby counted as confirming", Theme: cascade, Breaks: []string{"C1"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "t.Tags.NeverSync || t.Tags.Cascade", "t.Tags.NeverSync"}},
		},
		{
			Name: "cascade standby has a vote", Theme: cascade, Breaks: []string{"C3"},
			Edits: []Edit{{"ha/mode_grant_cascade.go", "	case !t.Promotable:\n		return true\n", ""}},
		},
		{
			Name: "forbidden cascade standby promoted", Theme: cascade, Breaks: []string{"C3", "C4"},
			Edits: []Edit{
				{"ha/mode_grant_cascade.go", "func (t *Tags) onlyByForce() bool { return t.Cascade && !t.Promotable }", "func (t *Tags) onlyByForce() bool { return false }"},
				{"ha/mode_grant_cascade.go", "	case !t.Promotable:\n		return true\n", ""},
			},
		},
		{
			Name: "forbidden cascade standby promoted after a refused forced failover", Play: "C4-refused-forced-failover-allows-nothing", Breaks: []string{"C3", "C4"},
			Edits: []Edit{
				{"ha/mode_grant_cascade.go", "func (t *Tags) onlyByForce() bool { return t.Cascade && !t.Promotable }", "func (t *Tags) onlyByForce() bool { return false }"},
				{"ha/mode_grant_cascade.go", "	case !t.Promotable:\n		return true\n", ""},
			},
		},
		{
			Name: "cascade standby promoted again because a rule names it as a former primary", Play: "C4-forced-primary-switches-over", Breaks: []string{"C4"},
			Edits: []Edit{{"ha/election.go", "last: e.again && e.c.ledLast(m.Name)}", "last: e.again && e.c.ledLast(m.Name) || m.Status.Tags.Cascade && e.c.countsOn(m.Name)}"}},
		},
		{
			Name: "cascade standby treated as the last primary after failed promotions", Play: "C4-failed-promotions-make-no-last-primary", Breaks: []string{"C4"},
			Edits: []Edit{{"ha/record.go", "cmp.Or(r.Predecessor, r.Former)", "cmp.Or(r.Former, r.Predecessor)"}},
		},
		{
			Name: "former primary returns to its earlier parent", First: 721, Theme: int(hatest.ThemeCascade), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/mode_grant_cascade_parent.go",
				"if in.Current == \"\" && o.Role != RolePrimary {",
				"if in.Current == \"\" {"}},
		},
		{
			Name: "cascade standby never gets another parent", First: 784, Theme: cascade, Breaks: []string{"C6", "recovery"},
			Edits: []Edit{{"ha/mode_grant_cascade.go", "keep := in.Current != \"\" && (out.Fault == ParentFit ||", "keep := in.Current != \"\" && (true ||"}},
		},
		{
			Name: "standby whose receiver is rejected feeds a cascade standby", First: 280, Theme: tail, Breaks: []string{"C6", "recovery"},
			Edits: []Edit{{"ha/mode_grant_cascade_parent.go",
				"receives := o.Streaming && !pc.stream.receivesNothing()",
				"receives := o.Streaming"}},
		},
		{
			Name: "standby whose receiver is rejected is chosen as a parent", Theme: tail, Breaks: []string{"C6", "recovery", "Q8"},
			Edits: []Edit{{"ha/decide_wal_stream.go",
				"ws.interruptedSince = ws.observedSince(ws.interruptedSince, !o.Streaming || ws.receivesNothing() || o.NeedsRestart)",
				"ws.interruptedSince = ws.observedSince(ws.interruptedSince, !o.Streaming || o.NeedsRestart)"}},
		},
		{
			Name: "cascade standby without WAL waits forever", First: 280, Theme: tail, Breaks: []string{"C6", "recovery"},
			Edits: []Edit{{"ha/mode_grant.go",
				"return d.cascade.notReceivingTooLong()",
				"return false"}},
		},
		{
			Name: "holder that was never promoted keeps streaming in a cycle", First: 8200030174, Theme: int(hatest.ThemeOf(8200030174)), Breaks: []string{"C2"},
			Edits: []Edit{
				{"ha/decide_engine_control.go",
					"return abandonedTerm && o.Streaming && o.Upstream != \"\" && ec.failures < 3",
					"return abandonedTerm && o.Streaming && o.Upstream != \"\" && ec.failures < 0"},
				{"ha/decide_engine_control.go",
					"if !o.Answers || ec.failures >= 3 {",
					"if !o.Answers || ec.failures >= 0 {"},
			},
		},
		{
			Name: "delayed promotion leaves the server in a replication cycle", First: 8400093428, Theme: int(hatest.ThemeFailSafe), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"return (!pr.watchdog.allowsWrites() || pr.lock.blockedByPledge()) && pr.server.fresh() && pr.engine.feedsItself()",
				"return (!pr.watchdog.allowsWrites() && pr.lock.blockedByPledge()) && pr.server.fresh() && pr.engine.feedsItself()"}},
		},
		{
			Name: "replication cycle from an earlier term is kept", First: 8400074839, Theme: int(hatest.ThemeCascade), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/decide_engine_control.go",
				"if ec.leftInCycle() || ec.feedsItself() {",
				"if ec.leftInCycle() {"}},
		},
		{
			Name: "vetoed member leaves a change of upstream in progress", First: 8800024281, Theme: int(hatest.ThemeOf(8800024281)), Breaks: []string{"C2"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"mayBeAttached := !pr.server.fresh() || o.Upstream != \"\" || !pr.engine.detached",
				"mayBeAttached := !pr.server.fresh() || o.Upstream != \"\""}},
		},
	}
}
