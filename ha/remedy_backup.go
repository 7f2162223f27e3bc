// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/cause"

// turnArchivingOn offers the restart that a cluster needs after it has got a backup repository.
func (v *adviser) turnArchivingOn() {
	if primary := v.s.member(v.s.Primary); primary != nil && primary.Status.PendingRestart {
		v.offerOn(terms{requires: "the alarm says that the server does not archive WAL yet, and every member has been reloaded"},
			v.onPrimary("restart", "--pending", "--primary"))
	}
}

// closeInheritedGap offers to start the members that are down, because a former primary can have WAL that the archive lacks.
func (v *adviser) closeInheritedGap() {
	for _, name := range v.c.namesOf(func(m *Member) bool { return !m.Alive() }) {
		v.offerOn(terms{requires: "the alarm names a gap that a former primary has left"},
			step(RemedyStart, name, "Start %s with its data, so that it can archive the WAL that it has.", name))
	}
}

// unusableBackup advises on a failed verification. Only one that succeeds ends the alarm.
func (v *adviser) unusableBackup() {
	verify, backup := runOn("", "backup", "verify"), v.onPrimary("backup")
	if v.s.Backups.RecoveryPoint != (RecoveryPoint{}) { // the flag needs a backup repository
		backup = v.onPrimary("backup", "--full")
	}
	v.offer(step(RemedyRepair, "", "Read backup-verify.log, in the run directory of the host that ran the verification."))
	v.offerOn(terms{requires: "the cause lies outside the backup"}, step(RemedyRepair, "", "Fix it."), verify)
	v.offerOn(terms{requires: "the backup is damaged"},
		step(RemedyRepair, v.s.Primary, "After a wrong page checksum, first repair the primary's data."), backup, verify)
}

// leaveForeignTimeline advises on a timeline in the archive. If it has the primary's number, the cluster's own WAL has the same names.
func (v *adviser) leaveForeignTimeline() {
	t := terms{requires: "that copy no longer archives"}
	if v.alarm.ProblemCode != cause.LaterTimeline {
		v.offerOn(t, v.switchover(), step(RemedyRepair, "", "Take a new backup, and remove no files from the archive."))
		return
	}
	v.offerOn(t, v.switchover())
	v.offerOn(t, step(RemedyRepair, "", "Remove the history files that the alarm names from the archive, "+
		"and the segments whose names begin with the same eight digits."))
}

// commitsSetAside advises on commits that a restore lacks. The records do not show which procedure has set them aside.
func (v *adviser) commitsSetAside(name MemberID) {
	const later = "the commits since the restore, once you delete the files that this sets aside"
	if v.storeWorks() {
		v.offerOn(terms{requires: "you want to keep those commits, and used the restore command", loses: later}, runOn(name, "restore", "--undo"))
	}
	v.offerOn(terms{requires: "you want to keep those commits, and restored by hand", loses: later}, step(RemedyRepair, "", "Stop all managers."),
		step(RemedyRepair, "", "On every host, run set-aside --undo with the ID that set-aside has printed there, and remove setup.restore."))
	if v.storeWorks() {
		v.offerOn(terms{requires: "you accept the loss, and used the restore command", loses: "those commits"}, runOn(name, "restore", "--discard"))
	}
	v.offerOn(terms{requires: "you accept the loss, and restored by hand", loses: "those commits"},
		step(RemedyRepair, name, "Delete the directory that the alarm names on %s.", name))
}
