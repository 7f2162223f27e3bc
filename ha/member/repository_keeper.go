// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/diskspace"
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

// repositoryDuty identifies the work of a repositoryKeeper. When it changes, the work in progress is canceled.
type repositoryDuty struct {
	repository BackupRepository
	system     string // the cluster's database; empty if there is nothing to do
	primary    bool
}

// repositoryCue holds the values whose change makes a repositoryKeeper look at the repository at once.
type repositoryCue struct {
	config      *Config
	s3          repository.S3
	digest      string
	results     ha.Backups
	takesWrites bool
	lagging     bool   // the member has raised archive-failing
	late        bool   // the member has raised recovery-point-late
	members     string // the addresses of the running members
	maySchedule bool   // by the host's clock
}

// repositoryKeeper takes, verifies and expires the backups in backupRepository. Its decisions depend on the
// repository's catalog, so a new primary continues where the former one has stopped.
type repositoryKeeper struct {
	config func() *Config
	node   localNode
	clock  func() clocks.Verdict
	log    *zap.Logger
	duty   repositoryDuty
	began  time.Time

	unreadable        bool        // the last read of the catalog failed
	due               func() bool // reports whether a scheduled time has come; nil after a failure
	traceAt, expireAt time.Time
	verifyAt          time.Time // the earliest time for the next verification
	verifyFailures    int
	verifyErr         error  // why the last verification had no result
	late              bool   // the value of the last cue
	recycled          string // the last backup for which recycleTracking is done
}

// repositoryUpkeep is the part that runs a repositoryKeeper for each duty.
type repositoryUpkeep struct {
	config   func() *Config
	node     localNode
	inCharge func() bool
	clock    func() clocks.Verdict
	log      *zap.Logger
}

func (u repositoryUpkeep) currentDuty() (d repositoryDuty) {
	c := u.config()
	if !c.hasRepository() || !u.inCharge() {
		return d
	}
	role := backupRole(u.node.Status())
	if status, _ := u.node.Cluster(); role == "primary" || role == "standby" {
		return repositoryDuty{c.BackupRepository, status.SystemID, role == "primary"}
	}
	return d
}

func (u repositoryUpkeep) run(life context.Context) {
	const interval = time.Second / 2
	for wait.For(life, interval) {
		duty := u.currentDuty()
		if duty.system == "" {
			continue
		}
		ctx, cancel := context.WithCancel(life)
		var worker sync.WaitGroup
		// A new primary and its predecessor get some time to complete the archive.
		k := &repositoryKeeper{config: u.config, node: u.node, clock: u.clock, log: u.log, duty: duty, began: time.Now()}
		k.traceAt = k.began.Add(catalogInterval)
		if duty.primary {
			source := &localPointSource{config: u.config, system: duty.system}
			watch := &pointWatch{source: source, node: u.node, clockAgrees: func() bool { return u.clock().MaySchedule() }}
			watch.costlySwitch = u.config().Engine == OpenGauss && !u.config().sharesStorage()
			worker.Go(func() { watch.run(ctx) })
		}
		worker.Go(func() {
			defer cancel()
			k.run(ctx)
		})
		for wait.For(ctx, interval) {
			if u.currentDuty() != duty {
				break
			}
		}
		cancel()
		worker.Wait()
		warnOfRepository(u.node, alarmBackupFailed, "")
		u.node.Warn(alarmBackupInFuture, "")
	}
}

func (k *repositoryKeeper) cue() repositoryCue {
	c := k.config()
	status, _ := k.node.Cluster()
	cue := repositoryCue{config: c, results: status.Backups, takesWrites: k.node.Status().TakesWrites, maySchedule: k.clock().MaySchedule()}
	cue.results.RecoveryPoint = ha.RecoveryPoint{}
	cue.s3, _ = c.BackupRepository.S3.read() // the next round reports an error
	if k.duty.primary {
		_, cue.digest = c.repositoryBackups().backupOrigin()
		for i := range status.Members {
			m := &status.Members[i]
			if m.Alive {
				cue.members += " " + m.Status.Address
			}
			if m.Name == c.Name {
				_, cue.lagging = m.Status.Warnings.Get(ha.AlarmArchiveFailing)
				_, cue.late = m.Status.Warnings.Get(alarmRecoveryPointLate)
			}
		}
	}
	return cue
}

func (k *repositoryKeeper) run(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; {
		cue, began := k.cue(), time.Now()
		k.due = nil
		if cue.config.BackupRepository != k.duty.repository {
			return
		}
		err := k.round(ctx, cue)
		delay := catalogInterval
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			failures = 0
			warnOfRepository(k.node, alarmBackupFailed, alarmText(k.verifyErr))
		case errors.Is(err, errArchivingOff) && time.Since(k.began) < setupGrace:
			failures, delay = 0, minRepositoryDelay
			warnOfRepository(k.node, alarmBackupFailed, "")
		default:
			rest := time.Since(began)       // a backup that fails after hours must not run without a break
			if cue.config.sharesStorage() { // each attempt blocks commits
				rest *= 20
			}
			delay, k.due = min(minRepositoryDelay<<min(failures, 10), max(catalogInterval/2, rest)), nil
			failures++
			if failures > 1 {
				warnOfRepository(k.node, alarmOf(err), fmt.Sprintf("%.500s", first(lines(err))))
			}
			k.log.Warn("cannot maintain the backups", zap.Error(err), zap.Duration("retryIn", delay))
		}
		for end := time.Now().Add(delay); wait.For(ctx, time.Second); {
			if time.Now().After(end) || k.cue() != cue || (k.due != nil && k.due()) {
				break
			}
		}
	}
}

// round reads the catalog, and does the work that is due.
func (k *repositoryKeeper) round(ctx context.Context, cue repositoryCue) error {
	backups := cue.config.repositoryBackups()
	if err := backups.removeStaged(ctx); err != nil {
		return err
	}
	if k.duty.primary {
		lock, err := backups.lock(ctx, io.Discard)
		if err != nil {
			return err
		}
		defer lock.Close()
	}
	recorded := backups.recorded(cue.results) // before the catalog, which must then have that backup
	a, err := backups.readArchive(ctx)
	if err == nil {
		err = k.admit(ctx, a, recorded)
	}
	if k.unreadable && err == nil { // the backup that follows can take hours
		warnOfRepository(k.node, alarmBackupFailed, "")
	}
	k.unreadable = err != nil
	if err == nil && a.setup.Gauss {
		k.recycleTracking(ctx, a)
	}
	switch {
	case err != nil:
		return err
	case k.duty.primary:
		if taken, err := k.backUp(ctx, a, cue); taken || err != nil {
			return err
		}
	case !a.exists && cue.results.Last != 0:
		return inRepository(a.setup, errors.New("this member does not find the cluster's backups there; "+
			"all members need the same location, and a directory must be on a shared file system"))
	}
	if k.clock().MaySchedule() {
		k.verify(ctx, a, cue.config, cue.results)
	}
	return nil
}

// recycleTracking bounds the files in which every openGauss member tracks the changed blocks. It acts once for each backup.
func (k *repositoryKeeper) recycleTracking(ctx context.Context, a *openArchive) {
	last := a.Latest()
	if last.Label == k.recycled || last.StartLSN == 0 {
		return
	}
	done, err := a.setup.RecycleTracking(ctx, last)
	if err != nil && ctx.Err() == nil {
		k.log.Warn("the files of change tracking stay until the next backup", zap.Error(err))
	}
	if done || err != nil {
		k.recycled = last.Label
	}
}

// admit keeps the member from using an archive that lacks the cluster's last backup, or that belongs to other hosts.
func (k *repositoryKeeper) admit(ctx context.Context, a *openArchive, recorded ha.Backups) error {
	if err := a.checkPresent(ctx, recorded); err != nil {
		k.traceAt = time.Time{} // the server may be archiving to the wrong directory, which leaves a gap in the right one
		return err
	}
	status, _ := k.node.Cluster()
	// The former primary may not have recorded this member. The records of a clone show the original's standbys until their leases expire.
	settled := k.duty.primary && time.Since(k.began) > 2*status.Settings.TTL
	if settled && !a.IsOwnedBy(a.setup.Member) && a.IsOwnedByAStandby(a.setup.Member, &status) {
		return a.setOwners(ctx, a.NextOwners(a.setup.Member, &status))
	}
	if err := a.permit(); err != nil || !k.duty.primary || a.IsOwnedBy(a.setup.Member) {
		return err
	}
	return a.notOwned()
}

// recordOwners adds the running members to the archive's owners. A full repository must not prevent the expiry, so it only logs an error.
func (k *repositoryKeeper) recordOwners(ctx context.Context, a *openArchive) {
	status, _ := k.node.Cluster()
	if err := a.setOwners(ctx, a.NextOwners(a.setup.Member, &status)); err != nil && ctx.Err() == nil {
		k.log.Warn("cannot maintain the backups", zap.Error(err))
	}
}

// backUp does the work of the primary, and reports whether it has taken a backup.
func (k *repositoryKeeper) backUp(ctx context.Context, a *openArchive, cue repositoryCue) (taken bool, err error) {
	needs, err := a.needs(ctx)
	if err := cmp.Or(a.ensure(ctx), err); err != nil || !cue.takesWrites {
		return false, err
	}
	k.recordOwners(ctx, a)
	if !k.clock().MaySchedule() { // clock-skew is the alarm
		k.node.Warn(alarmBackupInFuture, "")
		return false, nil
	}
	k.node.Warn(alarmBackupInFuture, a.futureWarning())
	if failed := cue.results.Failed.At; failed != 0 && k.duty.repository.Verify != off {
		needs.Unusable = time.Unix(0, failed)
	}
	last := a.Latest()
	if last.Damaged && time.Unix(0, cue.results.Failed.At).Before(last.Start) {
		if err := a.noteDamage(ctx, a.setup.Damage(ctx, a.Archive)); err != nil {
			return false, err
		}
	}
	if earliest := k.began.Add(catalogInterval); cue.late && !k.late && earliest.Before(k.traceAt) { // the cause may be a gap
		k.traceAt = earliest
	}
	k.late = cue.late
	// While the newest backup is unusable, an older one may be the last good one.
	expires := time.Now().After(k.expireAt) && needs.Unusable.IsZero() && !last.Damaged && k.clock().MayExpire()
	traces := expires || time.Now().After(k.traceAt) // the expiry must know which backups are usable
	if traces {
		if err := a.setup.Tool().ReadWAL(ctx, &a.Archive); err != nil {
			return false, inRepository(a.setup, err)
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
	if !k.clock().MaySchedule() { // it may have jumped meanwhile
		return false, expiry
	}
	if reason != "" {
		take := func(out io.Writer) error { return a.backUp(ctx, out, full, needs.Note) }
		_, err = runLogged(k.log, "backup", take, zap.String("reason", reason), zap.Bool("full", full))
	}
	if err != nil && !a.setup.Gauss { // the catalog may now have a backup that is incomplete
		k.traceAt = time.Time{}
	} else if traces && err == nil {
		k.traceAt = time.Now().Add(upkeepInterval)
	}
	if reason != "" {
		if err == nil {
			k.recordOwners(ctx, a)
		}
		if err == nil && a.Latest().Damaged {
			err = a.noteDamage(ctx, a.setup.Damage(ctx, a.Archive))
		}
		return err == nil, cmp.Or(err, expiry)
	}
	k.due = func() bool {
		needs.Discarded = a.setup.Discarded()
		reason, _ := a.Due(needs, time.Now())
		return reason != ""
	}
	if expiry == nil && cue.lagging { // a full repository can still be read
		return false, inRepository(a.setup, a.setup.ArchiveError())
	}
	return false, expiry
}

// expire deletes what the retention period does not need, also in the archives of former databases.
// It keeps the backup that was verified last, unless the verification is off.
func (k *repositoryKeeper) expire(ctx context.Context, a *openArchive, verified ha.VerifiedBackup) error {
	if len(a.Backups) == 0 {
		return nil
	}
	now, tool := time.Now(), a.setup.Tool()
	verifies := k.duty.repository.Verify != off
	if !k.clock().MayExpire() { // the caller has asked before the time was read
		return nil
	}
	var good time.Time
	if verifies && verified.Taken != 0 {
		good = time.Unix(0, verified.Taken)
	}
	err := tool.Expire(ctx, a.Name, a.NeededFulls(a.setup.Days, now, good))
	var formers repository.Catalog
	if err == nil && (!verifies || verified.At != 0) { // until then, a former archive has the last good backup
		formers, err = tool.Remnants(ctx, a.catalog)
		formers = append(formers, slices.DeleteFunc(slices.Clone(a.catalog), func(former repository.Archive) bool { return len(former.Backups) == 0 })...)
	}
	if err == nil {
		err = k.deleteFormers(ctx, a, formers, now)
	}
	if err != nil {
		return inRepository(a.setup, fmt.Errorf("cannot delete expired backups: %w", err))
	}
	return nil
}

// deleteFormers deletes those archives of former databases that are no longer needed.
func (k *repositoryKeeper) deleteFormers(ctx context.Context, a *openArchive, formers repository.Catalog, now time.Time) error {
	if !slices.ContainsFunc(formers, func(former repository.Archive) bool { return former.Outlived(a.Archive, a.setup.Days, now) }) {
		return nil
	}
	tool := a.setup.Tool()
	for i, former := range formers {
		if former.Name == a.Name || len(former.Backups) == 0 {
			continue
		}
		if err := tool.ReadWAL(ctx, &formers[i]); err != nil {
			return err
		}
	}
	for _, name := range formers.Expendable(a.Archive, a.setup.Days, now) {
		k.log.Info("deleting the expired archive of a former database", zap.String("archive", name))
		if err := tool.Delete(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// verify verifies the newest backup if that is due on this member.
func (k *repositoryKeeper) verify(ctx context.Context, a *openArchive, c *Config, results ha.Backups) {
	status, _ := k.node.Cluster()
	schedule := scheduleOf(k.duty.repository.Verify, "0 12 * * 0")
	// The primary of a new cluster waits for its standbys.
	waits := k.duty.primary && len(status.Members) > 1 && time.Since(k.began) < setupGrace
	// gs_probackup lists a backup while it still validates and locks it. The primary records the backup afterwards.
	last := a.Latest()
	locked := a.setup.Gauss && time.Unix(0, results.Last).Before(last.Start) && time.Since(last.End) < validationGrace
	if waits || locked || repository.Verifier(&status) != c.Name || !a.VerificationDue(schedule, results, time.Now()) {
		k.verifyErr, k.verifyFailures = nil, 0
		return
	}
	if time.Now().Before(k.verifyAt) {
		return
	}
	_, err := runLogged(k.log, "verification", func(out io.Writer) error {
		short := diskspace.WAL(c.DataDir).IsShortAfter(c.runDir(), uint64(a.Latest().Size))
		if short && k.duty.primary && c.BackupVerify.Dir == "" {
			return errors.New("it would take the space that the primary needs for WAL; start a standby, or set backupVerify.dir")
		}
		_, err := c.VerifyBackup(ctx, out)
		return err
	})
	k.verifyAt, k.verifyErr = time.Now().Add(minRepositoryDelay), nil // the status shows a result only later
	if err == nil || ctx.Err() != nil {
		return
	}
	k.log.Warn("the scheduled verification failed", zap.Error(err))
	if !errors.Is(err, ha.ErrFailed) { // that has its own alarm
		k.verifyAt = time.Now().Add(catalogInterval / 2 << min(k.verifyFailures, 8))
		k.verifyFailures++
		if k.verifyFailures > 1 {
			k.verifyErr = fmt.Errorf("the scheduled verification has no result: %w", err)
		}
	}
}
