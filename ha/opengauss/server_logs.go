// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// By default the server never deletes a log, and its logs share the volume with the data.
const (
	maxCollectorSize = 1 << 30  // of all files in log_directory
	maxOutputSize    = 64 << 20 // of server.log, which gets everything if logging_collector is off
)

// logLimiter limits the size of the server's logs. Only the inspection uses it.
type logLimiter struct{ checked time.Time }

// limit acts at most once a minute. It leaves a log_directory for which the user has chosen a place or a limit.
func (l *logLimiter) limit(in *instance) {
	if time.Since(l.checked) < time.Minute || in.conf.IsUnmanaged() {
		return
	}
	l.checked = time.Now()
	if err := engine.RotateLog(in.dir.RunPath(logName), maxOutputSize); err != nil {
		in.log.Warn("cannot rotate the server's log", zap.String("file", in.dir.RunPath(logName)), zap.Error(err))
	}
	c, err := in.conf.Load()
	if err != nil {
		return // the settings in force are unknown
	}
	settings := c.Effective()
	dir, inside := in.dir.Locate(cmp.Or(settings["log_directory"], gsdata.DefaultLogDir))
	if _, limited := settings["log_max_size"]; limited || !inside || in.dir.LinkedElsewhere(dir) != "" {
		return
	}
	deleted, err := in.dir.PruneLogs(dir, maxCollectorSize)
	if len(deleted) > 0 {
		in.log.Info("deleted the server's oldest logs, because they exceeded 1 GiB", zap.String("directory", dir), zap.Strings("files", deleted))
	}
	if err != nil {
		in.log.Warn("cannot delete the server's oldest logs", zap.Error(err))
	}
}

// setLogsAside moves the logs that a build would destroy out of the data directory. A full build leaves only pg_log
// (pg_build.cpp: DeleteSubDataDir), and a rewind only a log_directory that is a plain name (fetch.cpp: recurse_dir).
func (in *instance) setLogsAside(full bool) error {
	c, _ := in.conf.Load() // a member without the file has no logs
	if c == nil {
		return nil
	}
	value := cmp.Or(c.Effective()["log_directory"], gsdata.DefaultLogDir)
	dir, inside := in.dir.Locate(value)
	survives := value == gsdata.DefaultLogDir || (!full && !strings.Contains(value, "/"))
	if survives || !inside || in.dir.LinkedElsewhere(dir) != "" {
		return nil
	}
	to := in.dir.Lasting("replaced-logs-" + timeSuffix())
	if err := in.moveRecords(dir, to, true, "set aside the server's logs, which the build would delete"); err != nil {
		return fmt.Errorf("cannot move the server's logs out of the data directory: %w", err)
	}
	return nil
}
