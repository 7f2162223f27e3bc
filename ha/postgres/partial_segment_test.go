// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// hollow creates a standby with a partially received segment. The standby has all WAL of the first
// primary, which has failed. The second primary fails after sending only 128 kB (one WAL sender
// message) of its new timeline. The test writes the segment itself, because it cannot stop a WAL
// receiver at that exact point.
func hollow(ctx context.Context, t testing.TB) (standby, next *member) {
	t.Helper()
	needPostgres(t)
	base := tempDir(t)
	old := newCopy(t, base, "m1")
	standby, next = newCopy(t, base, "m2"), newCopy(t, base, "m3")
	old.start(ctx, t)
	old.exec(ctx, t, "SELECT pg_switch_wal()", "CHECKPOINT")
	standby.follow(ctx, t, old)
	next.follow(ctx, t, old)
	old.exec(ctx, t, "CREATE TABLE much AS SELECT repeat('x', 1000) FROM generate_series(1, 400)")
	testkit.Must(t, old.Write(ctx, "confirmed"))
	end := old.observe(ctx, t).LSN
	for _, m := range []*member{standby, next} {
		eventually(ctx, t, func() bool { return m.observe(ctx, t).Applied >= end })
	}
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, next.engine.Detach(ctx))
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, standby.engine.Detach(ctx))

	wal := func(m *member, name string) string { return filepath.Join(m.cfg.DataDir, "pg_wal", name) }
	segment := next.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_insert_lsn())")
	if _, err := os.Stat(wal(standby, "00000001"+segment[8:])); err != nil || !strings.HasPrefix(segment, "00000002") {
		t.Fatalf("the timeline does not begin in a segment that the standby has: %s, %v", segment, err)
	}
	for _, name := range []string{segment, "00000002.history"} {
		aside := filepath.Join(base, name) // the server polls for these files, and must not find an incomplete one
		if out, err := exec.CommandContext(ctx, "cp", "-p", wal(next, name), aside).CombinedOutput(); err != nil {
			t.Fatalf("cp: %v: %s", err, out)
		}
		if name == segment {
			const sent, size = 128 << 10, 1 << 20
			testkit.Must(t, os.Truncate(aside, sent))
			testkit.Must(t, os.Truncate(aside, size))
		}
		testkit.Must(t, os.Rename(aside, wal(standby, name)))
	}
	return standby, next
}

// TestOnlyPartialSegmentsAreRemoved truncates the first segment of a timeline at every position.
// The segment is removed if it lacks WAL of the previous timeline, and kept otherwise.
func TestOnlyPartialSegmentsAreRemoved(t *testing.T) {
	ctx := testContext(t)
	_, next := hollow(ctx, t)
	segment := next.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_insert_lsn())")
	testkit.Must(t, next.engine.Stop(ctx, ha.StopKill))
	path := filepath.Join(next.cfg.DataDir, "pg_wal", segment)
	history, err := os.ReadFile(filepath.Join(next.cfg.DataDir, "pg_wal", "00000002.history"))
	testkit.Must(t, err)
	begin, err := ha.ParseLSN(strings.Fields(string(history))[1])
	testkit.Must(t, err)
	whole, err := os.ReadFile(path)
	testkit.Must(t, err)
	part := int(begin) % len(whole)
	if part < 200<<10 {
		t.Fatalf("the timeline begins %d bytes into its segment", part)
	}
	const page = 8 << 10
	used := make([]byte, len(whole)) // simulates a recycled segment, whose page addresses are stale
	for at := 0; at < len(used); at += page {
		copy(used[at:at+page], whole[(at+page)%(part/page*page):])
	}
	for _, cut := range []int{0, 1, 23, page, 100<<10 + 7, part - page, part - 60, part, part + 1, len(whole)} {
		for what, rest := range map[string][]byte{"zeros": make([]byte, len(whole)), "an old segment": used} {
			if what != "zeros" && cut%page != 0 {
				continue // a receiver never leaves old content in a page that it has begun to write
			}
			for _, tail := range []bool{false, true} {
				testkit.Must(t, os.WriteFile(path, append(append([]byte(nil), whole[:cut]...), rest[cut:]...), 0o600))
				hidden, err := next.engine.DropPartialSegments(ctx, tail)
				testkit.Must(t, err)
				_, err = os.Stat(path)
				if want := cut < part; (hidden != 0) != want || (err != nil) != want || want && hidden != begin {
					t.Errorf("cut off after %d of %d bytes, then %s (tail %v): hidden %v, %v", cut, part, what, tail, hidden, err)
				}
			}
		}
	}
}

// TestPartiallyReceivedTimeline verifies that a standby that was disconnected at the start of a new
// timeline loses none of its WAL, whatever happens next.
func TestPartiallyReceivedTimeline(t *testing.T) {
	for name, happens := range map[string]func(ctx context.Context, t *testing.T, standby, next *member){
		"it is promoted": func(ctx context.Context, t *testing.T, standby, _ *member) {
			started, err := standby.pid()
			testkit.Must(t, err)
			testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 3}))
			if pid, err := standby.pid(); err != nil || pid != started {
				t.Errorf("the server was started again: %d, %d, %v", started, pid, err)
			}
		},
		"it is killed, and promoted": func(ctx context.Context, t *testing.T, standby, _ *member) {
			before := standby.observe(ctx, t)
			testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			eventually(ctx, t, func() bool { o := standby.observe(ctx, t); return o.Answers && !o.Recovering })
			if after := standby.observe(ctx, t); after.Applied < before.Applied {
				t.Errorf("it had applied its WAL until %v, and has it until %v", before.Applied, after.Applied)
			}
			testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 3}))
		},
		"a session crashes, and it is promoted": func(ctx context.Context, t *testing.T, standby, _ *member) {
			before := standby.observe(ctx, t)
			conn, err := standby.connect(ctx)
			testkit.Must(t, err)
			defer conn.Close(context.WithoutCancel(ctx))
			testkit.Must(t, syscall.Kill(int(conn.PgConn().PID()), syscall.SIGKILL))
			eventually(ctx, t, func() bool { return standby.observe(ctx, t).Applied < before.Applied }) // the postmaster recovers in place
			eventually(ctx, t, func() bool { return standby.engine.Promote(ctx, ha.PromoteSpec{Term: 3, Timeline: 3}) == nil })
		},
		"a session crashes, and its position is asked for": func(ctx context.Context, t *testing.T, standby, _ *member) {
			before := standby.observe(ctx, t)
			conn, err := standby.connect(ctx)
			testkit.Must(t, err)
			defer conn.Close(context.WithoutCancel(ctx))
			testkit.Must(t, syscall.Kill(int(conn.PgConn().PID()), syscall.SIGKILL))
			eventually(ctx, t, func() bool { return standby.observe(ctx, t).Applied < before.Applied })
			eventually(ctx, t, func() bool { return standby.engine.Detach(ctx) == nil })
			eventually(ctx, t, func() bool { return standby.observe(ctx, t).Applied >= before.Applied })
		},
		"it is killed, and follows the new primary": func(ctx context.Context, t *testing.T, standby, next *member) {
			testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, next.Write(ctx, "newer"))
			standby.follow(ctx, t, next)
			eventually(ctx, t, func() bool { has, err := standby.Has(ctx, "newer"); return err == nil && has })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			standby, next := hollow(ctx, t)
			happens(ctx, t, standby, next)
			standby.has(ctx, t, "confirmed")
		})
	}
}
