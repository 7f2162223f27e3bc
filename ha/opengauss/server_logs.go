// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// By default the server never deletes a log, and its logs share the volume with the data.
const (
	maxCollectorSize = 1 << 30   // of all files in log_directory
	maxSideLogSize   = 256 << 20 // of each of the sideLogs
	maxOutputSize    = 64 << 20  // of server.log, which gets everything if logging_collector is off
)

// sideLogs are the directories of the server's other logs, which have a directory for each node name (syslogger.h).
var sideLogs = [...]string{"gs_profile", "sql_monitor", "asp_data", "pg_perf"} // read-only

// logLimiter limits the size of the server's logs. Only the inspection uses it.
type logLimiter struct{ checked time.Time }

// limit acts at most once a minute. It leaves a log_directory for which the user has chosen a place or a limit.
func (l *logLimiter) limit(in *instance) {
	if time.Since(l.checked) < time.Minute || !in.hasRunServer() {
		return
	}
	l.checked = time.Now()
	if err := engine.RotateLog(in.dir.RunPath(logName), maxOutputSize); err != nil {
		in.log.Warn("cannot rotate the server's log", zap.String("file", in.dir.RunPath(logName)), zap.Error(err))
	}
	for _, name := range sideLogs {
		nodes, _ := os.ReadDir(in.dir.Path(name)) // the server creates the directory when it needs it
		for _, node := range nodes {
			pruneLogs(in, filepath.Join(in.dir.Path(name), node.Name()), maxSideLogSize)
		}
	}
	c, err := in.conf.Load()
	if err != nil {
		return // the settings in force are unknown
	}
	settings := c.Effective()
	dir, inside := in.dir.Locate(cmp.Or(settings["log_directory"], gsdata.DefaultLogDir))
	if _, limited := settings["log_max_size"]; limited || !inside {
		return
	}
	pruneLogs(in, dir, maxCollectorSize)
}

// hasRunServer reports whether an engine, and not only another tool, has started this member's server.
func (in *instance) hasRunServer() bool {
	if in.shared == nil {
		return !in.conf.IsUnmanaged()
	}
	found, _ := engine.Exists(in.dir.RunPath(logName)) // in doubt, the files stay as they are
	return found
}

// pruneLogs deletes the oldest logs in a directory, unless it is a link to another place.
func pruneLogs(in *instance, dir string, limit int64) {
	if in.dir.LinkedElsewhere(dir) != "" {
		return
	}
	deleted, err := in.dir.PruneLogs(dir, limit)
	if len(deleted) > 0 {
		in.log.Info("deleted the server's oldest logs, because they exceeded the limit",
			zap.String("directory", dir), zap.Int64("limitMiB", limit>>20), zap.Strings("files", deleted))
	}
	if err != nil {
		in.log.Warn("cannot delete the server's oldest logs", zap.Error(err))
	}
}
