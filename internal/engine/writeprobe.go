// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

// DefaultSlowWrite is the default duration at which a write counts as slow.
const DefaultSlowWrite = time.Second

// Spill is a query that has to write a temporary file when work_mem is 64 kB.
const Spill = "SELECT count(*) FROM generate_series(1, 40000)"

// WriteProbe checks whether a server can write, using one session and one query at a time. Its
// Check method can be used in an ha.Probe.
type WriteProbe[C comparable] struct {
	Slow    time.Duration   // how long a check may take before the server is suspect
	Life    context.Context // canceled when the engine is closed
	Workers *sync.WaitGroup // tracks the goroutines that the engine waits for
	Runs    func() (bool, error)
	Connect func(context.Context) (C, error)
	Wire    func(C) *pgconn.PgConn
	Write   func(context.Context, C) (detail string, err error) // performs the test write and returns a description of it

	// Owned by the goroutine that runs the check.
	conn C
	keep func() bool // stops the callback that closes conn when the engine is closed

	mu    sync.Mutex
	asked *pendingWrite // the pending check, or nil
}

// pendingWrite is a check in progress.
type pendingWrite struct {
	began  time.Time
	done   chan struct{}
	err    error // valid once done is closed
	detail string
}

// Check starts a check, or waits for the pending one.
func (w *WriteProbe[C]) Check(ctx context.Context) (ha.ProbeVerdict, string) {
	const closed = "the engine is closed"
	runs, err := w.Runs()
	switch {
	case w.Life.Err() != nil:
		return ha.ProbeUnknown, closed
	case err != nil:
		return ha.ProbeUnknown, err.Error()
	case !runs:
		return ha.ProbeUnknown, "the server is not running"
	}
	q := w.ask()
	select {
	case <-q.done:
	case <-w.Life.Done():
		return ha.ProbeUnknown, closed
	case <-ctx.Done():
		return ha.ProbeDead, fmt.Sprintf("no answer for %v", time.Since(q.began).Round(100*time.Millisecond))
	}
	if q.err != nil {
		return classifyWrite(q.err)
	}
	took := time.Since(q.began)
	detail := fmt.Sprintf("%s in %v", q.detail, took.Round(100*time.Microsecond))
	if took >= w.Slow {
		return ha.ProbeSuspect, detail
	}
	return ha.ProbeHealthy, detail
}

// ask starts the check in a new goroutine. Closing the engine waits for that goroutine.
func (w *WriteProbe[C]) ask() *pendingWrite {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.asked != nil {
		return w.asked
	}
	q := &pendingWrite{began: time.Now(), done: make(chan struct{})}
	w.asked = q
	w.Workers.Go(func() {
		q.detail, q.err = w.write(w.Life)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.asked = nil
		close(q.done)
	})
	return q
}

// write runs the check, reconnecting if the session has been lost since the previous check.
func (w *WriteProbe[C]) write(ctx context.Context) (detail string, err error) {
	var none C
	known := w.conn != none
	detail, err = w.writeOnce(ctx)
	if err != nil && known && w.conn == none && ctx.Err() == nil {
		detail, err = w.writeOnce(ctx)
	}
	return detail, err
}

func (w *WriteProbe[C]) writeOnce(ctx context.Context) (detail string, err error) {
	var none C
	if w.conn == none {
		if w.conn, err = w.Connect(ctx); err != nil {
			w.conn = none
			return "", err
		}
		wire := w.Wire(w.conn).Conn()
		w.keep = context.AfterFunc(w.Life, func() { _ = wire.Close() })
	}
	defer func() {
		if wire := w.Wire(w.conn); wire.IsClosed() {
			w.keep()
			_ = wire.Conn().Close()
			w.conn = none
		}
	}()
	return w.Write(ctx, w.conn)
}

// ErrUnwritable wraps a server's report that it cannot create a file in a directory, for example on
// a file system that has become read-only. It is unrelated to the session's privileges.
var ErrUnwritable = errors.New("cannot create a file")

// classifyWrite converts an error to a probe verdict. If the error is inconclusive, the verdict is
// "unknown", because only a definite write failure may trigger a failover.
func classifyWrite(err error) (ha.ProbeVerdict, string) {
	var answer *pgconn.PgError
	if !errors.As(err, &answer) {
		return ha.ProbeUnknown, err.Error()
	}
	text := fmt.Sprintf("%s (%s)", answer.Message, answer.Code)
	class := answer.Code[:min(2, len(answer.Code))]
	switch {
	case answer.Code == "53300":
		return ha.ProbeSuspect, text
	case class == "53", class == "58", class == "XX", errors.Is(err, ErrUnwritable):
		return ha.ProbeDead, text
	}
	return ha.ProbeUnknown, text
}
