// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logqueue_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/host/logqueue"
)

// destination blocks until open is closed, and fails while err is set.
type destination struct {
	open chan struct{}
	err  error
	text strings.Builder
}

func (d *destination) Write(line []byte) (int, error) {
	if <-d.open; d.err != nil {
		return 0, d.err
	}
	return d.text.Write(line)
}

func notice(dropped int) []byte { return fmt.Appendf(nil, "dropped %d\n", dropped) }

func TestHangingDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &destination{open: make(chan struct{})}
		w, began := &logqueue.Writer{Out: out, Notice: notice}, time.Now()
		var want strings.Builder
		for i := range 1030 {
			if fmt.Fprintf(w, "%1023d\n", i); i <= 1024 { // one line is being written, and 1 MiB is queued
				fmt.Fprintf(&want, "%1023d\n", i)
			}
		}
		if waited := time.Since(began); waited != 20*time.Millisecond {
			t.Errorf("all writes waited for %v, want 20ms", waited)
		}
		close(out.open)
		if err := w.Sync(); err != nil || out.text.String() != want.String()+"dropped 5\n" {
			t.Errorf("Sync = %v, with %d bytes written; want the first %d bytes and a notice", err, out.text.Len(), want.Len())
		}
	})
}

func TestFailingDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &destination{open: make(chan struct{}), err: syscall.ENOSPC}
		close(out.open)
		w := &logqueue.Writer{Out: out, Notice: notice}
		if _, err := fmt.Fprintln(w, "first"); err != nil {
			t.Errorf("Write to a full disk = %v, want no error", err)
		}
		out.err = nil
		fmt.Fprintln(w, "second")
		if got, want := out.text.String(), "second\ndropped 1\n"; got != want {
			t.Errorf("log = %q, want %q", got, want)
		}
	})
}
