// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
)

// A standby closes every connection until it has replayed enough WAL to be consistent, as after a copy. A restart would
// repeat that replay, but is the only help for a server that waits for WAL which does not arrive. No view shows the
// position meanwhile, so the open WAL segments are the sign of progress.

// firstReplayPatience is how long one segment may take. It doubles after each restart, so a slow replay finishes too.
const firstReplayPatience = time.Minute

// initialReplay tracks the progress of that replay.
type initialReplay struct {
	mu       sync.Mutex
	pid      int
	segment  string    // the latest that the server has had open
	since    time.Time // when it was first seen
	patience time.Duration
	givenUp  bool
}

// advances records a server's latest open segment, and reports whether the server should be left running.
func (r *initialReplay) advances(pid int, segment string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if pid != r.pid {
		r.patience *= 2
		if !r.givenUp {
			r.patience = firstReplayPatience
		}
		r.pid = pid
		r.segment, r.since = segment, now
	}
	if segment > r.segment {
		r.segment, r.since = segment, now
	}
	r.givenUp = now.Sub(r.since) > r.patience
	return !r.givenUp
}

// replaysFor reports whether a query has failed because the server is still in that replay, and already has the given upstream.
func (fo *follower) replaysFor(ctx context.Context, up ha.Upstream, failure error) bool {
	if !errors.Is(failure, gausspgx.ErrCut) && !answers(failure) {
		return false
	}
	configured, err := fo.dir.ReadUpstream()
	if err != nil || configured.Address != up.Address || !fo.control.recovering(ctx) {
		return false
	}
	srv, err := gsproc.Find(fo.cfg.DataDir)
	return err == nil && srv.PID != 0 && fo.replay.advances(srv.PID, latestOpenSegment(srv.PID), time.Now())
}

var segmentFileName = regexp.MustCompile(`^[0-9A-F]{24}$`) // read-only

// latestOpenSegment returns the name of the latest WAL segment that a process has open, or "" if that is unknown.
func latestOpenSegment(pid int) (latest string) {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	files, _ := os.ReadDir(dir) // without them, only the patience applies
	for _, file := range files {
		path, _ := os.Readlink(filepath.Join(dir, file.Name())) // it may have been closed
		if name := filepath.Base(path); segmentFileName.MatchString(name) {
			latest = max(latest, name)
		}
	}
	return latest
}
