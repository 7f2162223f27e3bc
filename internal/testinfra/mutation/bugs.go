// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import (
	"slices"

	"github.com/gausskit/gausskit/ha/hatest"
)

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
	return slices.Concat(
		roleBugs(), promotionBugs(), standbyBugs(), writesBugs(), restartBugs(), dataBugs(), safeguardBugs(), refusalBugs(), holeBugs(),
		cascadeBugs(), pledgeBugs(), pairBugs(), recoveryBugs(), gateBugs(), electedGateBugs(),
		shadowBugs(), dcfBugs(), storageBugs(), reformBugs(), storageFollowBugs(), sourceBugs(), partnerBugs())
}

func roleBugs() []Mutation {
	return []Mutation{
		{
			Name: "lease margin removed", Theme: lease, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/decide_session.go",
				"r.ends().Add(-r.margin) }",
				"r.ends() }"}},
		},
		{
			Name: "lease deadline counted from the response", Theme: lease, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/decide_session.go",
				"ss.renewedAt = max(ss.renewedAt, o.Began)",
				"ss.renewedAt = max(ss.renewedAt, o.Ended)"}},
		},
		{
			Name: "grant not read again before the promotion", Theme: grant, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return lk.reread && lk.now.Sub(lk.rereadAt) <= lk.set.StoreLimit",
				"return true"}},
		},
		{
			Name: "grant released before the server is stopped", Theme: hand, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/mode_grant_stop.go",
				"		return\n	}\n	if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 && d.server.fresh() {\n",
				"	}\n	if d.lock.mayBeHeld() && d.store.ready() && d.session.revision != 0 {\n"}},
		},
		{
			Name: "grant taken without checking that it is free", Theme: every, Breaks: []string{"R1", "R2", "R4"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"	k := lk.keys()\n	return []dcs.Cond{{Key: k.grant(), Modified: lk.c.GrantRev}, {Key: k.reign(), Modified: lk.c.ReignRev}}\n",
				"	return nil\n"}},
		},
		{
			Name: "promotion in the old term", Theme: every, Breaks: []string{"R2", "R4"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"next := Reign{Term: r.Term + 1, Holder: s.Name, Instance: s.Instance, Former: r.Holder, Cause: cause, Wall: lk.in.View.Wall}",
				"next := Reign{Term: max(r.Term, 1), Holder: s.Name, Instance: s.Instance, Former: r.Holder, Cause: cause, Wall: lk.in.View.Wall}"}},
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
			Name: "member with less WAL than another is elected", First: 661, Theme: sync, Breaks: []string{"durability"},
			Edits: []Edit{{"ha/election.go",
				"	case confirming(e.c.Rules) && m.position().compare(top) < 0:",
				"	case false:"}},
		},
		{
			Name: "election waits for one member too few", First: 18, Theme: sync, Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go",
				"n < len(r.Members)-r.K+1",
				"n < len(r.Members)-r.K"}},
		},
		{
			Name: "final position reported before the former primary was stopped", Theme: hand, Breaks: []string{"Q1", "Q3", "Q5", "durability", "switchover"},
			Edits: []Edit{{"ha/mode_grant_status.go",
				"observedSinceVacancy := d.server.fresh() && d.in.View.ObsBegan >= d.candidacy.openSince",
				"observedSinceVacancy := true"}},
		},
		{
			Name: "former synchronous set forgotten too early", First: 17, Theme: int(hatest.ThemeCascade), Mode: "quorum", Breaks: []string{"durability", "verdict"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go",
				"if covered(o.Sync, o.Receivers, sk.changeLSN) {",
				"if true {"}},
		},
		{
			Name: "new primary forgets the rules of the former one", Play: "Q7-new-primary-keeps-the-rule-of-the-former-one", Breaks: []string{"durability"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"pr.syncSet.commitRules(wide)",
				"pr.syncSet.commitRules(wide[len(wide)-1:])"}},
		},
		{
			Name: "lag limit ignored", First: 474, Theme: hand, Breaks: []string{"asynchronous loss"},
			Edits: []Edit{{"ha/election.go",
				"asynchronous(e.c.Rules) && (behind > e.set.MaxLag || ",
				"asynchronous(e.c.Rules) && ("}},
		},
		{
			Name: "never-promote tag ignored", First: 38, Theme: every, Breaks: []string{"tags"},
			Edits: []Edit{{"ha/election_fitness.go",
				"case need.tags && s.Tags.NeverPromote && !f.force && !f.last:",
				"case need.tags && s.Tags.NeverPromote && !f.force && !f.last && s.Final == 0:"}},
		},
		{
			Name: "deleted grant taken as proof that the former primary is stopped", First: 132, Theme: grant, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/election.go",
				"	if old == nil || !old.Alive() || old.Status.Final == r.Term+1 {",
				"	if true {"}},
		},
		{
			Name: "former primary starts as primary again", Theme: every, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"d.engine.start(Action{Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})",
				"d.engine.start(Action{Mode: StartPrimary, Upstream: up, Limit: d.set.PromoteLimit})"}},
		},
		{
			Name: "end of the session ignored", Theme: grant, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{{"ha/decide_learn.go",
				"if o.Fault == FaultLeaseGone {",
				"if false {"}},
		},
		{
			Name: "stop not escalated", First: 60, Theme: lease, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{
				{"ha/decide_stopper.go",
					"	sp.mode = min(sp.mode+1, StopKill)\n",
					""},
				{"ha/decide_stopper.go",
					"		sp.mode = min(sp.mode+1, StopKill) // the previous stop never returned\n",
					""},
			},
		},
		{
			Name: "failed stop treated as successful", Theme: lease, Breaks: []string{"R1", "W2"},
			Edits: []Edit{
				{"ha/decide_stopper.go",
					"if o.Result == ResultDone {",
					"if true {"},
				{"ha/mode_grant_stop.go",
					"			d.stopper.forgetStop() // it was restarted externally\n",
					""},
			},
		},
		{
			Name: "position of an incomplete WAL record trusted", First: 711, Theme: sync, Mode: "lease", Breaks: []string{"recovery", "durability", "verdict", "asynchronous loss"},
			Edits: []Edit{
				{"ha/mode_grant_elect.go",
					"if d.mustStartForElection() && d.engine.ready() {",
					"if o.Data == DataNone {"},
				{"ha/data_reached.go",
					"return (o.responds() && !o.Recovering) || (!o.Running && o.Clean)",
					"return (o.responds() && !o.Recovering) || !o.Running"},
			},
		},
		{
			Name: "pause ignored", Theme: grant, Breaks: []string{"pause"},
			Edits: []Edit{{"ha/record.go",
				"func (c *Cluster) Paused() bool { return c.PauseRev != 0 }",
				"func (c *Cluster) Paused() bool { return false }"}},
		},
		{
			Name: "grant of a previous manager process treated as this one's", Theme: lease, Breaks: []string{"R1", "R3", "R4", "recovery"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return lk.c.GrantRev > lk.releasedRev && lk.c.Grant.Holder == lk.in.Self.Name && lk.c.Grant.Instance == lk.in.Self.Instance",
				"return lk.c.GrantRev > lk.releasedRev && lk.c.Grant.Holder == lk.in.Self.Name"}},
		},
		{
			Name: "restart in place without confirming the grant", Theme: grant, Breaks: []string{"R1", "R3", "R4"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"	if !d.lock.confirmed() {\n		d.lock.confirm()\n		return\n	}\n",
				""}},
		},
		{
			Name: "lost grant ignored by a primary", First: 37, Theme: grant, Breaks: []string{"R1"},
			Edits: []Edit{{"ha/mode_grant.go",
				"func (d grantArbiter) inPrimary() Trigger {\n	switch {\n	case d.lock.overdue():\n		return TriggerDeadline\n	case !d.lock.held():\n		return TriggerGrantLost\n	case d.server.otherDatabase():\n		return TriggerForeign\n	case d.in.View.Closing:\n",
				"func (d grantArbiter) inPrimary() Trigger {\n	switch {\n	case d.lock.overdue():\n		return TriggerDeadline\n	case d.server.otherDatabase():\n		return TriggerForeign\n	case d.in.View.Closing:\n"}},
		},
		{
			Name: "deadline ignored", Theme: lease, Breaks: []string{"Q2", "R1"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return !lk.reliesOnStandbys() && (lk.reached(lk.session.deadline()) || (lk.session.lease == 0 && !lk.pledges.Unleased))",
				"return !lk.reliesOnStandbys() && lk.session.lease == 0"}},
		},
		{
			// Without a watchdog, two servers are allowed to be writable briefly. With this bug,
			// the old server stays writable alongside the new primary, so the cluster never
			// recovers.
			Name: "new manager leaves a writable server running", First: 162, Theme: lease, Breaks: []string{"R1", "recovery"},
			Edits: []Edit{{"ha/mode_grant_start.go",
				"case d.server.mayWrite() && d.mayNotWrite(), d.startup.unobservedTooLong():",
				"case false:"}},
		},
		{
			Name: "synchronous sets not recorded", Theme: sync, Breaks: []string{"Q7", "durability"},
			Edits: []Edit{
				{"ha/mode_grant_promotion.go",
					"if wide := widened(pr.c.Rules, pr.in.Self.Name, sync, loose); wide != nil {",
					"if wide := widened(pr.c.Rules, pr.in.Self.Name, sync, loose); wide != nil && sync.K > 9 {"},
				{"ha/mode_grant_sync_keeper.go",
					"case wide != nil:",
					"case wide != nil && k > 9:"},
				{"ha/mode_grant_sync_keeper.go",
					"if covered(o.Sync, o.Receivers, sk.changeLSN) {",
					"if false && covered(o.Sync, o.Receivers, sk.changeLSN) {"},
			},
		},
		{
			Name: "outvoted primary takes writes until its lease expires", Theme: tail, Mode: "quorum", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/decide_writes.go", "until = m.OwnAt.Add(m.WritesFor)", "until = m.Deadline()"}},
		},
		{
			Name: "new primary takes writes while the outvoted one may", Theme: tail, Mode: "quorum", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/decide_writes.go", "return drifted(max(old.Status.WritesFor, short))", "return 0"}},
		},
		{
			Name: "promise given without detaching", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/decide_engine_control.go",
				"return ec.detached && o.Running && o.Role == RoleStandby && hasNoUpstream",
				"return o.Running"}},
		},
		{
			Name: "WAL received from the old holder despite a promise", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"return d.publisher.revision != 0 && d.c.Revision >= d.publisher.revision && d.publisher.promisedTerm <= d.c.Reign.Term && d.recovery.keepsUpstream()",
				"return d.publisher.revision != 0 && d.c.Revision >= d.publisher.revision && d.recovery.keepsUpstream()"}},
		},
		{
			Name: "WAL received from a holder that only stale records name", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"return d.publisher.revision != 0 && d.c.Revision >= d.publisher.revision && d.publisher.promisedTerm <= d.c.Reign.Term && d.recovery.keepsUpstream()",
				"return d.publisher.revision != 0 && d.publisher.promisedTerm <= d.c.Reign.Term && d.recovery.keepsUpstream()"}},
		},
		{
			Name: "rejoin to the old holder despite a promise", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q4", "durability"},
			Edits: []Edit{{"ha/mode_grant_duty.go",
				"if !allowed || !d.engine.ready() || !d.mayAttach() {",
				"if !allowed || !d.engine.ready() {"}},
		},
		{
			Name: "quorum of promises one too small", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/mode_grant_sync_rules.go", "n < len(r.Members)-r.K+1", "n < len(r.Members)-r.K"}},
		},
		{
			Name: "promise counted that may have been withdrawn", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"if against && m.Status.Final != cd.c.Reign.Term+1 && m.Name != cd.c.Reign.Holder {",
				"if against {"}},
		},
		{
			Name: "election uses synchronous sets that may have changed", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q5", "durability"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"txn := d.lock.takeTxn(*next, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev})",
				"txn := d.lock.takeTxn(*next, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev})"}},
		},
		{
			Name: "status update may overwrite a later one", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{
				{"ha/decide_publisher.go",
					"last = me.StatusRev",
					"_ = last"},
				{"ha/decide_publisher.go",
					"If:   []dcs.Cond{pb.session.unchanged(), {Key: k.member(pb.in.Self.Name), Modified: last}},",
					"If:   []dcs.Cond{pb.session.unchanged()},"},
			},
		},
		{
			Name: "quorum mode recorded for a server with an unknown synchronous set", First: 147, Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q6", "durability"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"return d.set.Durability.Quorum && (d.in.View.Obs.Role != RolePrimary || (r.Quorum && r.Holder == d.in.Self.Name))",
				"return d.set.Durability.Quorum && r != nil"}},
		},
		{
			Name: "lease ignored before quorum mode is recorded", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q2"},
			Edits: []Edit{{"ha/mode_grant_take.go",
				"	d.lock.requestQuorumMode(rely)\n",
				"	d.lock.requestQuorumMode(rely)\n	d.lock.quorumMode = rely\n"}},
		},
		{
			Name: "lease ignored in lease mode", Theme: lease, Mode: "lease", Breaks: []string{"R1", "Q2"},
			Edits: []Edit{{"ha/mode_grant_lock.go",
				"return lk.quorumMode && (lk.state == StatePrimary || lk.state == StateDemoting)",
				"return (lk.state == StatePrimary || lk.state == StateDemoting)"}},
		},
		{
			Name: "asynchronous replication while quorum mode is recorded", First: 350, Theme: every, Mode: "quorum", Breaks: []string{"Q1", "Q6", "durability"},
			Edits: []Edit{{"ha/mode_grant_sync_keeper.go",
				"if !sk.in.Self.CanSetSync || (k == 0 && sk.c.Reign.Quorum) {",
				"if !sk.in.Self.CanSetSync {"}},
		},
		{
			Name: "position published before the server has read its own WAL", Play: "restarted-standby-reads-its-WAL-before-it-votes", Breaks: []string{"durability", "asynchronous loss", "verdict"},
			Edits: []Edit{{"ha/data_reached.go", "(o.responds() && !o.Recovering) ||", "o.responds() ||"}},
		},
		{
			Name: "free grant treated as the end of a term in quorum mode", Theme: cut, Mode: "quorum", Breaks: []string{"N3", "Q1", "Q3", "Q5", "durability", "busy"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"return canOutvote(cd.c) && (cd.detector.suspects() || cd.cascades())",
				"return canOutvote(cd.c) && (cd.detector.suspects() || cd.cascades()) || cd.c.GrantRev == 0 && oldPrimaryStopped(cd.c)"}},
		},
		{
			Name: "promise based on a stale observation", Theme: cut, Mode: "quorum", Breaks: []string{"Q1", "Q3", "durability"},
			Edits: []Edit{{"ha/mode_grant_status.go",
				"observedSinceVacancy := d.server.fresh() && d.in.View.ObsBegan >= d.candidacy.openSince",
				"observedSinceVacancy := true"}},
		},
		{
			Name: "synchronous set not recorded before the promotion", Theme: sync, Mode: "quorum", Breaks: []string{"Q7"},
			Edits: []Edit{{"ha/mode_grant_promotion.go",
				"if wide := widened(pr.c.Rules, pr.in.Self.Name, sync, loose); wide != nil {",
				"if wide := widened(pr.c.Rules, pr.in.Self.Name, sync, loose); wide != nil && sync.K > 9 {"}},
		},
		{
			Name: "one automatic failover too many", Theme: ops, Breaks: []string{"flapping"},
			Edits: []Edit{{"ha/election_failover_limit.go",
				"l.reached = l.recent >= set.FailoverLimit",
				"l.reached = l.recent > set.FailoverLimit"}},
		},
		{
			Name: "failovers not recorded", Theme: ops, Breaks: []string{"flapping"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"if failure == FailureNone {",
				"if cd.c.FailoversRev != 0 || failure == FailureNone {"}},
		},
		{
			Name: "member in downtime elected", Theme: ops, Breaks: []string{"downtime"},
			Edits: []Edit{{"ha/election_fitness.go",
				"	case m.Down() && !f.force:\n		return ReasonDowntime\n",
				""}},
		},
		{
			Name: "failover without the required approval", Theme: ops, Breaks: []string{"approval"},
			Edits: []Edit{{"ha/election_candidacy.go",
				"return !cd.set.Approve && (!cd.failoverLimit().refuses(cd.election.Loss) || cd.c.Paused())",
				"return !(cd.set.Approve && cd.c.ApprovalRev != 0) && (!cd.failoverLimit().refuses(cd.election.Loss) || cd.c.Paused())"}},
		},
		{
			Name: "pause ended early", Theme: ops, Breaks: []string{"expiry"},
			Edits: []Edit{{"ha/decide.go",
				"if p := &d.c.Pause; d.c.PauseRev != 0 && p.Until != 0 && d.passed(p.Until, d.expireTurn()) {",
				"if p := &d.c.Pause; d.c.PauseRev != 0 && p.Until != 0 && d.passed(p.Until, -d.set.TTL) {"}},
		},
		{
			Name: "downtime ended early", Theme: ops, Breaks: []string{"expiry"},
			Edits: []Edit{{"ha/decide.go",
				"if m.DowntimeRev != 0 && m.Downtime.Until != 0 && d.passed(m.Downtime.Until, d.expireTurn()) {",
				"if m.DowntimeRev != 0 && m.Downtime.Until != 0 && d.passed(m.Downtime.Until, -d.set.TTL) {"}},
		},
		{
			Name: "scheduled switchover starts early", Theme: ops, Breaks: []string{"schedule"},
			Edits: []Edit{{"ha/decide_handover.go",
				"if !ho.passed(q.NotBefore, 0) {",
				"if !ho.passed(q.NotBefore, -ho.set.StoreLimit) {"}},
		},
	}
}
