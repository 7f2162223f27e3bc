// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/schedule"
	"github.com/gausskit/gausskit/internal/wait"
)

const (
	alarmBackupFailed ha.AlarmCode = "backup-failed"
	backupRetryDelay               = time.Minute
)

func (k *checker) backupSchedule() {
	if text := k.c.BackupSchedule; text != "" {
		_, err := schedule.Parse(text)
		k.add(err != nil, "backupSchedule", "%q: %v", text, err)
		k.add(len(k.c.Backup.Run) == 0, "backupSchedule", "needs backup.run")
	}
}

// scheduleBackups takes the backups of backupSchedule while this member is the primary.
func (m *Member) scheduleBackups() {
	var (
		failed  *Config // the configuration with which the last backup failed
		retryAt time.Time
		taken   struct { // the last success, which the cluster's status shows only later
			system string
			at     time.Time
		}
	)
	for wait.For(m.life, time.Second) {
		c := m.Config()
		if c.BackupSchedule == "" || roleOf(m.node.Status().State) != "primary" {
			failed = nil
			m.node.Warn(alarmBackupFailed, "")
			continue
		}
		s, known := m.node.Cluster()
		times, err := schedule.Parse(c.BackupSchedule)
		if err != nil || !known || s.SystemID == "" || !m.node.Status().TakesWrites {
			continue
		}
		var last time.Time
		if s.Backups.Last != 0 {
			last = time.Unix(0, s.Backups.Last)
		}
		if taken.system == s.SystemID && taken.at.After(last) {
			last = taken.at
		}
		if !times.Due(last, time.Now()) {
			m.node.Warn(alarmBackupFailed, "")
			continue
		}
		if c == failed && time.Now().Before(retryAt) {
			continue
		}
		text := ""
		if err := m.takeBackup(c); err == nil {
			failed, taken.system, taken.at = nil, s.SystemID, time.Now()
		} else if m.life.Err() == nil {
			failed, retryAt, text = c, time.Now().Add(backupRetryDelay), "the scheduled backup failed: "+alarmText(err)
			m.log.Error("the scheduled backup failed", zap.Error(err), zap.Duration("retryIn", backupRetryDelay))
		}
		m.node.Warn(alarmBackupFailed, text)
	}
}

// takeBackup runs the backup program, and logs its output. An error includes the last line.
func (m *Member) takeBackup(c *Config) error {
	m.log.Info("starting a scheduled backup")
	began, last := time.Now(), ""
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
				m.log.Named("backup").Info(text)
			}
		}
	})
	err := c.RunBackup(m.life, to)
	_ = to.Close() // never fails
	reader.Wait()
	if err != nil && last != "" {
		return fmt.Errorf("%w: %s", err, last)
	} else if err == nil {
		m.log.Info("finished the scheduled backup", zap.Duration("took", time.Since(began).Round(time.Millisecond)))
	}
	return err
}

// alarmText returns an error as one line of limited length.
func alarmText(err error) string { return fmt.Sprintf("%.300s", strings.Join(lines(err), "; ")) }
