// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "slices"

// Short names for the fault schedule themes of package hatest.
const (
	every = iota
	sync
	tail
	lease
	grant
	hand
	cut
	ops
)

// Bugs returns the bugs that the simulator must catch: one for each rule of the state machine, and
// the known mistakes of other managers.
func Bugs() []Mutation {
	return slices.Concat(roleBugs(), meansBugs(), refusalBugs(), dataBugs(), cascadeBugs(), shadowBugs(), holeBugs(), lateBugs(), awayBugs(), earlierBugs(), leaveBugs(), dcfBugs(), storageBugs(), reformBugs(), turnBugs(), sourceBugs(), pledgeBugs(), partnerBugs(), recoveryBugs())
}

func roleBugs() []Mutation { // long: a table
	return []Mutation{
		{
			Name: "margin of the lease removed", Theme: lease, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/input.go",
				"m.rightEnds().Add(-m.LeaseMargin)",
				"m.rightEnds()"}},
		},
		{
			Name: "deadline counted from the reply", Theme: lease, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/frame_learn.go",
				"d.m.LeaseSent = max(d.m.LeaseSent, o.Began)",
				"d.m.LeaseSent = max(d.m.LeaseSent, o.Ended)"}},
		},
		{
			Name: "grant not read again before the promotion", Theme: grant, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/grant_promote.go",
				"	return d.m.Confirmed && d.now.Sub(d.m.ConfirmAt) <= d.set.StoreLimit\n",
				"	return true\n"}},
		},
		{
			Name: "grant given back before the server is stopped", Theme: hand, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/grant_stop.go",
				"	if !m.Stopped {\n		d.stop(m.HandTo != \"\")\n		return\n	}\n	if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 && d.fresh() {",
				"	if !m.Stopped {\n		d.stop(m.HandTo != \"\")\n	}\n	if d.keepsGrant() && d.storeReady() && m.SessionRev != 0 {"}},
		},
		{
			Name: "grant taken without looking whether it is free", Theme: every, Breaks: []string{"R1", "R2", "R4"},
			Edits: []Edit{{"ha/grant_take.go",
				"	k := d.keys()\n	return []dcs.Cond{{Key: k.grant(), Modified: d.c.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}}",
				"	return nil"}},
		},
		{
			Name: "promotion in the old term", Theme: every, Breaks: []string{"R2", "R4"},
			Edits: []Edit{{"ha/grant_take.go",
				"	next := Reign{Term: r.Term + 1,",
				"	next := Reign{Term: max(r.Term, 1),"}},
		},
		{
			Name: "positions compared as text", First: 65, Theme: sync, Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go",
				"cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn, o.lsn))",
				"cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn.String(), o.lsn.String()))"}},
		},
		{
			Name: "timeline left out of the comparison", First: 23, Theme: tail, Breaks: []string{"durability", "verdict", "recovery"},
			Edits: []Edit{{"ha/election.go",
				"cmp.Or(cmp.Compare(p.timeline, o.timeline), cmp.Compare(p.lsn, o.lsn))",
				"cmp.Compare(p.lsn, o.lsn)"}},
		},
		{
			Name: "members behind the furthest one may lead", First: 403, Theme: sync, Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go",
				"	case confirming(e.c.Rules) && m.position().compare(top) < 0:",
				"	case false:"}},
		},
		{
			Name: "one member too few seen", First: 18, Theme: sync, Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/quorum.go",
				"n < len(r.Members)-r.K+1",
				"n < len(r.Members)-r.K"}},
		},
		{
			Name: "position fixed before the former primary was stopped", Theme: hand, Breaks: []string{"Q1", "Q3", "Q5", "durability", "switchover"},
			Edits: []Edit{{"ha/frame_status.go",
				"observedSinceVacancy := d.fresh() && d.in.View.ObsBegan >= d.m.FreeSince",
				"observedSinceVacancy := true"}},
		},
		{
			Name: "former synchronous set forgotten too early", Play: "Q4-promise-does-not-outlive-degraded-mode", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/grant_sync.go",
				"	if covered(o.Sync, o.Receivers, d.m.SyncLSN) {",
				"	if true {"}},
		},
		{
			Name: "new primary forgets the rules of the former one", Play: "Q7-new-primary-keeps-the-rule-of-the-former-one", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/grant_promote.go",
				"		d.commitRules(wide)\n		return\n	}\n	if !d.confirmed() {",
				"		d.commitRules(wide[len(wide)-1:])\n		return\n	}\n	if !d.confirmed() {"}},
		},
		{
			Name: "limit on the lag ignored", First: 161, Theme: hand, Breaks: []string{"asynchronous loss"},
			Edits: []Edit{{"ha/election.go",
				"asynchronous(e.c.Rules) && (behind > e.set.MaxLag || ",
				"asynchronous(e.c.Rules) && ("}},
		},
		{
			Name: "tag ignored that forbids a promotion", First: 38, Theme: every, Breaks: []string{"tags"},
			Edits: []Edit{{"ha/election_fitness.go", // only in elections; otherwise the synchronous set is wrong first
				"	case need.tags && s.Tags.NeverPromote && !f.force && !f.last:",
				"	case need.tags && s.Tags.NeverPromote && !f.force && !f.last && s.Final == 0:"}},
		},
		{
			Name: "deleted grant taken as proof that the former primary is stopped", First: 132, Theme: grant, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/election.go",
				"	if old == nil || !old.Alive() || old.Status.Final == r.Term+1 {",
				"	if true {"}},
		},
		{
			Name: "former primary starts as primary again", Theme: every, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/grant_duty.go",
				"		d.order(Action{Kind: ActStart, Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})",
				"		d.order(Action{Kind: ActStart, Mode: StartPrimary, Upstream: up, Limit: d.set.PromoteLimit})"}},
		},
		{
			Name: "end of the session ignored", Theme: grant, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{{"ha/frame_learn.go",
				"	if o.Fault == FaultLeaseGone {",
				"	if false {"}},
		},
		{
			Name: "stop not escalated", First: 60, Theme: lease, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{{"ha/frame_stop.go",
				"\td.m.StopMode = min(d.m.StopMode+1, StopKill)\n",
				""}, {"ha/grant_stop.go",
				"		m.StopMode = min(m.StopMode+1, StopKill) // the previous stop never returned\n",
				""}},
		},
		{
			Name: "failed stop believed", Theme: lease, Breaks: []string{"R1", "W2"},
			Edits: []Edit{{"ha/frame_stop.go",
				"\tif o.Result == ResultDone {\n\t\td.m.noteStopped()\n",
				"\tif true {\n\t\td.m.noteStopped()\n"}, {"ha/grant_stop.go",
				"\t\t\tm.forgetStop() // it was restarted externally\n",
				""}},
		},
		{
			Name: "position of a torn log believed", First: 711, Theme: sync, Mode: "lease", Breaks: []string{"recovery", "durability", "verdict", "asynchronous loss"},
			Edits: []Edit{{"ha/reached.go",
				"(o.responds() && !o.Recovering) || (!o.Running && o.Clean)",
				"(o.responds() && !o.Recovering) || !o.Running"}, {"ha/grant_promote.go",
				"\tif d.mustStartForElection() && d.engineReady() {",
				"	if o.Data == DataNone {"}},
		},
		{
			Name: "pause ignored", Theme: grant, Breaks: []string{"pause"},
			Edits: []Edit{{"ha/record.go",
				"func (c *Cluster) Paused() bool { return c.PauseRev != 0 }",
				"func (c *Cluster) Paused() bool { return false }"}},
		},
		{
			Name: "grant of a former manager taken for one's own", Theme: lease, Breaks: []string{"R1", "R3", "R4", "recovery"},
			Edits: []Edit{{"ha/decide.go",
				" && d.c.Grant.Holder == d.in.Self.Name && d.c.Grant.Instance == d.in.Self.Instance\n",
				" && d.c.Grant.Holder == d.in.Self.Name\n"}},
		},
		{
			Name: "restart in place without asking for the grant", Theme: grant, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/grant_duty.go",
				"	if !d.confirmed() {\n		d.confirm()\n		return\n	}\n	d.order(Action{Kind: ActStart",
				"	d.order(Action{Kind: ActStart"}},
		},
		{
			Name: "lost grant ignored by a primary", First: 37, Theme: grant, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/grant.go",
				"		return TriggerDeadline\n	case !d.holding():\n		return TriggerGrantLost\n	case d.otherDatabase():\n		return TriggerForeign\n	case d.in.View.Closing:\n		return TriggerClosing\n	case d.serverLost():",
				"		return TriggerDeadline\n	case d.otherDatabase():\n		return TriggerForeign\n	case d.in.View.Closing:\n		return TriggerClosing\n	case d.serverLost():"}},
		},
		{
			Name: "deadline ignored", Theme: lease, Breaks: []string{"Q2", "R1"},
			Edits: []Edit{{"ha/grant.go",
				"(d.reached(d.m.Deadline()) || (d.m.Lease == 0 && !d.m.Pledge.Unleased))",
				"d.m.Lease == 0"}},
		},
		{
			// Without a watchdog, two servers are allowed to be writable briefly. With this bug,
			// the old server stays writable alongside the new primary, so the cluster never
			// recovers.
			Name: "server that runs writable left alone by a new manager", First: 162, Theme: lease, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{{"ha/grant_start.go",
				"\tcase d.mayWrite() && d.mayNotWrite(), d.unobservedTooLong():\n",
				"	case false:\n"}},
		},
		{
			Name: "synchronous sets not put on record", Theme: sync, Breaks: []string{"Q7", "durability"},
			Edits: []Edit{{"ha/grant_promote.go",
				"sync, loose); wide != nil {",
				"sync, loose); wide != nil && k > 9 {"}, {"ha/grant_sync.go",
				"	case wide != nil:",
				"	case wide != nil && k > 9:"}, {"ha/grant_sync.go",
				"	if covered(o.Sync, o.Receivers, d.m.SyncLSN) {",
				"	if false && covered(o.Sync, o.Receivers, d.m.SyncLSN) {"}},
		},
		{
			Name: "outvoted primary takes writes until its lease ends", Theme: tail, Mode: "quorum", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes.go", "until = m.OwnAt.Add(m.WritesFor)", "until = m.Deadline()"}},
		},
		{
			Name: "new primary takes writes while the outvoted one may", Theme: tail, Mode: "quorum", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/writes.go", "return drifted(max(old.Status.WritesFor, short))", "return 0"}},
		},
		{
			Name: "promise without having turned away", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/frame_store.go",
				"\treturn d.m.Detached && o.Running && o.Role == RoleStandby && hasNoUpstream",
				`	return o.Running`}},
		},
		{
			Name: "log taken from the old holder in spite of a promise", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/grant_quorum.go",
				"d.c.Revision >= d.m.PublishedRev && d.m.Promised <= d.c.Reign.Term",
				"d.c.Revision >= d.m.PublishedRev"}},
		},
		{
			Name: "log taken from a holder that only old records know", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/grant_quorum.go",
				"d.m.PublishedRev != 0 && d.c.Revision >= d.m.PublishedRev && d.m.Promised",
				"d.m.PublishedRev != 0 && d.m.Promised"}},
		},
		{
			Name: "data rejoined to the old holder in spite of a promise", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/grant_duty.go", " || !d.mayAttach() {", " {"}},
		},
		{
			Name: "quorum of promises one too small", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/quorum.go", "n < len(r.Members)-r.K+1", "n < len(r.Members)-r.K"}},
		},
		{
			Name: "promise counted that may have been taken back", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/grant_take.go", "if against && m.Status.Final != d.c.Reign.Term+1 && m.Name != d.c.Reign.Holder {", "if against {"}},
		},
		{
			Name: "election by synchronous sets that may have changed", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/grant_take.go", "{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev})", "{Key: k.pause(), Modified: d.c.PauseRev})"}},
		},
		{
			Name: "status that may arrive after a later one", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/frame_store.go", "d.sessionCond(), {Key: k.member(d.in.Self.Name), Modified: last}}", "d.sessionCond()}"},
				{"ha/frame_store.go", "			last = me.StatusRev\n", "			_ = last\n"}},
		},
		{
			Name: "quorum reign over a server with an unknown set", First: 147, Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q6", "durability"},
			Edits: []Edit{{"ha/grant_quorum.go",
				"(d.in.View.Obs.Role != RolePrimary || (r.Quorum && r.Holder == d.in.Self.Name))", "r != nil"}},
		},
		{
			Name: "lease ignored before quorum is on record", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q2"},
			Edits: []Edit{{"ha/grant_take.go", "	d.m.AskedQuo = rely\n", "	d.m.AskedQuo = rely\n	d.m.Quorum = rely\n"}},
		},
		{
			Name: "lease ignored in lease mode", Theme: lease, Mode: "lease", Breaks: []string{"R1", "Q2"},
			Edits: []Edit{{"ha/grant_quorum.go", "	return d.m.Quorum && (d.m.State == StatePrimary", "	return (d.m.State == StatePrimary"}},
		},
		{
			Name: "asynchronous replication while the record says quorum", First: 350, Theme: every, Mode: "quorum", Breaks: []string{"Q1", "Q6", "durability"},
			Edits: []Edit{{"ha/grant_sync.go", "|| (k == 0 && d.c.Reign.Quorum) {", "{"}},
		},
		{
			Name: "position published before the own log is read", Play: "restarted-standby-reads-its-WAL-before-it-votes", Breaks: []string{"durability", "asynchronous loss", "verdict"},
			Edits: []Edit{{"ha/reached.go", "(o.responds() && !o.Recovering) ||", "o.responds() ||"}},
		},
		{
			Name: "free grant taken for the end of a quorum reign", Theme: cut, Mode: "quorum", Breaks: []string{"N3", "Q1", "Q3", "Q5", "durability", "busy"},
			Edits: []Edit{{"ha/grant_quorum.go",
				"		return canOutvote(d.c) && (d.suspect() || d.cascades())\n",
				"		return canOutvote(d.c) && (d.suspect() || d.cascades()) || d.c.GrantRev == 0 && oldPrimaryStopped(d.c)\n"}},
		},
		{
			Name: "promise on an old look at the server", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/frame_status.go", "observedSinceVacancy := d.fresh() && d.in.View.ObsBegan >= d.m.FreeSince", "observedSinceVacancy := true"}},
		},
		{
			Name: "synchronous set not on record before the promotion", Theme: sync, Mode: "quorum", Breaks: []string{"Q7"},
			Edits: []Edit{{"ha/grant_promote.go", "sync, loose); wide != nil {", "sync, loose); wide != nil && k > 9 {"}},
		},
		{
			Name: "one automatic failover too many", Theme: ops, Breaks: []string{"flapping"},
			Edits: []Edit{{"ha/frame_operator.go",
				"n < d.set.FailoverLimit ||",
				"n <= d.set.FailoverLimit ||"}},
		},
		{
			Name: "failovers not put on record", Theme: ops, Breaks: []string{"flapping"},
			Edits: []Edit{{"ha/frame_operator.go",
				"	if failure == FailureNone {\n		return\n	}\n	log := remember(",
				"	if d.c.FailoversRev != 0 || failure == FailureNone {\n		return\n	}\n	log := remember("}},
		},
		{
			Name: "member in downtime elected", Theme: ops, Breaks: []string{"downtime"},
			Edits: []Edit{{"ha/election_fitness.go",
				"	case m.Down() && !f.force:\n		return ReasonDowntime\n",
				""}},
		},
		{
			Name: "failover without the approval it needs", Theme: ops, Breaks: []string{"approval"},
			Edits: []Edit{{"ha/frame_operator.go",
				"	return !d.set.Approve && (",
				"	return !(d.set.Approve && d.c.ApprovalRev != 0) && ("}},
		},
		{
			Name: "pause ended early", Theme: ops, Breaks: []string{"expiry"},
			Edits: []Edit{{"ha/frame_operator.go",
				"d.passed(p.Until, d.expireTurn())",
				"d.passed(p.Until, -d.set.TTL)"}},
		},
		{
			Name: "downtime ended early", Theme: ops, Breaks: []string{"expiry"},
			Edits: []Edit{{"ha/frame_operator.go",
				"d.passed(m.Downtime.Until, d.expireTurn())",
				"d.passed(m.Downtime.Until, -d.set.TTL)"}},
		},
		{
			Name: "switchover before its time", Theme: ops, Breaks: []string{"schedule"},
			Edits: []Edit{{"ha/frame_operator.go",
				"	if !d.passed(q.NotBefore, 0) {",
				"	if !d.passed(q.NotBefore, -d.set.StoreLimit) {"}},
		},
	}
}
