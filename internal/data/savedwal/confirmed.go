// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// An election trusts the standbys to have what they confirmed. If one has lost that WAL while its
// position was not in the store, only the former primary can show it. A primary therefore keeps the
// confirmed position in its run directory.

const (
	confirmedName     = "confirmed.json"
	confirmedInterval = time.Second
)

// confirmed is the content of the file confirmedName.
type confirmed struct {
	SystemID string `json:"systemId"`
	Timeline uint32 `json:"timeline"`
	LSN      ha.LSN `json:"lsn"`
	Wall     int64  `json:"wall,omitempty"` // when the position was noted, in Unix nanoseconds
}

// confirmedIn returns the position that enough synchronous standbys have flushed, or the zero value.
func confirmedIn(o *ha.Observation) confirmed {
	var flushed []ha.LSN
	var counted []ha.MemberID // a member can have two connections
	for _, r := range o.Receivers {
		if r.Streaming && o.Sync.Has(r.Member) && !slices.Contains(counted, r.Member) {
			flushed, counted = append(flushed, r.Flushed), append(counted, r.Member)
		}
	}
	if !o.Writable || o.Sync.K == 0 || len(flushed) < o.Sync.K {
		return confirmed{}
	}
	slices.Sort(flushed)
	return confirmed{SystemID: o.SystemID, Timeline: o.Timeline, LSN: flushed[len(flushed)-o.Sync.K]}
}

// Confirmations keeps the confirmed position on disk. The zero value is ready for use.
type Confirmations struct {
	mu      sync.Mutex
	written confirmed
	began   time.Time
	busy    bool
}

// Note handles an observation. If the file is due for an update, it passes the work to background,
// so that a slow disk does not delay the observation. A failed write is repeated with a later one.
func (c *Confirmations) Note(o *ha.Observation, runDir string, owner atomicfile.Owner, background func(func())) {
	now := confirmedIn(o)
	c.mu.Lock()
	defer c.mu.Unlock()
	advanced := now.LSN > c.written.LSN || now.Timeline != c.written.Timeline || now.SystemID != c.written.SystemID
	if now.LSN == 0 || !advanced || c.busy || time.Since(c.began) < confirmedInterval {
		return
	}
	c.busy, c.began = true, time.Now()
	now.Wall = c.began.UnixNano()
	background(func() {
		text, err := json.Marshal(now)
		if err == nil {
			err = atomicfile.Write(filepath.Join(runDir, confirmedName), text, 0o600, owner)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.busy = false; err == nil {
			c.written = now
		}
	})
}

// markConfirmed records in saved which of its commits the file shows to have been confirmed by
// standbys. It returns an error only if ctx is done.
func (s Store) markConfirmed(ctx context.Context, t Tail, saved *ha.SavedWAL) error {
	var c confirmed
	text, err := os.ReadFile(filepath.Join(s.runDir, confirmedName))
	if err != nil || json.Unmarshal(text, &c) != nil || c.Timeline != saved.Timeline {
		return nil
	}
	if t.Dir != nil && t.Dir.SystemID != 0 && c.SystemID != strconv.FormatUint(t.Dir.SystemID, 10) {
		return nil
	}
	if saved.Commits == ha.CommitsUnknown && c.LSN > saved.Fork {
		saved.LastConfirmed = c.Wall // the WAL that cannot be read may have a commit up to that time
	}
	if saved.Confirmed = saved.FirstCommit != 0 && saved.FirstCommit <= c.LSN; !saved.Confirmed {
		return nil
	}
	last, err := t.Log.LastCommitTime(ctx, saved.Fork, c.LSN)
	if !last.IsZero() {
		saved.LastConfirmed = max(saved.LastConfirmed, last.UnixNano())
	}
	return err
}
