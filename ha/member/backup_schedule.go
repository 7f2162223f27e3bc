// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/ha/member/internal/schedule"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	alarmBackupFailed ha.AlarmCode = "backup-failed"
	backupRetryDelay               = time.Minute
)

func (k *checker) backupSchedule() {
	if text := k.c.BackupSchedule; text != "" {
		_, err := schedule.Parse(text)
		k.add(err != nil, "backupSchedule", "%q: %v", text, err)
		k.add(len(k.c.Backup.Run) == 0 && !k.c.hasRepository(), "backupSchedule", "needs backup.run")
	}
}

// scheduledBackups is the part that takes the backups of backupSchedule while this member is the primary.
type scheduledBackups struct {
	config func() *Config
	node   localNode
	clock  func() clocks.Verdict
	log    *zap.Logger
}

func (p scheduledBackups) run(ctx context.Context) {
	take := func(c *Config) error { return p.take(ctx, c) }
	backupScheduler{observe: p.observe, take: take, warn: p.warn, log: p.log}.run(ctx)
}

func (p scheduledBackups) warn(text string) {
	if !p.config().hasRepository() { // repositoryUpkeep then keeps the alarm
		p.node.Warn(alarmBackupFailed, text)
	}
}

// backupState is the input of a backupScheduler.
type backupState struct {
	config      *Config
	responsible bool      // the member is the primary, and has a schedule
	takesWrites bool      // and its clock agrees with the others
	system      string    // the cluster's database; empty if it is not known
	last        time.Time // its last backup on any member
}

func (p scheduledBackups) observe() backupState {
	b, local := backupState{config: p.config()}, p.node.Status()
	b.responsible = b.config.BackupSchedule != "" && roleOf(local.State) == "primary"
	if b.responsible {
		s, _ := p.node.Cluster() // empty until the store has been read
		b.system, b.takesWrites = s.SystemID, local.TakesWrites && p.clock().MaySchedule()
		results := newerBackups(ha.Backups{}, s.Backups, time.Now().Add(repository.ClockTolerance))
		for i := range s.Members { // the cluster's value is the latest, which may be in the future
			if m := &s.Members[i].Status; m.SystemID == s.SystemID {
				results = newerBackups(results, m.Backups, time.Now().Add(repository.ClockTolerance))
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
	times, err := schedule.Parse(b.config.BackupSchedule)
	return err == nil && times.Due(b.last, time.Now())
}

// backupScheduler takes a backup when one is due. After a failure, it keeps an alarm raised until none is due.
type backupScheduler struct {
	observe func() backupState
	take    func(*Config) error
	warn    func(text string)
	log     *zap.Logger
}

func (s backupScheduler) run(ctx context.Context) {
	var (
		failed  *Config // the configuration with which the last backup failed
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
func (s backupScheduler) attempt(ctx context.Context, c *Config) error {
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
	return s.take(c)
}

// take runs the backup program, and logs its output. An error includes the last line.
func (p scheduledBackups) take(ctx context.Context, c *Config) error {
	last, err := runLogged(p.log, "backup", func(out io.Writer) error { return c.RunBackup(ctx, out) })
	if err != nil && last != "" {
		return fmt.Errorf("%w: %s", err, last)
	}
	return err
}

// runLogged runs a scheduled task, logs its output, and returns the last line.
func runLogged(log *zap.Logger, task string, run func(out io.Writer) error, fields ...zap.Field) (last string, err error) {
	log.Info("starting a scheduled "+task, fields...)
	began := time.Now()
	from, to := io.Pipe()
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewReader(from); ; {
			line, _, err := lines.ReadLine() // splits a long line
			if err != nil {
				return
			}
			if text := strings.TrimSpace(string(line)); text != "" {
				last = text
				log.Named("backup").Info(text)
			}
		}
	})
	err = run(to)
	_ = to.Close() // never fails
	reader.Wait()
	if err == nil {
		log.Info("finished the scheduled "+task, zap.Duration("took", time.Since(began).Round(time.Millisecond)))
	}
	return last, err
}

// alarmText returns an error as one line of limited length.
func alarmText(err error) string { return fmt.Sprintf("%.300s", strings.Join(lines(err), "; ")) }
