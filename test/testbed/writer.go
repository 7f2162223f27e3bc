// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"fmt"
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

// Client reads and writes the database.
type Client interface {
	Inserter
	// Rows returns the sorted numbers of all rows on the primary. It uses its own connection, so
	// any goroutine may call it.
	Rows(ctx context.Context) ([]int64, error)
}

// Writer is an application that inserts numbered rows sequentially, and records each
// acknowledgement in the ledger.
type Writer struct {
	To     Inserter
	Ledger *Ledger
	Pace   time.Duration // pause after an acknowledgement
	Rest   time.Duration // pause after a failure
	Limit  time.Duration // timeout for one write, including the connection

	// Failed is called when a write fails. For consecutive failures, it is called only once.
	Failed func(n int64, err error)
	// Acknowledged is called for every acknowledgement, with the time since the previous one.
	Acknowledged func(a Ack, gap time.Duration)

	Gaps  Gaps
	acked Latest[int64] // number of the newest acknowledged row
	begun atomic.Int64  // number of the newest row that was sent
}

// Write inserts rows until ctx is done.
func (w *Writer) Write(ctx context.Context) {
	failing := false
	for ctx.Err() == nil {
		n := w.Ledger.Number()
		w.begun.Store(n)
		limited, cancel := context.WithTimeout(ctx, w.Limit)
		ack, err := w.To.Insert(limited, n)
		cancel()
		if err == nil {
			failing = false
			w.acknowledged(ack)
			Wait(ctx, w.Pace)
			continue
		}
		if !failing && w.Failed != nil && ctx.Err() == nil {
			w.Failed(n, err)
		}
		failing = true
		Wait(ctx, w.Rest)
	}
	w.To.Close()
}

func (w *Writer) acknowledged(a Ack) {
	w.Ledger.Acknowledged(a)
	gap := w.Gaps.Add(a.When.To)
	if w.Acknowledged != nil {
		w.Acknowledged(a, gap)
	}
	w.acked.Update(func(last *int64) { *last = a.N })
}

// Newest returns the number of the newest acknowledged row, or 0.
func (w *Writer) Newest() int64 { return w.acked.Get() }

// AwaitWrite waits for the acknowledgement of a write that started after the call.
func (w *Writer) AwaitWrite(ctx context.Context) error {
	sent := w.begun.Load()
	if _, err := w.acked.Await(ctx, func(n *int64) bool { return *n > sent }); err != nil {
		return fmt.Errorf("wait for a write: %w", err)
	}
	return nil
}
