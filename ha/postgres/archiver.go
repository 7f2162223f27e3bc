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

// endArchiver ends the archiver of a server that has nothing else to do before it is
// gone. In an orderly stop it archives all that waits, however long that takes, and
// with an archive that hangs the stop never ends; nobody can write meanwhile. What is
// left over is archived later: by the next start of a primary, or see archiveRest.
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
		// With its command: each process of the server leads a group.
		if err := postmaster.Signal(-pid, syscall.SIGTERM); err != nil {
			e.log.Warn("cannot terminate the archiver", zap.Error(err))
		}
	}
}
