// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// data has the remedies for alarms about a member's data.
func (v *adviser) data() {
	name := v.alarm.Member
	switch v.alarm.Code {
	case AlarmRejoinHeld:
		v.heldRejoin(name)
	case AlarmDataDamaged:
		v.damagedData(name)
	case AlarmDataUnchecked:
		v.offer(step(RemedyRepair, name, "Fix the cause that the alarm names, such as an extension that is not installed on %s. "+
			"The manager tries again within five minutes.", name))
	case AlarmFilesMissing:
		v.offer(step(RemedyRepair, name, "Mount the missing volume of the tablespace or the WAL on %s.", name))
		lost := terms{requires: fmt.Sprintf("the files of %s are lost or outdated", name)}
		if name == v.s.Primary {
			v.offerOn(lost, v.switchover())
			v.offerOn(v.failover(Order{Kind: OrderFailover}))
		}
		v.offerReinit(name, lost)
	case AlarmDatabaseReplaced:
		v.keepReplacedDatabase()
		v.offerReinit(name, terms{
			requires: "you want to keep the primary's database",
			loses:    fmt.Sprintf("the rows that only %s has, once you delete the files that it sets aside", name),
		})
	case AlarmNoDatabase:
		v.offer(step(RemedyStart, "", "Start a member that has the data."))
		v.offerOn(terms{requires: "no member has the data", loses: "the commits that no backup has"},
			step(RemedyRepair, name, "Add setup.restore to the member file of %s, and restart its manager.", name))
		v.offerOn(terms{requires: "you want a new, empty database", loses: "the former database, if its archive or its place for backups is used again"},
			step(RemedyRepair, name, "Set setup.create in the member file of %s, and restart its manager.", name))
	case AlarmChecksumsDiffer:
		v.offer(step(RemedyRepair, name, "Find the members without checksums with SHOW data_checksums."))
		v.offerReinit(name, terms{requires: fmt.Sprintf("the primary has checksums, and %s has none", name)})
		v.offerAcceptance("the difference is intended")
	case "tablespace-shared":
		v.offer(step(RemedyRepair, name, "Stop the other instance on the host of %s. Give it a copy of the tablespace directory and change "+
			"its link in pg_tblspc, or remove its data directory.", name), runOn("", "verify"))
	default:
		v.backups()
	}
}

// keepReplacedDatabase offers to create the cluster's records again, for the database that they have excluded.
func (v *adviser) keepReplacedDatabase() {
	keepers := v.c.namesOf(func(m *Member) bool { return m.Status.warns(AlarmDatabaseReplaced) })
	if len(keepers) == 0 {
		return
	}
	steps := []RemedyStep{step(RemedyRepair, "", "Stop all managers.")}
	embedded := v.c.has(func(m *Member) bool { return m.Status.EmbeddedStore })
	for i := range v.c.Members {
		if m := &v.c.Members[i]; m.Status.SystemID == v.c.Identity.SystemID {
			steps = append(steps, runOn(m.Name, "set-aside"))
		}
	}
	if embedded {
		steps = append(steps, step(RemedyRepair, "", "On the other hosts, move the store directory elsewhere."))
	} else {
		steps = append(steps, runOn(keepers[0], "forget", v.s.Cluster))
	}
	v.offerOn(terms{
		requires: fmt.Sprintf("you want to keep the database of %s", display.Names(keepers)),
		loses:    "the rows of the present primary, once you delete the files that it sets aside",
	}, append(steps, step(RemedyStart, "", "Start the managers, those with that database first."))...)
}

// heldRejoin advises on a member that keeps data which the primary may lack.
func (v *adviser) heldRejoin(name MemberID) {
	discard := terms{
		requires: fmt.Sprintf("you have saved the rows that only %s has", name),
		loses:    fmt.Sprintf("the commits that only %s has", name),
	}
	keep := terms{
		requires: fmt.Sprintf("you want to keep the data of %s instead of the primary's", name),
		loses:    fmt.Sprintf("the writes that %s lacks", name),
	}
	const export = "Export the rows that the primary lacks from %s, or from its saved WAL. Do not restart its server before that."
	switch v.alarm.ProblemCode {
	case cause.HeldUnreadable:
		v.offer(step(RemedyRepair, name, "Check the disk of %s, and the owner and mode of the file that the alarm names. Do not delete it.", name))
	case cause.HeldEarlier:
		v.wakeManager()
		v.offer(step(RemedyWait, name, "Wait for the next attempt of %s to rejoin, which reports the cause.", name))
	case cause.HeldSourceDamaged:
		v.offer(step(RemedyRepair, v.s.Primary, "Repair the primary's data."))
		v.offer(v.switchover())
		discard = terms{requires: "you accept the primary's damage", loses: fmt.Sprintf("the intact copy on %s", name)}
	default:
		v.offer(step(RemedyRepair, name, export, name))
	}
	v.offerReinit(name, discard)
	if oneOf(v.alarm.ProblemCode, cause.HeldCommits, cause.HeldFork, cause.HeldSourceReset) {
		promotion := v.request(Order{Kind: OrderFailover, To: name, Force: true})
		if promotion.Action == "" && v.s.Primary != "" {
			promotion = step(RemedyRepair, v.s.Primary, "Stop the manager of %s, so that another member can be promoted.", v.s.Primary)
		}
		v.offerOn(keep, promotion)
	}
}

// damagedData advises on a member that has failed a check of its data.
func (v *adviser) damagedData(name MemberID) {
	m, primary := v.c.Member(name), v.c.Member(v.s.Primary)
	if m == nil {
		return
	}
	check := &m.Status.DataCheck
	sourceDamaged := primary != nil && primary.Status.DataCheck.State == DataCheckFailed
	switch {
	case check.IndexesOnly || v.alarm.ProblemCode == cause.DamagedIndex:
		v.fromManual(cause.DamagedIndex)
	case check.Outvoted:
		v.offer(step(RemedyRepair, name, "Compare the rows on %s and on the primary. Copies repeat the damage of their source, so %[1]s may be right.", name))
		v.offerReinit(name, terms{requires: "the primary's rows are right", loses: fmt.Sprintf("the rows that only %s has", name)})
	case sourceDamaged:
		v.offer(v.switchover())
		v.offer(step(RemedyRepair, primary.Name, "Check the disk of %s, and rebuild the index or restore the table there.", primary.Name), runOn("", "verify"))
	case !check.NoSync: // the primary is not known to be intact
		v.offer(runOn("", "verify"))
		v.offerReinit(name, terms{requires: "the primary has passed that check"})
	default:
		v.offer(step(RemedyRepair, name, "Check the disk of %s.", name))
		v.offerReinit(name, terms{})
	}
}

// backups has the remedies for alarms about the archive and the backups.
func (v *adviser) backups() {
	name := v.alarm.Member
	switch v.alarm.Code {
	case AlarmArchiveFailing:
		v.closeInheritedGap()
		v.offer(step(RemedyRepair, name, "Read the error of archive_command in the server's log on %s, and repair the archive. Never delete WAL files by hand.", name))
		if !v.explained { // the cause would also stop a backup
			v.offerOn(terms{requires: "the archive has a gap that cannot be filled"}, v.onPrimary("backup"))
		}
	case AlarmBackupUnusable:
		v.unusableBackup()
	case "backup-failed":
		v.turnArchivingOn()
		v.offer(step(RemedyRepair, name, "Correct the repository, its credentials or backup.run. The manager's log on %s has the tool's output.", name))
		v.offerOn(terms{requires: "the repository has lost its backups"}, v.onPrimary("backup", "--start-over"))
	case "archive-not-owned":
		v.offerOn(terms{requires: "this cluster is a clone"}, step(RemedyRepair, name, "Set another backupRepository.location, or remove that block."))
		v.offerOn(terms{requires: "this cluster has replaced the hosts that the alarm names"}, v.onPrimary("backup", "--take-over"))
	case "archive-damaged":
		v.offer(step(RemedyRepair, "", "Remove the lifecycle rule or the job that deletes files in the repository, and put the files back."))
		v.offerOn(terms{requires: "the files are lost, and the archive is not encrypted"}, v.onPrimary("backup", "--start-over"))
	case "recovery-point-late":
		if !v.explained { // otherwise no backup can succeed yet
			v.offer(step(RemedyWait, "", "Wait. After a gap in the WAL, the primary takes a backup by itself."))
			v.offerOn(terms{requires: "the repository lacks a file for good"}, v.onPrimary("backup", "--full"))
		}
	case "backup-in-future":
		v.offer(step(RemedyRepair, "", "Check the date on every host, and correct it."))
		v.offerOn(terms{requires: "the clocks are right"}, v.onPrimary("backup", "--drop-future"))
	case "backups-unrelated":
		if !v.c.Settings.Arbitration.sharesData() {
			v.offerOn(terms{requires: "this cluster should have the data of those backups", loses: "this database's commits, unless you undo the restore"},
				v.onPrimary("restore", "--to", "latest"))
		}
		v.offerOn(terms{requires: "this is another cluster"}, step(RemedyRepair, name, "Set another backupRepository.location."))
	case readiness.RestoreStalled:
		v.reviveAll()
		v.offer(runOn("", "restore", "--status"))
	case readiness.RestoreAbsent:
		v.offer(step(RemedyStart, "", "Start the member that the alarm names, which then sets its data aside and copies the primary."))
		v.offerOn(terms{requires: "its host is lost"}, step(RemedyRepair, "", "Add another member."))
	case AlarmForeignTimeline:
		v.offer(step(RemedyRepair, "", "Stop the restored copy, or restart it with archive_mode = off."))
		v.leaveForeignTimeline()
	default:
		v.sites()
	}
}
