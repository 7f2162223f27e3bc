// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// FsyncOff is the warning for a server that takes part in synchronous replication while fsync is
// off.
const FsyncOff = "fsync is off: a power loss can destroy commits that this server has confirmed"

// SyncGap tracks the period in which a primary acknowledged commits without its
// synchronous standbys. The gap stays open until they have flushed those commits.
type SyncGap struct {
	mu       sync.Mutex
	server   int
	good     time.Time // last observation in which commits waited for standbys
	reported string    // cause reported through Suspect

	cause       string // cause of the open gap; empty for none
	from, until time.Time
	end         ha.LSN // end of the WAL when the gap ended; 0 while the gap lasts

	summary string // summary of the last gap that was closed
	closed  time.Time
}

const (
	// gapSettle is how long the server's processes get to read a repaired setting.
	gapSettle = 500 * time.Millisecond
	// gapShown is how long a closed gap stays in the status.
	gapShown = 10 * time.Minute
)

// Suspect makes the next observation record a gap in synchronous replication, with the given cause.
func (g *SyncGap) Suspect(cause string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reported = cause
}

// Observe updates the gap from one observation of the primary with this process ID, and records the
// result in that observation. The cause argument says why commits currently do not wait for
// standbys, and is empty if they do wait.
func (g *SyncGap) Observe(now time.Time, server int, cause string, o *ha.Observation, log *zap.Logger) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.server != server {
		g.server, g.good, g.cause = server, now, ""
	}
	cause, g.reported = cmp.Or(cause, g.reported), ""
	switch {
	case cause != "":
		if g.cause == "" {
			g.from = g.good
		}
		g.cause, g.until, g.end = cause, now, 0
	case g.cause == "":
		g.good = now
	case now.Sub(g.until) < gapSettle:
	case g.end == 0:
		g.until, g.end = now, o.LSN
	}
	if g.cause != "" && g.end != 0 && flushedBySet(o, g.end) {
		g.summary = fmt.Sprintf("commits may have been acknowledged without a synchronous standby from %s to %s: %s",
			g.from.UTC().Format(time.RFC3339), g.until.UTC().Format(time.RFC3339), g.cause)
		g.cause, g.good, g.closed = "", now, now
		log.Warn("synchronous replication is restored; " + g.summary)
	}
	if g.cause != "" {
		o.Unconfirmed = true
		o.Warnings = o.Warnings.Put(ha.Warning{Code: ha.AlarmUnconfirmedCommits, Since: g.from,
			Text: "acknowledged commits may be missing on the synchronous standbys: " + g.cause})
	} else if g.summary != "" && now.Sub(g.closed) < gapShown {
		o.Warnings = o.Warnings.With(ha.AlarmSyncRestored, g.summary)
	}
}

// flushedBySet reports whether K members of the synchronous set have flushed up to lsn.
func flushedBySet(o *ha.Observation, lsn ha.LSN) bool {
	n := 0
	for _, r := range o.Receivers {
		if r.Flushed >= lsn && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}
