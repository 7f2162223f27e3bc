// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"os"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
)

// noteExit reaps the server that this engine started, and records whether it has crashed.
func (in *instance) noteExit() {
	ended, exit := in.procs.Child.Reap(gsproc.Program)
	in.crashes.Update(ended, exit, in.readLogs)
}

// readLogs returns the end of the collector's file, and the server's own output from an offset.
func (in *instance) readLogs(from int64) string {
	return engine.ReadLogEnd(in.conf.CollectorFile(), 0) + "\n" + engine.ReadLogEnd(in.dir.RunPath(logName), from)
}

// startFailure describes the last fatal error of the last start, as a suffix for a message. A thread can fail and
// leave the server hanging, so a server that has never answered may have one too.
func (in *instance) startFailure() string {
	from := in.logFrom.Load()
	if from == nil {
		return "" // the log may be that of an earlier server
	}
	log := engine.ReadLogEnd(in.dir.RunPath(logName), from.offset) + "\n" + in.collectedLog()
	if line := engine.LastFatal(log); line != "" {
		return "; its log says: " + line
	}
	return ""
}

// collectedLog returns the end of the collector's file, or "" if it has not been written since the last start.
func (in *instance) collectedLog() string {
	from := in.logFrom.Load()
	if from == nil {
		return ""
	}
	return engine.ReadLogEnd(in.conf.NewestCollectorFile(from.at), 0)
}

// logPosition is where the log of a server begins.
type logPosition struct {
	offset int64
	at     time.Time
}

// noteStart is called before a server starts.
func (in *instance) noteStart() {
	from := logPosition{at: time.Now()}
	if info, err := os.Stat(in.dir.RunPath(logName)); err == nil {
		from.offset = info.Size()
	}
	in.logFrom.Store(&from)
}
