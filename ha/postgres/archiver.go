// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"os"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/postmaster"
)

// endArchiver terminates the archiver when it is all that delays a shutdown. In a clean shutdown
// the archiver processes every pending file, so a hung archive blocks the shutdown forever while
// clients cannot write. The remaining files are archived later, at the next start as primary or by
// archiveRest.
func (e *Engine) endArchiver() {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return
	}
	pids, err := postmaster.ProcessesIn(dir, serverPrograms()...)
	if err != nil {
		return
	}
	for _, pid := range pids {
		title, err := processTitle(pid)
		if err != nil || !bytes.HasPrefix(title, []byte("postgres:")) || !bytes.Contains(title, []byte("archiver")) {
			continue
		}
		e.log.Warn("terminating the archiver, which is delaying the shutdown; the remaining WAL will be archived later", zap.Int("pid", pid))
		// Signal the process group to include the archive command: every server process is a group
		// leader.
		if err := postmaster.Signal(-pid, syscall.SIGTERM); err != nil {
			e.log.Warn("cannot terminate the archiver", zap.Error(err))
		}
	}
}
