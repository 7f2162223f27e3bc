// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Inserter writes to the database. It is not safe for concurrent use.
type Inserter interface {
	// Insert writes row n. On success the row is acknowledged, and the Ack names the server. After
	// an error the outcome is unknown.
	Insert(ctx context.Context, n int64) (Ack, error)
	// Close closes the connection.
	Close()
}

// Writer is an application that inserts numbered rows sequentially, and records each
// acknowledgement in the ledger.
type Writer struct {
	To     Inserter
	Ledger *Ledger
	Pace   time.Duration // pause after an acknowledgement
	Rest   time.Duration // pause after a failure
	Limit  time.Duration // timeout for one write, including the connection; 0 is none
	// Gate is held during each write until its outcome is recorded, so that a test can pause the
	// writer. It may be nil.
	Gate sync.Locker

	// Failed is called when a write fails. For consecutive failures, it is called only once.
	Failed func(n int64, err error)
	// Acknowledged is called for every acknowledgement, with the time since the previous one.
	Acknowledged func(a Ack, gap time.Duration)

	Gaps  Gaps
	acked atomic.Int64 // number of the newest acknowledged row
	begun atomic.Int64 // number of the newest row that was sent
}

// Write inserts rows until ctx is done.
func (w *Writer) Write(ctx context.Context) {
	failing := false
	for ctx.Err() == nil {
		n, err := w.writeRow(ctx)
		if err == nil {
			failing = false
			pause(ctx, w.Pace)
			continue
		}
		if !failing && w.Failed != nil && ctx.Err() == nil {
			w.Failed(n, err)
		}
		failing = true
		pause(ctx, w.Rest)
	}
	w.To.Close()
}

func (w *Writer) writeRow(ctx context.Context) (n int64, err error) {
	if w.Gate != nil {
		w.Gate.Lock()
		defer w.Gate.Unlock()
	}
	if w.Limit > 0 {
		limited, cancel := context.WithTimeout(ctx, w.Limit)
		defer cancel()
		ctx = limited
	}
	n = w.Ledger.Number()
	w.begun.Store(n)
	ack, err := w.To.Insert(ctx, n)
	if err == nil {
		w.acknowledged(ack)
	}
	return n, err
}

func (w *Writer) acknowledged(a Ack) {
	w.Ledger.Acknowledged(a)
	gap := w.Gaps.Add(a.When.To)
	if w.Acknowledged != nil {
		w.Acknowledged(a, gap)
	}
	w.acked.Store(a.N)
}

// Newest returns the number of the newest acknowledged row, or 0.
func (w *Writer) Newest() int64 { return w.acked.Load() }

// AwaitWrite waits for the acknowledgement of a write that started after the call.
func (w *Writer) AwaitWrite(ctx context.Context) error {
	sent := w.begun.Load()
	for w.acked.Load() <= sent {
		if ctx.Err() != nil {
			return fmt.Errorf("wait for a write: %w", context.Cause(ctx))
		}
		pause(ctx, 5*time.Millisecond)
	}
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
