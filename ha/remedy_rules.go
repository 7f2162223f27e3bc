// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// advise selects the remedies by the alarm's code. The cases continue in data, backups and sites. An
// alarm without a case needs no command, and gets the manual's advice.
func (v *adviser) advise() {
	name := v.alarm.Member
	if !v.hasSubject() {
		v.inspect(name)
		return
	}
	switch v.alarm.Code {
	case AlarmClusterStopped:
		v.clusterStopped()
	case AlarmWritesBlocked:
		v.writesBlocked()
	case AlarmNoPrimary:
		v.noPrimary()
	case AlarmApprovalNeeded:
		v.approvalNeeded()
	case AlarmDataMissing:
		v.dataMissing()
	case AlarmStoreRecovery:
		v.storeRecovery()
	case AlarmMajorityLost:
		v.majorityLost()
	case AlarmMinorityMode, AlarmGroupCopying:
		v.minorityMode()
	case AlarmDegraded:
		v.degraded()
	case AlarmNoCandidate:
		v.noCandidate()
	case AlarmAutoPaused, AlarmFailoverLimit:
		v.offer(runOn("", "history"))
		v.resume()
	case AlarmLongPause:
		v.resume()
	case AlarmLongDowntime:
		v.endDowntimes()
	case AlarmManagerDown, AlarmManagerSilent, AlarmPrimaryUnmanaged, AlarmFormerPrimary:
		v.revive(name)
		v.offerRemoval(name)
	case AlarmStoreDegraded:
		v.reviveVoters()
		v.fromManual(string(AlarmStoreDegraded))
	case "host-fenced":
		v.reviveAll()
	case "host-unreachable":
		v.lostPeer()
	case AlarmNoFailSafe:
		v.offer(step(RemedyRepair, "", "Fix the cause that the alarm names. Each manager needs an HTTP address that the others reach, and a current release. "+
			"After an invalid signature, give all members the same replication.password, and reload their managers."))
	case AlarmNoNewConnections:
		v.closedServer(name)
	case AlarmFailSafeActive:
		v.offer(step(RemedyConnect, v.s.Primary, "Check that %s reaches the store.", v.s.Primary),
			step(RemedyRepair, "", "Restore the store if it is down. Do not stop or restart any manager until then."))
	case AlarmNoCluster:
		v.offer(step(RemedyStart, "", "Check the cluster name and the store's prefix and address, or start the first manager. "+
			"gausskit list --all shows the existing clusters."))
	case AlarmMemberProblem:
		v.memberProblem()
	case AlarmServerDown:
		v.serverDown()
	case AlarmNotStreaming:
		v.reconnect(name)
		v.reviveAll() // a cascade standby needs another standby
		v.wakeManager()
	case AlarmCrashLoop:
		v.offer(step(RemedyRepair, name, "Fix the cause that the alarm or the server's log names. "+
			"A changed parameter ends the wait, and applies at the next start of %s.", name))
		v.offerNewData(name)
	case readiness.RejoinBlocked:
		v.blockedRejoin(name)
	case "durability-lowered":
		v.loweredDurability(name)
	case AlarmSlotsAtRisk:
		v.fromManual(string(AlarmSlotsAtRisk))
		v.offerAcceptance("the server cannot copy slots, and you can set the subscribers up again after a failover")
	case readiness.UntestedVersion:
		v.offer(step(RemedyRepair, "", "Upgrade gausskit."))
		v.offerAcceptance("you have tested a failover and a restore")
	case AlarmCertificateExpiring, AlarmCertificateExpired:
		v.renewCertificate()
	case AlarmUnconfirmedCommits:
		v.offer(step(RemedyRepair, name, "Undo the setting that the alarm names, and reconnect the sessions that use it. "+
			"If a replication client uses a member's name, stop that client, or give it another application_name."))
		v.offerAcceptance("the setting is intended")
	case AlarmParametersNotApplied:
		v.offer(step(RemedyRepair, name, "Fix the cause on %s, or override the value in its member file, and reload its manager.", name))
		v.offerOn(terms{requires: "you want to find the change, in order to withdraw it"}, runOn("", "history", "--server"))
	case AlarmWALRetention, AlarmSlotRetention:
		v.retainedWAL()
	case readiness.CatalogMismatch:
		v.offerOn(terms{requires: "gs_upgradectl has upgraded the catalogs"}, step(RemedyRepair, name, "Delete the file that the alarm names on %s.", name))
		v.offerOn(terms{requires: "only the programs were replaced"}, runOn("", "upgrade"))
	case readiness.UpgradeUnfinished:
		v.offer(runOn("", "upgrade", "--status"))
	default:
		v.data()
	}
}

// hasSubject reports whether the status has the part that the alarm is about. A program can raise any code as a warning.
func (v *adviser) hasSubject() bool {
	switch v.alarm.Code {
	case AlarmClusterStopped:
		return v.s.Pause != nil
	case AlarmDataMissing:
		return v.s.Missing != nil
	case AlarmSourceUnreachable, AlarmNoSource, AlarmSuperseded:
		return v.s.Source != nil
	case AlarmPartnerWritable, AlarmPartnerUnreachable:
		return v.s.Partner != nil
	case AlarmServerDown:
		return v.s.member(v.alarm.Member) != nil
	}
	return true
}

// memberProblem advises on the problem that a member reports.
func (v *adviser) memberProblem() {
	name, code := v.alarm.Member, v.alarm.ProblemCode
	if m := v.s.member(name); m != nil && m.Status.State == StateFenced && v.s.Writable {
		v.serverDown() // the problem hides that alarm
	}
	switch code {
	case cause.FencingUnavailable, cause.FencingFailed:
		v.unblockFencing()
	case cause.Watchdog:
		restart := []string{"systemctl", "restart", "gausskit-member"}
		v.offer(step(RemedyRepair, name, "Fix the cause that the alarm names, so that the guard or watchdog of %s can be armed.", name),
			RemedyStep{Action: RemedyRun, Host: name, Command: restart, Text: remedy.Run(restart, string(name))})
	case cause.LostWAL:
		v.reviveAll()
		v.offer(step(RemedyWait, name, "Wait until %s has followed a primary. Then find out whether a snapshot was restored, or its disk loses writes.", name))
	case cause.NeedsApproval:
		v.approvalNeeded()
	case cause.OldPrimaryWrites:
		v.offer(step(RemedyRepair, v.c.Reign.Holder, "Stop the server of %s, or its host.", v.c.Reign.Holder))
	case cause.Election, cause.TooFewPositions, cause.OutdatedStore, cause.NoCandidate, cause.OnlyCascade:
		v.noPrimary()
	case cause.ControlFile, cause.OtherRelease:
		v.offer(step(RemedyRepair, name, "Check the disk of %s, and that server.programs has the release that created its data directory.", name))
		v.offerReinit(name, terms{requires: "its data is damaged or outdated"})
	case cause.SmartShutdown, cause.WrongAddress:
		v.offer(v.restart(name))
		v.inspect(name)
	case cause.ReplayPaused:
		v.offer(sqlOn(name, "SELECT pg_wal_replay_resume()"))
	case cause.ReplicationRejected:
		v.reconnect(name)
	case cause.UpstreamFailed:
		v.inspect(name)
		v.reconnect(name)
		v.offerNewData(name)
	case cause.NeedsBuild, cause.ActionFailed, cause.ServerUnfit, cause.Unresponsive, cause.Other:
		v.otherProblem()
		if m := v.s.member(name); m != nil && (code == cause.NeedsBuild || !m.Status.Running) {
			v.offerNewData(name)
		}
	case cause.Converting:
		v.awaitUpgrade()
	case cause.RestoreLacksCommits:
		v.commitsSetAside(name)
	case cause.NotStopped, cause.SurvivorChanged:
		v.minorityMode()
	case cause.NoLeader:
		v.reviveAll()
		if !slices.ContainsFunc(v.s.ActiveAlarms(), func(a Alarm) bool { return a.Code == AlarmMajorityLost }) {
			v.offer(step(RemedyWait, "", "Wait for the election."))
		}
		v.reconnect(name)
	case cause.NotInGroup:
		v.offerOn(terms{requires: fmt.Sprintf("%s should be a node of the group", name)}, runOn("", "group", "join", "--help"))
		v.offerOn(terms{requires: fmt.Sprintf("%s has left the group for good", name)}, step(RemedyRepair, name, "Stop the manager of %s.", name))
	case cause.StorageNotFenced:
		v.reviveAll()
		v.offer(step(RemedyRepair, name, "Set or repair storage.fence on %s, and restart its manager.", name))
	case cause.EarlierRecords:
		v.startOver(terms{requires: "the storage is to be restored from a backup"})
	default:
		v.siteProblem()
	}
}

func (v *adviser) otherProblem() {
	before := len(v.found)
	v.fromManual(v.alarm.ProblemCode)
	if len(v.found) == before {
		v.inspect(v.alarm.Member)
	}
}

// offerNewData offers a copy to a standby that fails to start, to follow or to rejoin. That skips the checks and the pauses
// of a rejoin. The text does not depend on the member's state, which changes with each attempt.
func (v *adviser) offerNewData(name MemberID) {
	m := v.s.member(name)
	if m == nil || m.Status.State == StateFenced || !v.s.Writable || v.s.primaryStale() {
		return
	}
	works := m.Status.Streaming && v.alarm.Code != AlarmCrashLoop
	if works || (v.explained && !m.Status.getsData()) { // a copy does not help against a full disk, for example
		return
	}
	t := terms{
		requires: fmt.Sprintf("%s keeps failing to start or to rejoin with its present data", name),
		loses:    fmt.Sprintf("the commits that only %s has", name),
	}
	if counted(v.c.Rules, name) && !spared(v.c, name) {
		t.loses += fmt.Sprintf(", and all that it has confirmed if %s fails during the copy", v.s.Primary)
	}
	v.offerReinit(name, t)
}

// closedServer advises on a server that admits no new connections.
func (v *adviser) closedServer(name MemberID) {
	v.offer(step(RemedyRepair, name, "On %s, end any session that has locked a shared catalog, "+
		"and check the server's log and the limits on processes and memory.", name))
	if name == v.s.Primary {
		v.failingPrimary(name)
		return
	}
	v.wakeManager()
	v.offer(v.restart(name))
}

// blockedRejoin advises on a member that has failed its rehearsal of a rejoin.
func (v *adviser) blockedRejoin(name MemberID) {
	switch v.alarm.ProblemCode {
	case cause.NeedsRestart:
		v.offer(v.restart(name))
		if name == v.s.Primary && len(v.found) == 0 { // a database that elects its leader restarts only the others
			v.offer(v.switchover())
		}
		if len(v.found) == 0 {
			v.offer(step(RemedyWait, name, "Wait until the cluster can restart the server of %s.", name))
		}
	case cause.CatalogVersion:
		v.offer(step(RemedyRepair, name, "On %s, set server.programs to the release with which the database last ran, "+
			"name any newer one in server.upgradePrograms, and restart the manager.", name))
		v.offerOn(terms{requires: "gs_upgradectl has upgraded the catalogs, and the alarm names a file"},
			step(RemedyRepair, name, "Stop the manager of %s and its server, and delete that file.", name), step(RemedyStart, name, "Start the manager."))
	default:
		v.fromManual(readiness.RejoinBlocked)
	}
}

// loweredDurability advises on a cluster that has lost its durability with its records.
func (v *adviser) loweredDurability(name MemberID) {
	files := step(RemedyRepair, "", "Put the former durability into the settings of every member file.")
	if k, quorum := cause.ParseFormerDurability(v.alarm.ProblemCode); k > 0 {
		next := v.c.Settings.Durability
		next.K, next.Quorum = k, quorum
		v.offer(v.configure(func(s *Settings) { s.Durability = next }, fmt.Sprint("durability.k=", k), fmt.Sprint("durability.quorum=", quorum)), files)
	}
	if len(v.found) == 0 {
		v.offer(step(RemedyRepair, "", "Return the cluster's settings to the former durability, once it has enough standbys."), files)
	}
	v.offerOn(terms{requires: "the lower durability is intended"}, step(RemedyRepair, name, "Delete the file that the alarm names on %s.", name))
}

// wakeManager offers to end a pause, during which a manager neither starts nor rejoins its server.
func (v *adviser) wakeManager() {
	if v.c.Paused() {
		v.resume()
	}
}

func (v *adviser) serverDown() {
	m := v.s.member(v.alarm.Member)
	if m.Status.State == StateFenced {
		v.offer(step(RemedyRepair, m.Name, "Check that %s has the right data volume, and belongs to this cluster.", m.Name))
		v.offerReinit(m.Name, terms{requires: fmt.Sprintf("%s should discard its other database, whose files are kept in the run directory", m.Name)})
		return
	}
	v.wakeManager()
	v.inspect(m.Name)
	if !v.c.Paused() {
		v.offerNewData(m.Name)
	}
}

// noCandidate advises on a primary that no member could replace.
func (v *adviser) noCandidate() {
	for i := range v.s.Members {
		m := &v.s.Members[i]
		switch {
		case m.Name == v.s.Primary:
			if m.Status.Health.Objects != "" {
				v.inspect(m.Name)
			}
		case m.unseen():
			v.revive(m.Name)
		case m.Downtime != nil:
			v.offerOn(terms{requires: fmt.Sprintf("the maintenance of %s is over", m.Name)}, v.request(Order{Kind: OrderEndDowntime, Member: m.Name}))
		case v.explained:
		case m.Against == ReasonLag:
			v.offer(step(RemedyWait, m.Name, "Wait until %s has caught up.", m.Name))
			v.reconnect(m.Name)
		case m.needsRepair():
			v.inspect(m.Name)
		}
	}
	v.reviveVoters()
	if len(v.found) == 0 && !v.explained {
		v.offer(step(RemedyRepair, "", "For at least one member, fix the reason that the alarm names."))
	}
}

// reviveVoters offers to bring back the voters of the embedded store that are down, which include witnesses.
func (v *adviser) reviveVoters() {
	for _, name := range v.c.traits().voters.down() {
		v.revive(name)
	}
}

// lostPeer advises one of two hosts, whose store waits for the other. Only that host's command can ask the device.
func (v *adviser) lostPeer() {
	for _, name := range v.c.namesOf(func(m *Member) bool { return m.Name != v.alarm.Member }) {
		v.revive(name)
	}
	v.offerOn(terms{requires: "the other host cannot return"}, runOn(v.alarm.Member, "status"))
}

func (v *adviser) renewCertificate() {
	name := v.alarm.Member
	renew := step(RemedyRepair, name, "Replace the certificate files on %s, and reload its manager with systemctl reload gausskit-member.", name)
	v.offer(renew)
	if v.c.Settings.Arbitration.hasGroup() { // DCF reads certificates only when the server starts
		t := terms{requires: "the files have been replaced"}
		if name == v.s.Primary {
			v.offerOn(t, v.switchover())
		}
		v.offerOn(t, v.restart(name))
	}
}

func (v *adviser) offerAcceptance(requires string) {
	if v.storeWorks() {
		v.offerOn(terms{requires: requires}, runOn("", "accept", string(v.alarm.Code), "--reason", "intended"))
	}
}

func (v *adviser) retainedWAL() {
	v.reviveAll()
	v.offer(step(RemedyRepair, v.alarm.Member, "Restart the consumer of each inactive slot that pg_replication_slots shows on %s.", v.alarm.Member))
	for _, name := range v.c.namesOf(func(m *Member) bool { return !m.Alive() }) {
		v.offerRemoval(name)
	}
	v.offerOn(terms{requires: "a slot's consumer will not return"},
		step(RemedyRepair, v.alarm.Member, "Drop that slot on %s with pg_drop_replication_slot.", v.alarm.Member))
}
