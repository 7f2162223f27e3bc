// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/engine"
)

// noteExit reaps the server that this engine started, and records whether it has crashed.
func (e *Engine) noteExit() {
	ended, exit := e.child.Reap(serverProgram)
	e.crashes.Update(ended, exit, func(from int64) string {
		return engine.ReadLogEnd(e.collectorFile(), 0) + "\n" + engine.ReadLogEnd(e.LogFile(), from)
	})
}

// collectorFile returns the newest file in log_directory if the server wrote to it within the last
// minute, and "" otherwise.
func (e *Engine) collectorFile() (newest string) {
	c, _ := conf.Load(e.path(confFile))
	if c == nil {
		return ""
	}
	dir := cmp.Or(c.Effective()["log_directory"], "pg_log")
	if !filepath.IsAbs(dir) {
		dir = e.path(dir)
	}
	entries, _ := os.ReadDir(dir) // the collector may be off
	latest := time.Now().Add(-time.Minute)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && info.ModTime().After(latest) {
			newest, latest = filepath.Join(dir, entry.Name()), info.ModTime()
		}
	}
	return newest
}
