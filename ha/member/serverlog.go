// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"path/filepath"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/member/internal/serverlog"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// copyServerLog starts the worker for log.server. Call it before the server can start, so that its
// first lines count as new.
func (m *Member) copyServerLog() {
	c := m.Config()
	as, _ := c.host().account() // the engine has checked it
	follower := serverlog.Follower{State: filepath.Join(c.runDir(), "log-position"), Owner: as.Owner}
	collector := c.product().logFiles(c.DataDir)
	emit := func(line string) { // bypasses log.level, because the server has its own
		_ = m.log.Core().Write(zapcore.Entry{Time: time.Now(), LoggerName: "server", Message: line}, nil) // there is no other log to report to
	}
	wasOn, failed := true, false
	step := func() {
		var err error
		on := m.Config().Log.Server
		if on {
			err = follower.Copy(append([]string{m.engine.LogFile()}, collector()...), emit)
		} else if wasOn {
			err = follower.Forget()
		}
		if err != nil && !failed {
			m.log.Warn("cannot save the position in the server's log; lines may be repeated after a restart", zap.Error(err))
		}
		wasOn, failed = on, err != nil
	}
	step()
	m.workers.Go(func() {
		for wait.For(m.life, time.Second/2) {
			step()
		}
		step() // the lines of the shutdown
	})
}

// ServerLogs returns the files that the database server currently logs to. They can contain secrets and rows.
func (c *Config) ServerLogs() []string {
	if c.Witness {
		return nil
	}
	return append([]string{filepath.Join(c.runDir(), "server.log")}, c.product().logFiles(c.DataDir)()...)
}
