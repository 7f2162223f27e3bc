// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
)

const confirmedInterval = time.Second

// Confirmations keeps the confirmed position on disk. The zero value is ready for use.
type Confirmations struct {
	mu      sync.Mutex
	written custody.Confirmed
	began   time.Time
	busy    bool
}

// Note handles an observation. If the file is due for an update, it passes the work to background,
// so that a slow disk does not delay the observation. A failed write is repeated with a later one.
func (c *Confirmations) Note(o *ha.Observation, ledger *custody.Ledger, background func(func(context.Context))) {
	now := gate.ConfirmedIn(o)
	c.mu.Lock()
	defer c.mu.Unlock()
	advanced := now.LSN > c.written.LSN || now.Timeline != c.written.Timeline || now.SystemID != c.written.SystemID
	if now.LSN == 0 || !advanced || c.busy || time.Since(c.began) < confirmedInterval {
		return
	}
	c.busy, c.began = true, time.Now()
	now.Wall = c.began.UnixNano()
	background(func(context.Context) {
		err := ledger.NoteConfirmed(now)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.busy = false
		if err == nil {
			c.written = now
		}
	})
}
