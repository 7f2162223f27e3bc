// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

// writeTransactions adds transactions whose commits have a time that no other call uses.
func writeTransactions(b *waltest.Builder, r *rand.Rand, count int) (end wal.LSN) {
	for range count {
		b.Change(8 + r.IntN(3000))
		end = b.CommitAt(time.Unix(1e9+r.Int64N(1e9), 0))
	}
	return end
}

// probeOf answers from a directory, from which the WAL before a position has been removed.
func probeOf(d *walfile.Dir, removed wal.LSN, calls *int) walfile.Probe {
	return func(_ context.Context, start wal.LSN, checksum uint32) (bool, error) {
		*calls++
		m, _ := d.MarkAt(1, start)
		return start >= removed && m.Start == start && m.Checksum == checksum, nil
	}
}

func TestSharedEndIsTheFork(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := waltest.New(walfile.PostgreSQL)
		fork := writeTransactions(b, r, 1+r.IntN(200))
		for range r.IntN(3) {
			fork = b.Change(r.IntN(20000))
		}
		other := b.Clone()
		// Either side may have written nothing since.
		writeTransactions(b, r, r.IntN(3)*r.IntN(20))
		if r.IntN(4) > 0 {
			other.Change(5)
			writeTransactions(other, r, r.IntN(100))
		}
		mine, theirs := listed(t, b).Log(1, nil), listed(t, other)
		calls := 0
		got, err := mine.SharedEnd(t.Context(), probeOf(theirs, 0, &calls))
		if got != fork || err != nil || calls > 40 {
			t.Errorf("seed %d: SharedEnd() = %v, %v after %d probes, want %v after at most 40", seed, got, err, calls, fork)
		}
		if got, err := mine.SharedEnd(t.Context(), probeOf(theirs, fork, &calls)); got != 0 || err != nil {
			t.Errorf("seed %d: without the shared WAL, SharedEnd() = %v, %v, want 0", seed, got, err)
		}
	}
}

func TestSharedEndNeedsACommitAndAnAnswer(t *testing.T) {
	b := waltest.New(walfile.PostgreSQL)
	b.Change(100)
	calls, failure := 0, errors.New("connection lost")
	if got, err := listed(t, b).Log(1, nil).SharedEnd(t.Context(), probeOf(listed(t, b), 0, &calls)); got != 0 || err != nil {
		t.Errorf("without a commit, SharedEnd() = %v, %v, want 0", got, err)
	}
	b.Commit(20)
	failing := func(context.Context, wal.LSN, uint32) (bool, error) { return true, failure }
	if got, err := listed(t, b).Log(1, nil).SharedEnd(t.Context(), failing); got != 0 || !errors.Is(err, failure) {
		t.Errorf("with a failing probe, SharedEnd() = %v, %v, want 0 and its error", got, err)
	}
}
