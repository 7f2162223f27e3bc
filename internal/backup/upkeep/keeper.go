// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/take"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	catalogInterval = time.Minute      // between reads of the repository's catalog
	upkeepInterval  = time.Hour        // between searches for gaps and expired backups
	setupGrace      = 10 * time.Minute // for the restart that turns archiving on
	validationGrace = 6 * time.Hour    // for the record of a backup, which an interrupted one never gets
	// A failure is retried after a delay that doubles from minRepositoryDelay. Only the second failure raises the
	// alarm, because a restart or a change of primary interrupts a backup too.
	minRepositoryDelay = 5 * time.Second
)

// cue holds the values whose change makes a keeper look at the repository at once.
type cue struct {
	member      *backup.Member
	s3          repository.S3
	digest      string
	results     ha.Backups
	takesWrites bool
	lagging     bool   // the member has raised archive-failing
	late        bool   // the member has raised recovery-point-late
	members     string // the addresses of the running members
	maySchedule bool   // by the host's clock
}

// keeper takes, verifies and expires the backups in backupRepository. Its decisions depend on the
// repository's catalog, so a new primary continues where the former one has stopped.
type keeper struct {
	Manager
	duty  duty
	began time.Time

	unreadable        bool        // the last read of the catalog failed
	due               func() bool // reports whether a scheduled time has come; nil after a failure
	traceAt, expireAt time.Time
	verifyAt          time.Time // the earliest time for the next verification
	verifyFailures    int
	verifyErr         error  // why the last verification had no result
	late              bool   // the value of the last cue
	recycled          string // the last backup for which recycleTracking is done
}

func (k *keeper) cue() cue {
	m := k.Member()
	status, _ := k.Node.Cluster()
	cue := cue{member: m, results: status.Backups, takesWrites: k.Node.Status().TakesWrites, maySchedule: k.Clock().MaySchedule()}
	cue.results.RecoveryPoint = ha.RecoveryPoint{}
	cue.s3, _ = m.Repository.S3() // the next round reports an error
	if k.duty.primary {
		_, cue.digest = m.Origin()
		for i := range status.Members {
			r := &status.Members[i]
			if r.Alive {
				cue.members += " " + r.Status.Address
			}
			if r.Name == m.Name {
				_, cue.lagging = r.Status.Warnings.Get(ha.AlarmArchiveFailing)
				_, cue.late = r.Status.Warnings.Get(alarmRecoveryPointLate)
			}
		}
	}
	return cue
}

func (k *keeper) run(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; {
		cue, began := k.cue(), time.Now()
		k.due = nil
		if cue.member.Repository != k.duty.repository {
			return
		}
		err := k.round(ctx, cue)
		delay := catalogInterval
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			failures = 0
			warnOfRepository(k.Node, alarmBackupFailed, alarmText(k.verifyErr))
		case errors.Is(err, backup.ErrArchivingOff) && time.Since(k.began) < setupGrace:
			failures, delay = 0, minRepositoryDelay
			warnOfRepository(k.Node, alarmBackupFailed, "")
		default:
			delay, k.due = retryDelay(failures, time.Since(began), cue.member.Engine.Traits().BlocksCommits), nil
			failures++
			if failures > 1 {
				line, _, _ := strings.Cut(err.Error(), "\n")
				warnOfRepository(k.Node, alarmOf(err), fmt.Sprintf("%.500s", line))
			}
			k.Log.Warn("cannot maintain the backups", zap.Error(err), zap.Duration("retryIn", delay))
		}
		for end := time.Now().Add(delay); wait.For(ctx, time.Second); {
			if time.Now().After(end) || k.cue() != cue || (k.due != nil && k.due()) {
				break
			}
		}
	}
}

// round reads the catalog, and does the work that is due.
func (k *keeper) round(ctx context.Context, cue cue) error {
	m := cue.member
	if err := m.RemoveStaged(ctx); err != nil {
		return err
	}
	if k.duty.primary {
		lock, err := m.Lock(ctx, io.Discard)
		if err != nil {
			return err
		}
		defer lock.Close()
	}
	recorded := m.Recorded(cue.results) // before the catalog, which must then have that backup
	a, err := m.ReadArchive(ctx)
	if err == nil {
		err = k.admit(ctx, a, recorded)
	}
	if k.unreadable && err == nil { // the backup that follows can take hours
		warnOfRepository(k.Node, alarmBackupFailed, "")
	}
	k.unreadable = err != nil
	if err == nil && m.Engine.Traits().TracksChanges {
		k.recycleTracking(ctx, a)
	}
	switch {
	case err != nil:
		return err
	case k.duty.primary:
		if taken, err := k.backUp(ctx, a, cue); taken || err != nil {
			return err
		}
	case !a.Exists && cue.results.Last != 0:
		return backup.InRepository(a.Setup, errors.New("this member does not find the cluster's backups there; "+
			"all members need the same location, and a directory must be on a shared file system"))
	}
	if k.Clock().MaySchedule() {
		k.verify(ctx, a, cue.member, cue.results)
	}
	return nil
}

// recycleTracking bounds the files in which every openGauss member tracks the changed blocks. It acts once for each backup.
func (k *keeper) recycleTracking(ctx context.Context, a *backup.Archive) {
	last := a.Latest()
	if last.Label == k.recycled || last.StartLSN == 0 {
		return
	}
	done, err := a.Setup.RecycleTracking(ctx, last)
	if err != nil && ctx.Err() == nil {
		k.Log.Warn("the files of change tracking stay until the next backup", zap.Error(err))
	}
	if done || err != nil {
		k.recycled = last.Label
	}
}

// admit keeps the member from using an archive that lacks the cluster's last backup, or that belongs to other hosts.
func (k *keeper) admit(ctx context.Context, a *backup.Archive, recorded ha.Backups) error {
	if err := a.CheckPresent(ctx, recorded); err != nil {
		k.traceAt = time.Time{} // the server may be archiving to the wrong directory, which leaves a gap in the right one
		return err
	}
	status, _ := k.Node.Cluster()
	// The former primary may not have recorded this member. The records of a clone show the original's standbys until their leases expire.
	settled := k.duty.primary && time.Since(k.began) > 2*status.Settings.TTL
	if settled && !a.IsOwnedBy(a.Setup.Member) && a.IsOwnedByAStandby(a.Setup.Member, &status) {
		return a.SetOwners(ctx, a.NextOwners(a.Setup.Member, &status))
	}
	if err := a.Permit(); err != nil || !k.duty.primary || a.IsOwnedBy(a.Setup.Member) {
		return err
	}
	return a.NotOwned()
}

// recordOwners adds the running members to the archive's owners. A full repository must not prevent the expiry, so it only logs an error.
func (k *keeper) recordOwners(ctx context.Context, a *backup.Archive) {
	status, _ := k.Node.Cluster()
	if err := a.SetOwners(ctx, a.NextOwners(a.Setup.Member, &status)); err != nil && ctx.Err() == nil {
		k.Log.Warn("cannot maintain the backups", zap.Error(err))
	}
}

// backUp does the work of the primary, and reports whether it has taken a backup.
func (k *keeper) backUp(ctx context.Context, a *backup.Archive, cue cue) (taken bool, err error) {
	needs, err := a.Prepare(ctx)
	if err != nil || !cue.takesWrites {
		return false, err
	}
	k.recordOwners(ctx, a)
	if !k.Clock().MaySchedule() { // clock-skew is the alarm
		k.Node.Warn(alarmBackupInFuture, "")
		return false, nil
	}
	k.Node.Warn(alarmBackupInFuture, futureWarning(a.Archive, time.Now()))
	if failed := cue.results.Failed.At; failed != 0 && k.duty.repository.Verify != backup.Off {
		needs.Unusable = time.Unix(0, failed)
	}
	last := a.Latest()
	if last.Damaged && time.Unix(0, cue.results.Failed.At).Before(last.Start) {
		if err := a.NoteDamage(ctx, a.Setup.Damage(ctx, a.Archive)); err != nil {
			return false, err
		}
	}
	if earliest := k.began.Add(catalogInterval); cue.late && !k.late && earliest.Before(k.traceAt) { // the cause may be a gap
		k.traceAt = earliest
	}
	k.late = cue.late
	expires := time.Now().After(k.expireAt) && allowsExpiry(last, needs) && k.Clock().MayExpire()
	traces := expires || time.Now().After(k.traceAt) // the expiry must know which backups are usable
	if traces {
		if err := a.Setup.Tool().ReadWAL(ctx, &a.Archive); err != nil {
			return false, backup.InRepository(a.Setup, err)
		}
	}
	// Expiry comes first, so that a shorter retention makes room in a full repository.
	var expiry error
	if expires {
		if expiry = k.expire(ctx, a, cue.results.Verified); expiry == nil {
			k.expireAt = time.Now().Add(upkeepInterval)
		}
	}
	reason, full := a.Due(needs, time.Now())
	if !k.Clock().MaySchedule() { // it may have jumped meanwhile
		return false, expiry
	}
	if reason != "" {
		run := func(out io.Writer) error { return take.To(ctx, a, out, full, needs.Note) }
		_, err = k.runLogged(ctx, "backup", run, zap.String("reason", reason), zap.Bool("full", full))
	}
	if err != nil && a.Member.Engine.Traits().ListsIncomplete { // the catalog may now have a backup that is incomplete
		k.traceAt = time.Time{}
	} else if traces && err == nil {
		k.traceAt = time.Now().Add(upkeepInterval)
	}
	if reason != "" {
		if err == nil {
			k.recordOwners(ctx, a)
		}
		if err == nil && a.Latest().Damaged {
			err = a.NoteDamage(ctx, a.Setup.Damage(ctx, a.Archive))
		}
		return err == nil, cmp.Or(err, expiry)
	}
	k.due = func() bool {
		needs.Discarded = a.Setup.Discarded()
		reason, _ := a.Due(needs, time.Now())
		return reason != ""
	}
	if expiry == nil && cue.lagging { // a full repository can still be read
		return false, backup.InRepository(a.Setup, a.Setup.ArchiveError())
	}
	return false, expiry
}

// warnOfRepository raises one of the alarms of alarmOf, and clears the others. An empty text clears all.
func warnOfRepository(node Node, code ha.AlarmCode, text string) {
	node.Warn(code, text)
	for _, other := range []ha.AlarmCode{alarmBackupFailed, alarmArchiveNotOwned, alarmArchiveDamaged, alarmBackupsUnrelated} {
		if other != code {
			node.Warn(other, "")
		}
	}
}
