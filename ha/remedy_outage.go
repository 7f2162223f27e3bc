// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file has the remedies for a cluster that acknowledges no writes.

// adviceDegrade is the value of Durability.Degrade that a remedy suggests.
const adviceDegrade = 5 * time.Second

// revive offers to bring back a member that does not report.
func (v *adviser) revive(name MemberID) {
	v.offer(
		step(RemedyStart, name, "Power on the host of %s if it is off, and start its manager, or restart it if it hangs.", name),
		step(RemedyConnect, name, "Check that %s reaches the store and the other members.", name),
	)
}

func (m *MemberReport) unseen() bool { return !m.Alive || !m.SilentSince.IsZero() }

// reviveAll offers to bring back each member that does not report. The last primary has the newest data, so it comes first.
func (v *adviser) reviveAll() {
	if m := v.s.member(v.s.Reign.Holder); m != nil && (m.unseen() || m.Stale) {
		v.revive(m.Name)
	}
	for i := range v.s.Members {
		if m := &v.s.Members[i]; m.unseen() {
			v.revive(m.Name)
		}
	}
}

// inspect offers to repair what keeps a member's server from working.
func (v *adviser) inspect(name MemberID) {
	v.offer(step(RemedyRepair, name, "On %s, fix the cause that its alarms, its manager's log or its server's log name, and check its disk.", name))
}

func (v *adviser) endDowntimes() {
	for _, name := range v.c.namesOf((*Member).Down) {
		v.offerOn(v.electionTerms(), v.request(Order{Kind: OrderEndDowntime, Member: name}))
	}
}

// resume offers to end a pause, unless the command that began it also ends it.
func (v *adviser) resume() {
	p, t := cmp.Or(v.s.Pause, &Pause{Automatic: true}), v.electionTerms()
	if p.Upgrade || p.Restore || p.Stopped {
		return
	}
	if !p.Automatic && !p.Starting {
		t.requires = fmt.Sprintf("the pause by %s, during which no server is started or promoted, can end", display.OneLine(p.By, 60))
	}
	v.offerOn(t, v.request(Order{Kind: OrderResume}))
}

// electionTerms says what a request can lose that only allows a waiting election to proceed.
func (v *adviser) electionTerms() terms {
	serves := v.s.Writable && !v.s.primaryStale()
	if serves || !v.c.elects() || v.c.Reign.Term == 0 {
		return terms{}
	}
	if v.c.Reign.Exact || (len(v.c.Rules) > 0 && !asynchronous(v.c.Rules)) {
		return terms{}
	}
	return terms{loses: fmt.Sprintf("the writes that only %s has, if another member is promoted", v.c.Reign.Holder)}
}

func (v *adviser) clusterStopped() {
	switch {
	case v.s.Pause.Restore:
		v.offer(step(RemedyWait, "", "Wait for the restore, which starts the cluster."))
		v.offerOn(terms{requires: "the restore makes no progress"}, runOn("", "restore", "--status"))
	case v.s.Missing == nil:
		v.offerOn(terms{requires: "the maintenance is over"}, v.request(Order{Kind: OrderStart}))
	}
}

func (v *adviser) awaitUpgrade() {
	v.offer(step(RemedyWait, "", "Wait for the major upgrade."))
	v.offerOn(terms{requires: "the upgrade makes no progress"}, runOn("", "upgrade", "--status"))
}

func (v *adviser) writesBlocked() {
	m := v.s.member(v.alarm.Member)
	switch {
	case v.s.Pause != nil && v.s.Pause.Upgrade:
		v.awaitUpgrade()
	case v.alarm.Severity < SeverityCritical:
		v.offer(step(RemedyWait, "", "Wait. The interruption should end within seconds."))
	case m == nil || m.Stale || !m.Alive:
		v.noPrimary()
	case v.alarm.ProblemCode == cause.AwaitsStandbys:
		v.tooFewStandbys(m.Name)
	default:
		v.failingPrimary(m.Name)
	}
}

// failingPrimary advises on a primary that reports, and whose own server does not commit.
func (v *adviser) failingPrimary(name MemberID) {
	if v.alarm.ProblemCode != "" {
		v.memberProblem()
	}
	v.inspect(name)
	if !v.s.Writable {
		v.offer(step(RemedyConnect, name, "Check that %s reaches the store and the other members.", name))
	}
	v.wakeManager()
	if v.s.Writable {
		v.offer(v.switchover())
	}
	v.offerOn(v.failover(Order{Kind: OrderFailover}))
}

// switchover returns the step for a switchover that can begin at once.
func (v *adviser) switchover() RemedyStep {
	p := v.plan(Order{Kind: OrderSwitchover})
	if !slices.ContainsFunc(p.Verdicts, func(x Verdict) bool { return x.Reason == ReasonChosen }) {
		return RemedyStep{}
	}
	return v.request(p.Order)
}

// tooFewStandbys advises on a primary whose commits wait for confirmations.
func (v *adviser) tooFewStandbys(primary MemberID) {
	possible := v.restoreStandbys(primary)
	if v.c.has(func(m *Member) bool { return m.Alive() && m.Status.holdsRejoin() }) {
		return // this primary may lack data, so it must not continue alone
	}
	d := v.c.Settings.Durability
	t := terms{loses: fmt.Sprintf("later commits, if %s fails before a standby has them", primary)}
	switch {
	case possible < d.K:
		v.lowerK(possible)
	case d.Degrade == 0:
		t.requires = "no standby can return soon"
		v.offerOn(t, v.configure(func(s *Settings) { s.Durability.Degrade = adviceDegrade }, "durability.degrade="+adviceDegrade.String()))
	}
}

// degraded advises on a primary that commits with too few confirmations.
func (v *adviser) degraded() {
	if possible := v.restoreStandbys(v.s.Primary); possible < v.c.Settings.Durability.K {
		v.lowerK(possible)
		return
	}
	if v.c.has(func(m *Member) bool { return m.Alive() && m.Status.receivesWAL() }) {
		v.offer(step(RemedyWait, "", "Wait until the standbys have caught up."))
	}
}

// lowerK advises on a cluster that has only k members which could confirm commits, and needs more.
func (v *adviser) lowerK(k int) {
	v.offerOn(terms{requires: "another host is available"}, step(RemedyRepair, "", "Add a member that can confirm commits."))
	t := terms{loses: fmt.Sprintf("later commits, if %s fails before a standby has them", v.s.Primary)}
	if k > 0 {
		t.loses = "later commits, if more hosts fail than the lower durability covers"
		v.offerOn(t, v.configure(func(s *Settings) { s.Durability.K = k }, fmt.Sprintf("durability.k=%d", k)))
		return
	}
	v.offerOn(t, v.configure(func(s *Settings) { s.Durability = Durability{} },
		"durability.k=0", "durability.quorum=", "durability.degrade=", "durability.spread="))
}

// restoreStandbys offers to bring each standby back into service, and returns how many could confirm commits.
func (v *adviser) restoreStandbys(primary MemberID) (possible int) {
	for i := range v.s.Members {
		m := &v.s.Members[i]
		if m.Name == primary || m.Status.Tags.Cascade || m.Status.Tags.NeverSync {
			continue
		}
		possible++
		switch {
		case m.unseen():
			v.revive(m.Name)
		case m.Downtime != nil, m.Status.holdsRejoin(), m.Status.DataCheck.NoSync: // see below, or the member's own alarm
		case m.Status.getsData() && v.c.Paused(): // its manager starts no server, so waiting does not help
		case m.Status.getsData() && m.Status.Problem == "":
			v.offer(step(RemedyWait, m.Name, "Wait until %s has its data.", m.Name))
		case !m.Status.Streaming || v.alarm.ProblemCode == cause.AwaitsStandbys:
			v.reconnect(m.Name)
		}
	}
	v.endDowntimes()
	v.wakeManager()
	return possible
}

// reconnect advises on a running member that receives or confirms no WAL.
func (v *adviser) reconnect(name MemberID) {
	v.offer(
		step(RemedyConnect, name, "Check the network between %s and the other members.", name),
		step(RemedyRepair, name, "Check the disk and the server's log on %s.", name),
	)
	if primary := v.s.Primary; primary != "" && primary != name && v.c.Settings.Arbitration.managersElect() {
		v.offer(step(RemedyRepair, primary, "Check that %s admits replication connections: its network, pg_hba.conf and replication.password.", primary))
	}
}

func (v *adviser) approvalNeeded() {
	v.reviveAll()
	v.offerOn(v.electionTerms(), v.request(Order{Kind: OrderApprove}))
}

// noPrimary advises on an election that has not finished.
func (v *adviser) noPrimary() {
	if p := v.s.Pause; p != nil && p.Upgrade {
		v.awaitUpgrade()
		return
	}
	v.reviveAll()
	for i := range v.s.Members {
		m := &v.s.Members[i]
		awaitsChoice := v.c.contested() && !v.c.Reign.Chosen && m.Status.Running // a restore from a snapshot looks like a disk that loses WAL
		if !m.unseen() && m.needsRepair() && !awaitsChoice {
			v.inspect(m.Name)
		}
	}
	v.endDowntimes()
	v.wakeManager()
	v.unblockFencing()
	stuck := v.s.stuckVoter().problemCode() != "" || v.c.unproven()
	if !stuck && (v.s.Pause == nil || v.s.Pause.Starting) {
		v.offer(step(RemedyWait, "", "Wait for the election."))
	}
	if stuck || v.c.Paused() || v.lacksVoters() {
		v.promoteByHand()
	}
}

// lacksVoters reports whether the last primary is out of sight, and too few standbys may remain to begin an election.
func (v *adviser) lacksVoters() bool {
	last := v.s.member(v.c.Reign.Holder)
	if last == nil || !last.unseen() {
		return false
	}
	return v.s.unlessCutOff() != "" || !v.c.has(func(m *Member) bool { return m.Alive() && m.Status.Running })
}

// needsRepair reports whether the member's own server or host keeps it from being promoted.
func (m *MemberReport) needsRepair() bool {
	st := &m.Status
	return !st.Running || st.Role == RoleUnknown || st.Unfit != "" || st.Health.Weak
}

// unblockFencing advises on a promotion that waits for the fencing of the last primary.
func (v *adviser) unblockFencing() {
	last := v.s.member(cmp.Or(v.c.Reign.lastPrimary(), v.c.Reign.Holder))
	fencingFails := v.c.has(func(m *Member) bool {
		return m.Alive() && oneOf(m.Status.problemCode(), cause.FencingUnavailable, cause.FencingFailed)
	})
	if last == nil || !fencingFails || v.s.Settings.Fencing <= FenceLease {
		return
	}
	v.offer(step(RemedyRepair, "", "Repair the fence device or the watchdog of %s.", last.Name))
	v.offerOn(terms{
		requires: fmt.Sprintf("the host of %s is off, and stays off until another member is the primary", last.Name),
		loses:    fmt.Sprintf("the writes of %s if its server still runs", last.Name),
	}, v.configure(func(s *Settings) { s.Fencing = FenceLease }, "fencing="+FenceLease.String()))
}

// promoteByHand offers a failover, and forced ones only if that would be refused.
func (v *adviser) promoteByHand() {
	if t, request := v.failover(Order{Kind: OrderFailover}); request.Action != "" {
		v.offerOn(t, request)
		return
	}
	running := slices.DeleteFunc(slices.Clone(v.c.Members), func(m Member) bool { return !m.Alive() })
	slices.SortStableFunc(running, func(a, b Member) int { return b.position().compare(a.position()) })
	wasChosen := func(m Member) bool { return v.c.Reign.Chosen && m.Name == v.c.Reign.Holder }
	if slices.ContainsFunc(running, wasChosen) { // the records may no longer show its side
		v.offerOn(v.failover(Order{Kind: OrderFailover, To: v.c.Reign.Holder, Force: true}))
		running = slices.DeleteFunc(running, wasChosen)
	}
	var sides []bool // with two histories, the operator chooses between the best member of each
	for i := range running {
		side := v.c.contested() && v.c.onForkedSide(&running[i])
		t, request := v.failover(Order{Kind: OrderFailover, To: running[i].Name, Force: true})
		if request.Action != "" && !slices.Contains(sides, side) {
			v.offerOn(t, request)
			sides = append(sides, side)
		}
	}
}

// failover returns the terms and the step of a failover. The step is the zero value if the request cannot succeed.
func (v *adviser) failover(o Order) (t terms, request RemedyStep) {
	request = v.request(o)
	if request.Action == "" || !v.c.elects() {
		return t, request // shared storage has one copy of the data, and a standby cluster acknowledges nothing
	}
	target := v.plan(o).Target
	e := v.c.previewElection(previewOptions{request: Request{Kind: RequestFailover, To: o.To, Force: o.Force}, wall: v.c.lastFailoverWall()})
	if e.Chosen == "" && !o.Force {
		return t, RemedyStep{} // it would wait for the same members as the election
	}
	if o.Force || e.Loss.Kind != LossSafe {
		t.loses = fmt.Sprintf("the acknowledged writes that %s lacks", cmp.Or(target, "the new primary"))
	}
	if o.Force {
		t.requires = v.forceRequires(target)
	}
	return t, request
}

// forceRequires says what an operator must know before a forced failover.
func (v *adviser) forceRequires(target MemberID) string {
	var unseen []MemberID
	for i := range v.s.Members {
		if m := &v.s.Members[i]; m.unseen() {
			unseen = append(unseen, m.Name)
		}
	}
	switch {
	case v.c.contested():
		return fmt.Sprintf("you have compared the members' rows, and want to keep those of %s", target)
	case len(unseen) > 0:
		return fmt.Sprintf("%s cannot return soon, and no server runs there", display.Names(unseen))
	}
	return "no other remedy helps"
}

// storeRecovery advises on a store that was refilled, and cannot show yet which member has the newest data.
func (v *adviser) storeRecovery() {
	if v.c.recoveryAlarm() == "" { // the records are complete, so the alarm is about a member's own data
		v.promotedData()
	}
	v.reviveAll()
	for _, name := range v.c.awaited() {
		if m := v.c.Member(name); v.c.reported(m) {
			v.inspect(name)
			continue
		}
		v.revive(name)
		if v.c.Settings.Arbitration.databaseElects() {
			v.offerOn(terms{
				requires: fmt.Sprintf("%s will not return, and its server is stopped", name),
				loses:    fmt.Sprintf("the writes that only %s has", name),
			}, v.request(Order{Kind: OrderRemove, Member: name}))
		}
	}
	for _, name := range v.c.withoutData() {
		v.offer(step(RemedyRepair, name, "Mount the data volume of %s.", name))
	}
	v.endDowntimes()
	v.wakeManager()
	if v.c.Settings.Arbitration.managersElect() {
		v.promoteByHand()
	}
}

func (v *adviser) dataMissing() {
	v.reviveAll()
	for i := range v.s.Members {
		if m := &v.s.Members[i]; m.Alive {
			v.offer(step(RemedyRepair, m.Name, "Mount the data volume of %s.", m.Name))
		}
	}
	if v.c.has(func(m *Member) bool { return m.Alive() && m.Status.Data == DataPresent }) {
		v.offerOn(terms{requires: "a major upgrade is in progress"}, runOn("", "upgrade", "--status"))
	}
	if len(v.s.Missing.Unseen) == 0 {
		v.startOver(terms{requires: "no host has the data, or you are restoring a backup", loses: "the commits that no backup has"})
	}
}

// startOver offers to delete the cluster's records, so that it can begin with another database.
func (v *adviser) startOver(t terms) {
	steps := []RemedyStep{step(RemedyRepair, "", "Stop all managers.")}
	if !v.c.has(func(m *Member) bool { return m.Status.EmbeddedStore }) {
		v.offerOn(t, append(steps, runOn("", "forget", v.s.Cluster))...)
		return
	}
	for i := range v.c.Members {
		steps = append(steps, runOn(v.c.Members[i].Name, "set-aside"))
	}
	v.offerOn(t, steps...)
}
