// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/host/monotime"
)

// replies tracks how long each standby has been silent. The primary does not report this directly:
// it shows a standby as streaming until wal_sender_timeout expires, and the reply timestamp comes
// from the standby's clock. However, if that timestamp changes between two observations, a reply
// must have arrived between them. Standbys reply once every wal_receiver_status_interval.
type replies struct {
	clock monotime.Clock
	mu    sync.Mutex
	last  time.Duration // time of the previous query; 0 if none
	of    map[int]reply // keyed by WAL sender process ID
}

// reply is the latest reply on a connection.
type reply struct {
	stamp string
	heard time.Duration // the reply arrived after this time
}

// unknownSilence is how long a standby is assumed to have been silent if the time of its last reply
// is unknown.
const unknownSilence = time.Hour

// update computes, for each receiver of a primary, the longest time that may have passed since its
// last reply. It reports whether the server provides reply times.
func (r *replies) update(asked time.Duration, receivers []receiver) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := make(map[int]reply, len(receivers))
	reports := true
	for i := range receivers {
		v := &receivers[i]
		at, known := r.of[v.connection]
		switch {
		case v.reply == "":
			reports = reports && !v.Streaming // versions before 12 report no reply time
		case r.last == 0:
			at = reply{v.reply, -unknownSilence}
		case !known || at.stamp != v.reply:
			at = reply{v.reply, r.last}
		}
		now[v.connection] = at
		v.Silent = asked - at.heard
	}
	r.last, r.of = asked, now
	return reports
}
