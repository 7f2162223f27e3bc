// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// pointSource connects a pointWatch with the local server and the repository.
type pointSource interface {
	// sample also returns archive_timeout.
	sample(ctx context.Context) (repository.Sample, time.Duration, error)
	switchWAL(ctx context.Context) error
	isQueued(segment string) bool
	// reach returns a zero result if the repository lacks the cluster's backups.
	reach(ctx context.Context, recorded ha.Backups) (repository.Reach, error)
	save(ctx context.Context, p ha.RecoveryPoint) error
}

// pointWatch keeps the recovery point while the member is the primary. It runs beside the keeper, whose backups can take hours.
type pointWatch struct {
	source pointSource
	node   Node
	// clockAgrees reports whether this host's clock may date a recovery point.
	clockAgrees func() bool
	// costlySwitch is [backup.Traits].CostlySwitch. The watch then
	// switches only after a promotion, or if the server's own archive_timeout has failed to.
	costlySwitch bool

	noSwitchUntil time.Time
	tracker       *repository.Tracker
	term          ha.Term
	saved         ha.RecoveryPoint
	timeout       time.Duration // archive_timeout
	failing       time.Time     // when the checks began to fail; zero after a success
	broken        bool          // the last check has found that a restore cannot reach the end of the archive

	readsRepository atomic.Bool
}

// errBrokenArchive marks what a repository is known to lack, as opposed to a failure to read it.
var errBrokenArchive = errors.New("a restore cannot reach the latest commits")

// pace returns archive_timeout, limited to the range that is useful for the timing of the checks.
func (w *pointWatch) pace() time.Duration {
	return min(max(cmp.Or(w.timeout, time.Minute), 5*time.Second), time.Minute)
}

// interval is the time between two checks. Two of them, and the archiving of a segment, fit into archive_timeout.
func (w *pointWatch) interval() time.Duration { return w.pace() * 5 / 12 }

// grace is how long a segment may wait for the archive, or the checks may fail, without the alarm.
func (w *pointWatch) grace() time.Duration { return max(2*w.pace(), 30*time.Second) }

func (w *pointWatch) run(ctx context.Context) {
	defer w.node.Warn(alarmRecoveryPointLate, "")
	const poll = 250 * time.Millisecond
	for delay := time.Duration(0); w.rest(ctx, delay) == nil; {
		began, local := time.Now(), w.node.Status()
		if !local.TakesWrites {
			delay = poll
			continue
		}
		if w.tracker == nil || (local.Term != 0 && local.Term != w.term) {
			w.begin(local.Term)
		}
		hung := time.AfterFunc(w.grace(), func() {
			slow := "the server"
			if w.readsRepository.Load() {
				slow = "the repository"
			}
			w.node.Warn(alarmRecoveryPointLate, "the recovery point does not advance: "+slow+" does not respond")
		})
		err := w.check(ctx)
		hung.Stop()
		if ctx.Err() == nil {
			w.report(err, began)
		}
		delay = max(poll, w.interval()-time.Since(began))
		if (err != nil && time.Since(w.failing) < w.grace()) || (err == nil && w.saved.Term == 0) { // this usually passes soon
			delay = min(w.interval(), minRepositoryDelay)
		}
	}
}

// rest waits for the next check. If the server decides when to switch, it takes samples meanwhile, so that one closely
// precedes the switch, and ends early after that switch.
func (w *pointWatch) rest(ctx context.Context, delay time.Duration) error {
	step, end := max(w.pace()/12, time.Second), time.Now().Add(delay)
	for w.costlySwitch && w.tracker != nil && time.Until(end) > step && wait.For(ctx, step) {
		sample, _, err := w.source.sample(ctx)
		if err != nil || !w.node.Status().TakesWrites { // the check reports it
			break
		}
		w.tracker.Add(sample)
		if w.tracker.Awaited() != "" && time.Since(time.Unix(0, w.saved.Time)) > w.pace()/2 && w.failing.IsZero() {
			return nil
		}
	}
	wait.For(ctx, time.Until(end))
	return ctx.Err()
}

// begin starts from the cluster's recovery point, unless the promotion has discarded WAL that it includes.
func (w *pointWatch) begin(term ha.Term) {
	status, _ := w.node.Cluster()
	earlier := status.Backups.RecoveryPoint
	if start := status.Reign.Start; earlier.Term != term && start != 0 && earlier.LSN > start {
		earlier = ha.RecoveryPoint{}
	}
	if w.costlySwitch && earlier.Term == term { // only the manager has restarted
		w.noSwitchUntil = time.Now().Add(w.grace())
	}
	w.tracker, w.term = repository.NewTracker(earlier), term
}

// check samples the WAL, has it archived if that is due, and compares it with the repository.
func (w *pointWatch) check(ctx context.Context) error {
	sample, timeout, err := w.source.sample(ctx)
	if err != nil {
		return err
	}
	if !w.node.Status().TakesWrites { // a successor may have acknowledged commits before the sample
		return nil
	}
	w.timeout = timeout
	w.tracker.Add(sample)
	if w.costlySwitch {
		timeout *= 2
	}
	if w.tracker.NeedsSwitch(timeout, sample.At.Add(w.interval())) && sample.At.After(w.noSwitchUntil) {
		if err := w.source.switchWAL(ctx); err != nil {
			return fmt.Errorf("cannot switch to a new WAL segment: %w", err)
		}
		w.tracker.Switched(time.Now())
	}
	awaited := w.tracker.Awaited()
	for end := time.Now().Add(w.interval() / 2); w.source.isQueued(awaited) && time.Now().Before(end); {
		if !wait.For(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
	status, _ := w.node.Cluster()
	w.readsRepository.Store(true)
	reach, err := w.source.reach(ctx, status.Backups)
	w.readsRepository.Store(false)
	if err != nil && !errors.Is(err, errBrokenArchive) {
		return err
	}
	switch {
	case err != nil:
	case reach.Backup.Label == "":
		err = errors.New("the repository has no backup that can be restored")
	case reach.Timeline > sample.Timeline:
		reach, err = repository.Reach{}, fmt.Errorf("%w: it would follow timeline %d, which is not this cluster's", errBrokenArchive, reach.Timeline)
	case reach.Missing != "":
		err = fmt.Errorf("%w: the repository lacks %s", errBrokenArchive, reach.Missing)
	}
	w.tracker.Confirm(reach, w.source.isQueued)
	if w.tracker.Point(time.Now()).LSN < status.Backups.RecoveryPoint.LSN {
		w.broken = true // the status must not fall back without the alarm
	}
	return cmp.Or(w.publish(ctx), err) // a broken archive still has a recovery point
}

// publish saves the recovery point where the member's status takes it from. A doubtful clock can only move it back.
func (w *pointWatch) publish(ctx context.Context) error {
	point := w.tracker.Point(time.Now())
	point.Term = w.term
	if !w.clockAgrees() && point.Time != 0 {
		status, _ := w.node.Cluster()
		if point.LSN >= status.Backups.RecoveryPoint.LSN {
			return nil
		}
		point = ha.RecoveryPoint{Term: w.term}
	}
	if point == w.saved {
		return nil
	}
	if err := w.source.save(ctx, point); err != nil {
		return err
	}
	w.saved = point
	return nil
}

// report raises or clears the alarm. A missing file after the recovery point counts only at the second check, because a new
// primary first completes the archive.
func (w *pointWatch) report(err error, began time.Time) {
	confirmed := w.broken && errors.Is(err, errBrokenArchive)
	w.broken = errors.Is(err, errBrokenArchive)
	if err == nil {
		w.failing = time.Time{}
	} else if w.failing.IsZero() {
		w.failing = began
	}
	text := ""
	switch segment, waited := w.tracker.Waiting(time.Now()); {
	case confirmed:
		text = alarmText(err)
	case err != nil && (time.Since(w.failing) > w.grace() || waited > w.grace()):
		text = "the recovery point does not advance: " + alarmText(err)
	case waited > w.grace():
		text = fmt.Sprintf("the recovery point does not advance: the repository lacks %s, which the server finished %v ago",
			segment, waited.Round(time.Second))
	}
	w.node.Warn(alarmRecoveryPointLate, text)
}
