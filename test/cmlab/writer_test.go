// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package cmlab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

// writer is an application that knows only the virtual IP address, and inserts numbered rows.
type writer struct {
	l *lab

	mu       sync.Mutex
	rows     []int64 // acknowledged
	last     time.Time
	longest  time.Duration // between two acknowledgements
	failures int
}

func connect(ctx context.Context, address string) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, fmt.Sprintf("host=%s port=15400 user=app password=%s dbname=postgres sslmode=disable", address, appPassword))
}

// startWriter returns after the first acknowledgement. The writer stops at the end of the test.
func (l *lab) startWriter() *writer {
	l.Helper()
	w := &writer{l: l}
	var running sync.WaitGroup
	running.Go(func() { w.write(l.Context()) })
	l.Cleanup(running.Wait)
	w.measure()
	return w
}

func (w *writer) write(ctx context.Context) {
	const timeout, pause = time.Second, 20 * time.Millisecond
	var conn *pgx.Conn
	for n := int64(1); ctx.Err() == nil; n++ {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		var err error
		if conn == nil {
			conn, err = connect(attempt, virtualIP)
		}
		if err == nil {
			_, err = conn.Exec(attempt, fmt.Sprintf("INSERT INTO app.rows VALUES (%d)", n))
		}
		if err != nil && conn != nil {
			_ = conn.Close(attempt) // the connection is probably broken
			conn = nil
		}
		cancel()
		w.record(n, err)
		<-time.After(pause)
	}
}

func (w *writer) record(n int64, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.failures++
		return
	}
	if !w.last.IsZero() {
		w.longest = max(w.longest, time.Since(w.last))
	}
	w.rows, w.last = append(w.rows, n), time.Now()
}

func (w *writer) acknowledged() []int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.rows)
}

// measure waits until writes succeed. It returns the longest gap between two acknowledgements, and
// the number of failed writes, since the previous call.
func (w *writer) measure() (gap time.Duration, failures int) {
	w.l.Helper()
	before := len(w.acknowledged())
	w.l.await("writes succeed", func() error {
		if len(w.acknowledged()) < before+2 { // the first may have begun before the call
			return errors.New("no write is acknowledged")
		}
		return nil
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	gap, failures, w.longest, w.failures = w.longest.Round(10*time.Millisecond), w.failures, 0, 0
	return gap, failures
}

// report logs the effect of an event on the writer, and checks that each running host has every
// acknowledged row. It returns the longest gap.
func (w *writer) report(event string) time.Duration {
	w.l.Helper()
	gap, failures := w.measure()
	want := w.acknowledged()
	for _, h := range w.l.hosts {
		if h.first != nil {
			w.l.await(h.name+" has all acknowledged rows", func() error { return w.l.hasRows(h, want) })
		}
	}
	w.l.note("RESULT %s: longest gap %v, %d failed writes, all %d acknowledged rows present", event, gap, failures, len(want))
	return gap
}

func (l *lab) hasRows(h *host, want []int64) error {
	ctx, cancel := context.WithTimeout(l.Context(), 10*time.Second)
	defer cancel()
	conn, err := connect(ctx, h.Addr)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	rows, _ := conn.Query(ctx, "SELECT n FROM app.rows ORDER BY n") // CollectRows returns the error
	have, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	for _, n := range want {
		if _, found := slices.BinarySearch(have, n); !found {
			return errors.Join(err, fmt.Errorf("row %d is missing", n))
		}
	}
	return nil
}

// undisturbed is like report, for an event that must not fail any write.
func (w *writer) undisturbed(event string) {
	w.l.Helper()
	w.mu.Lock()
	failures := w.failures
	w.mu.Unlock()
	w.report(event)
	if failures > 0 {
		w.l.Errorf("%s: %d writes failed, want none", event, failures)
	}
}
