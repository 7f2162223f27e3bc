// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/schedule"
	"github.com/gausskit/gausskit/internal/backup/take"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const backupRetryDelay = time.Minute

// scheduledBackups takes the backups of backupSchedule while this member is the primary.
type scheduledBackups struct{ Manager }

func (p scheduledBackups) run(ctx context.Context) {
	backUp := func(m *backup.Member) error { return p.take(ctx, m) }
	backupScheduler{observe: p.observe, take: backUp, warn: p.warn, log: p.Log}.run(ctx)
}

func (p scheduledBackups) warn(text string) {
	if !p.Member().HasRepository() { // duties then keeps the alarm
		p.Node.Warn(alarmBackupFailed, text)
	}
}

// backupState is the input of a backupScheduler.
type backupState struct {
	config      *backup.Member
	responsible bool      // the member is the primary, and has a schedule
	takesWrites bool      // and its clock agrees with the others
	system      string    // the cluster's database; empty if it is not known
	last        time.Time // its last backup on any member
}

func (p scheduledBackups) observe() backupState {
	b, local := backupState{config: p.Member()}, p.Node.Status()
	b.responsible = b.config.Schedule != "" && isPrimary(local.State)
	if b.responsible {
		s, _ := p.Node.Cluster() // empty until the store has been read
		b.system, b.takesWrites = s.SystemID, local.TakesWrites && p.Clock().MaySchedule()
		results := backup.NewerResults(ha.Backups{}, s.Backups, time.Now().Add(repository.ClockTolerance))
		for i := range s.Members { // the cluster's value is the latest, which may be in the future
			if m := &s.Members[i].Status; m.SystemID == s.SystemID {
				results = backup.NewerResults(results, m.Backups, time.Now().Add(repository.ClockTolerance))
			}
		}
		if results.Last != 0 {
			b.last = time.Unix(0, results.Last)
		}
	}
	return b
}

func (b backupState) due() bool {
	if !b.responsible {
		return false
	}
	times, err := schedule.Parse(b.config.Schedule)
	return err == nil && times.Due(b.last, time.Now())
}

// backupScheduler takes a backup when one is due. After a failure, it keeps an alarm raised until none is due.
type backupScheduler struct {
	observe func() backupState
	take    func(*backup.Member) error
	warn    func(text string)
	log     *zap.Logger
}

func (s backupScheduler) run(ctx context.Context) {
	var (
		failed  *backup.Member // the configuration with which the last backup failed
		retryAt time.Time
		taken   backupState // the last success, which the cluster's status shows only later
	)
	for wait.For(ctx, time.Second) {
		b := s.observe()
		if taken.system == b.system && taken.last.After(b.last) && !taken.last.Round(0).After(time.Now()) {
			b.last = taken.last
		}
		if !b.due() {
			failed = nil
			s.warn("")
			continue
		}
		if b.system == "" || !b.takesWrites || (b.config == failed && time.Now().Before(retryAt)) {
			continue
		}
		text := ""
		if err := s.attempt(ctx, b.config); err == nil {
			failed = nil
			taken.system = b.system
			taken.last = time.Now()
		} else if ctx.Err() == nil {
			failed = b.config
			retryAt = time.Now().Add(backupRetryDelay)
			text = "the scheduled backup failed: " + alarmText(err)
			s.log.Error("the scheduled backup failed", zap.Error(err), zap.Duration("retryIn", backupRetryDelay))
		}
		s.warn(text)
	}
}

// attempt takes a backup. That can last for hours, so it keeps evaluating the alarm of an earlier failure.
func (s backupScheduler) attempt(ctx context.Context, m *backup.Member) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watcher.Go(func() {
		for wait.For(ctx, time.Second) {
			if !s.observe().due() {
				s.warn("")
			}
		}
	})
	return s.take(m)
}

// take runs the backup program, and logs its output. An error includes the line with the cause.
func (p scheduledBackups) take(ctx context.Context, m *backup.Member) error {
	said, err := p.runLogged(ctx, "backup", func(out io.Writer) error { return take.Run(ctx, m, out, nil) })
	if err != nil && said != "" {
		return fmt.Errorf("%w: %s", err, said)
	}
	return err
}
