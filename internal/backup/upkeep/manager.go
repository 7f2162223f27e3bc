// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Node is the member's [ha.Node].
type Node interface {
	// Status returns the member's own state.
	Status() ha.LocalStatus
	// Cluster returns the status as of the last read of the store, and false before the first.
	Cluster() (ha.ClusterStatus, bool)
	// Warn raises an alarm, or clears it if the text is empty.
	Warn(code ha.AlarmCode, text string)
	// BeginWork shows a job in the status until end is called.
	BeginWork(what string) (progress func(string), end func())
}

// Clock says what this host may do by its wall clock.
type Clock interface {
	// MaySchedule reports whether the host may start what is due.
	MaySchedule() bool
	// MayExpire reports whether the host may delete what is too old.
	MayExpire() bool
	// Contradicted reports whether other hosts show that the clock is wrong, or may be.
	Contradicted() bool
}

// Manager is what the jobs need from a running member. All fields are required.
type Manager struct {
	// Member returns the current configuration. The result changes only with a reload.
	Member func() *backup.Member
	Node   Node
	Clock  func() Clock
	// InCharge reports whether the manager may change the server.
	InCharge func() bool
	// Reloads excludes reloads of the configuration. WriteParameters needs that lock.
	Reloads sync.Locker
	// WriteParameters gives the server the parameters of the current configuration.
	WriteParameters func(context.Context) error
	Log             *zap.Logger
}

// Jobs returns functions that run concurrently until their context is done.
func (g Manager) Jobs() []func(context.Context) {
	m := g.Member()
	archiving := &archiving{Manager: g, configured: m.HasRepository() && !m.Engine.Traits().ManagerArchives}
	return []func(context.Context){gapWatch{g}.run, resultCopier{g}.run, scheduledBackups{g}.run, archiving.run, duties{g}.run}
}

// The alarms, besides [ha.AlarmArchiveFailing].
const (
	alarmBackupFailed      ha.AlarmCode = "backup-failed"
	alarmArchiveNotOwned   ha.AlarmCode = "archive-not-owned"
	alarmArchiveDamaged    ha.AlarmCode = "archive-damaged"
	alarmBackupsUnrelated  ha.AlarmCode = "backups-unrelated"
	alarmBackupInFuture    ha.AlarmCode = "backup-in-future"
	alarmRecoveryPointLate ha.AlarmCode = "recovery-point-late"
)

// alarmText returns an error as one line of limited length, or "" for nil.
func alarmText(err error) string {
	if err == nil {
		return ""
	}
	return fmt.Sprintf("%.300s", strings.ReplaceAll(err.Error(), "\n", "; "))
}

// taskOutput is the output of a scheduled task, and a [repository.ProgressWriter].
type taskOutput struct {
	io.Writer
	progress func(string)
}

// Progress shows the text in the status.
func (o taskOutput) Progress(text string) { o.progress(text) }

// runLogged runs a scheduled task, shows it in the status, logs its output, and returns the line that names the cause of a failure, or else the last.
func (g Manager) runLogged(ctx context.Context, task string, run func(out io.Writer) error, fields ...zap.Field) (said string, err error) {
	log, began := g.Log, time.Now()
	log.Info("starting a scheduled "+task, fields...)
	progress, end := g.Node.BeginWork("a scheduled " + task)
	defer end()
	from, to := io.Pipe()
	var tail []string
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewReader(from); ; {
			line, _, err := lines.ReadLine() // splits a long line
			if err != nil {
				return
			}
			if text := strings.TrimSpace(string(line)); text != "" {
				tail = append(tail[max(0, len(tail)-50):], text)
				log.Named("backup").Info(text)
			}
		}
	})
	err = run(taskOutput{to, progress})
	_ = to.Close() // never fails
	reader.Wait()
	switch took := zap.Duration("took", time.Since(began).Round(time.Millisecond)); {
	case err == nil:
		log.Info("finished the scheduled "+task, took)
	case ctx.Err() != nil: // no alarm reports that
		log.Info("interrupted the scheduled "+task+", because the member is stopping or its role has changed", took)
	}
	output := strings.Join(tail, "\n")
	return cmp.Or(excerpt.Cause(output), excerpt.LastLine(output)), err
}
