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
	"github.com/gausskit/gausskit/internal/message/cause"
)

// FsyncOff is the warning for a server that takes part in synchronous replication while fsync is
// off.
const FsyncOff = "fsync is off: a power loss can destroy commits that this server has confirmed"

// SyncGap tracks a gap in synchronous replication: a period in which the primary acknowledged
// commits without waiting for its synchronous standbys. The gap stays open until the standbys have
// flushed those commits.
type SyncGap struct {
	mu       sync.Mutex
	server   int
	good     time.Time // last observation in which commits waited for standbys
	reported string    // cause reported through Suspect

	cause       string // cause of the open gap; empty for none
	from, until time.Time
	end         ha.LSN // WAL position at which commits began waiting for standbys again; 0 until then

	summary string // summary of the last gap that was closed
	closed  time.Time
}

const (
	// gapSettle is the time allowed for the server's processes to reload a corrected setting.
	gapSettle = 500 * time.Millisecond
	// gapShown is how long a closed gap stays in the status.
	gapShown = 2 * cause.Recheck
)

// Suspect makes the next observation record a gap in synchronous replication, with the given cause.
// Of several causes, the first that is not empty is reported.
func (g *SyncGap) Suspect(cause string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reported = cmp.Or(g.reported, cause)
}

// Observe updates the gap state from an observation of the primary, and adds the result to that
// observation. The server argument is the primary's process ID. The cause argument explains why
// commits are not waiting for standbys; it is empty if synchronous replication is working.
func (g *SyncGap) Observe(now time.Time, server int, cause string, o *ha.Observation, log *zap.Logger) {
	g.observe(now, server, cause, o, log, func(end ha.LSN) bool { return flushedBySet(o, end) })
}

// ObserveGroup is like Observe for the leader of a DCF group that has committed its WAL up to the given position. The
// cause comes from Suspect.
func (g *SyncGap) ObserveGroup(now time.Time, server int, committed ha.LSN, o *ha.Observation, log *zap.Logger) {
	g.observe(now, server, "", o, log, func(end ha.LSN) bool { return committed >= end })
}

func (g *SyncGap) observe(now time.Time, server int, cause string, o *ha.Observation, log *zap.Logger, confirmed func(ha.LSN) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.server != server {
		g.server = server
		g.good = now
		g.cause = ""
	}
	cause, g.reported = cmp.Or(cause, g.reported), ""
	switch {
	case cause != "":
		if g.cause == "" {
			g.from = g.good
		}
		g.cause = cause
		g.until = now
		g.end = 0
	case g.cause == "":
		g.good = now
	case now.Sub(g.until) < gapSettle:
	case g.end == 0:
		g.until, g.end = now, o.LSN
	}
	if g.cause != "" && g.end != 0 && confirmed(g.end) {
		g.summary = fmt.Sprintf("commits may have been acknowledged without a synchronous standby from %s to %s: %s",
			g.from.UTC().Format(time.RFC3339), g.until.UTC().Format(time.RFC3339), g.cause)
		g.cause = ""
		g.good = now
		g.closed = now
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

// flushedBySet reports whether the required number of synchronous standbys have flushed WAL up to
// lsn.
func flushedBySet(o *ha.Observation, lsn ha.LSN) bool {
	n := 0
	for _, r := range o.Receivers {
		if r.Flushed >= lsn && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}
