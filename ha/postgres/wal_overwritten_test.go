// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// wantKept checks that a rejoin is held for the given reason, and that the standby still has its side of the fork.
func (m *member) wantKept(ctx context.Context, t *testing.T, up ha.Upstream, reason string) {
	t.Helper()
	for range 2 {
		if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}); !errors.Is(err, ha.ErrDataAtRisk) || !strings.Contains(err.Error(), reason) {
			t.Fatalf("Rejoin: %v, want %v with %q", err, ha.ErrDataAtRisk, reason)
		}
		if got := m.ask(ctx, t, lostAndNew); got != "25 0" {
			t.Fatalf("the standby has %s lost and new rows, want 25 0", got)
		}
	}
}

// wantReinit checks that an operator's copy ends a hold.
func (m *member) wantReinit(ctx context.Context, t *testing.T, up ha.Upstream) {
	t.Helper()
	testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
	m.streams(ctx, t)
	m.observeFor(ctx, t, 1500*time.Millisecond)
	if got, o := m.ask(ctx, t, lostAndNew), m.observe(ctx, t); got != "0 1" || o.Unfit != "" || !o.Streaming {
		t.Errorf("after a reinit the standby has %s lost and new rows, is unfit because %q, and streams: %t; want 0 1, no reason and true", got, o.Unfit, o.Streaming)
	}
}

// overwriteWAL lets a standby without a manager receive a rewritten timeline. The standby is frozen while the
// primary writes, because it would stop at the first message that reaches past its position.
func overwriteWAL(ctx context.Context, t *testing.T, primary, standby *member) {
	t.Helper()
	rewriteTimeline(ctx, t, primary, standby, 300, func() {
		standby.noteLastRecord(ctx, t)
		testkit.Must(t, errors.Join(standby.engine.Release(), standby.Freeze()))
	})
	testkit.Must(t, standby.Thaw())
	standby.awaitSameSegment(ctx, t, primary)
}

// awaitSameSegment waits until a standby's segment has the upstream's bytes up to the standby's replay position.
func (m *member) awaitSameSegment(ctx context.Context, t *testing.T, upstream *member) {
	t.Helper()
	at := m.ask(ctx, t, "SELECT pg_last_wal_replay_lsn()::text")
	name, offset, _ := strings.Cut(upstream.ask(ctx, t, "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset('"+at+"')"), " ")
	digest := "SELECT md5(pg_read_binary_file('pg_wal/" + name + "', 0, " + offset + " + 8192, true))"
	want := upstream.ask(ctx, t, digest)
	eventually(ctx, t, func() bool { return m.ask(ctx, t, "SELECT coalesce(("+digest+"), '')") == want })
}

// noteLastRecord observes a standby until its engine has noted a record.
func (m *member) noteLastRecord(ctx context.Context, t *testing.T) {
	t.Helper()
	file := m.cfg.DataDir + ".run/last-record.json"
	testkit.Must(t, os.RemoveAll(file))
	eventually(ctx, t, func() bool { m.observe(ctx, t); _, err := os.Stat(file); return err == nil })
}

// forkedArchive is like rewrittenTimeline for members with an archive. Once fill returns, the archive has the
// primary's side of the standby's last segment.
func forkedArchive(t *testing.T) (ctx context.Context, primary, standby *member, fill func()) {
	ctx, primary, standby = newPair(t)
	a := newArchive(t, filepath.Dir(primary.cfg.DataDir))
	testkit.Must(t, errors.Join(standby.engine.Stop(ctx, ha.StopFast), primary.engine.Stop(ctx, ha.StopFast)))
	a.use(primary, false)
	a.use(standby, true)
	back := a.away(t)
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	rewriteTimeline(ctx, t, primary, standby, 0, func() { standby.noteLastRecord(ctx, t); testkit.Must(t, standby.engine.Detach(ctx)) })
	segment := primary.ask(ctx, t, "SELECT pg_walfile_name('"+standby.observe(ctx, t).LSN.String()+"')")
	for primary.ask(ctx, t, "SELECT pg_walfile_name(pg_current_wal_lsn())") <= segment {
		primary.commitRows(ctx, t, "filler "+primary.ask(ctx, t, "SELECT pg_current_wal_lsn()::text"), 3)
		primary.exec(ctx, t, "SELECT pg_switch_wal()")
	}
	return ctx, primary, standby, func() {
		back()
		primary.commitRows(ctx, t, "wakes the archiver", 1)
		primary.exec(ctx, t, "SELECT pg_switch_wal()")
		eventually(ctx, t, func() bool { return a.has(segment) })
		if standby.observe(ctx, t).Running {
			standby.exec(ctx, t, "SELECT pg_reload_conf()")
		}
	}
}

func TestHeldStandbyDoesNotRestoreTheOtherSide(t *testing.T) {
	ctx, primary, standby, fill := forkedArchive(t)
	standby.wantKept(ctx, t, primary.Upstream(), "m1 has different WAL")
	fill()
	testkit.Must(t, errors.Join(standby.engine.Stop(ctx, ha.StopKill), standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})))
	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	if got := standby.ask(ctx, t, lostAndNew); got != "25 0" {
		t.Errorf("the promoted standby has %s lost and new rows, want 25 0", got)
	}
}

func TestStandbyIsHeldAfterItsWALWasOverwritten(t *testing.T) {
	const reason = "was overwritten with different WAL"
	t.Run("while no manager ran", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		rewriteTimeline(ctx, t, primary, standby, 0, func() { testkit.Must(t, standby.engine.Close()) }, func() {
			// One record covers the standby's position.
			primary.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'x', repeat('x', 1000000))")
		})
		standby.awaitSameSegment(ctx, t, primary)
		testkit.Must(t, os.RemoveAll(standby.cfg.DataDir+".run/last-record.json"))
		standby.engine = standby.newEngine()
		standby.wantKept(ctx, t, primary.Upstream(), reason)
		standby.wantReinit(ctx, t, primary.Upstream())
	})
	t.Run("and its server was killed", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		overwriteWAL(ctx, t, primary, standby)
		testkit.Must(t, standby.engine.Stop(ctx, ha.StopKill))
		for _, up := range []ha.Upstream{primary.Upstream(), {}} {
			if err := standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}); !errors.Is(err, ha.ErrNeedsRejoin) {
				t.Fatalf("Start with upstream %q: %v, want %v", up.Member, err, ha.ErrNeedsRejoin)
			}
		}
		expectError(t, "Rejoin", standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}), reason)
		standby.wantReinit(ctx, t, primary.Upstream())
	})
	t.Run("from the archive", func(t *testing.T) {
		ctx, primary, standby, fill := forkedArchive(t)
		// There would be no bar if the manager had not been running.
		eventually(ctx, t, func() bool {
			standby.observe(ctx, t)
			return os.Remove(filepath.Join(standby.cfg.DataDir, "pgsql_tmp.barred-segments")) == nil
		})
		fill()
		eventually(ctx, t, func() bool { return strings.Contains(standby.observe(ctx, t).Unfit, "differs") })
		expectError(t, "Promote", standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}), reason)
		standby.wantKept(ctx, t, primary.Upstream(), reason)
	})
}

func TestManagerHoldsAStandbyThatReconnectedWithoutIt(t *testing.T) {
	ctx, primary, standby := newPair(t)
	overwriteWAL(ctx, t, primary, standby)
	const started = "SELECT pg_postmaster_start_time()::text"
	before := standby.ask(ctx, t, started)
	f := newFamily(t, 0)
	f.members["m1"], f.members["m2"] = primary, standby
	f.start("m1", ha.Tags{})
	f.until("m1 is the primary", func() bool { return f.status().Writable })
	f.start("m2", ha.Tags{})
	f.until("m2 is held", func() bool {
		return strings.Contains(strings.Join(f.status().Alarms(), "\n"), "m2 keeps its data, because its WAL at")
	})
	if now := standby.ask(ctx, t, started); now != before {
		t.Errorf("the held server was started at %s, want %s", now, before)
	}
}

// removeWAL makes a primary remove the segment that holds a standby's position, and returns its name.
func (m *member) removeWAL(ctx context.Context, t *testing.T, standby *member) string {
	return m.removeWALAt(ctx, t, standby.ask(ctx, t, "SELECT pg_last_wal_replay_lsn()::text"))
}

func (m *member) removeWALAt(ctx context.Context, t *testing.T, position string) string {
	segment := m.ask(ctx, t, "SELECT pg_walfile_name('"+position+"')")
	m.exec(ctx, t, "ALTER SYSTEM SET wal_keep_size = 0", "SELECT pg_reload_conf()", "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
	eventually(ctx, t, func() bool {
		m.exec(ctx, t, "SELECT pg_switch_wal()", "CHECKPOINT")
		return m.ask(ctx, t, "SELECT count(*)::text FROM pg_ls_waldir() WHERE name = '"+segment+"'") == "0"
	})
	return segment
}

func TestStandbyWhoseWALCannotBeCompared(t *testing.T) {
	t.Run("waits after a start by hand", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		standby.observeFor(ctx, t, time.Second) // the time of a start is in whole seconds
		rewriteTimeline(ctx, t, primary, standby, 300, func() { testkit.Must(t, standby.engine.Detach(ctx)) })
		primary.removeWAL(ctx, t, standby)
		standby.wantKept(ctx, t, primary.Upstream(), "m1 was started outside gausskit")
		testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
		primary.start(ctx, t)
		primary.exec(ctx, t, "ALTER DATABASE postgres CONNECTION LIMIT 0")
		if err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); err == nil {
			t.Fatal("the standby was copied while its upstream refused sessions")
		}
		primary.exec(ctx, t, "ALTER DATABASE postgres CONNECTION LIMIT -1")
		var clients []*pgx.Conn
		for {
			conn, err := pgx.Connect(ctx, primary.engine.ConnString("postgres"))
			if err != nil {
				break
			}
			clients = append(clients, conn)
		}
		if err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); cause.Of(err) != cause.HeldOutsideStart {
			t.Fatalf("Rejoin while clients occupy all connections = %v, want the same hold", err)
		}
		if found, err := verify.Quick(ctx, primary.engine.ConnectDatabase); err != nil || found.Relations == 0 || len(found.Findings) > 0 {
			t.Errorf("the check of the source while clients occupy all connections = %+v, %v; want no findings", found, err)
		}
		for _, conn := range clients {
			testkit.Must(t, conn.Close(ctx))
		}
		standby.wantKept(ctx, t, primary.Upstream(), "m1 was started outside gausskit")
		standby.wantReinit(ctx, t, primary.Upstream())
	})
	t.Run("waits if its commits are older than the first term", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		testkit.Must(t, primary.Write(ctx, "old"))
		standby.has(ctx, t, "old")
		testkit.Must(t, standby.engine.Detach(ctx))
		primary.removeWAL(ctx, t, standby)
		first := ha.Reign{Term: 1, Holder: "m1", Timeline: standby.observe(ctx, t).Timeline, Wall: time.Now().Add(time.Minute).UnixNano()}
		err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Reviewer: refusing{}, Evidence: foundedIn{first: first}})
		if !errors.Is(err, ha.ErrDataAtRisk) || !strings.Contains(err.Error(), "became the first primary") {
			t.Fatalf("Rejoin: %v, want a hold that names the first primary", err)
		}
		first.Wall = time.Now().Add(-time.Hour).UnixNano()
		testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Reviewer: refusing{}, Evidence: foundedIn{first: first}}))
	})
	t.Run("keeps its newest segments if the copy is requested", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		testkit.Must(t, standby.engine.Detach(ctx))
		segment := primary.removeWAL(ctx, t, standby)
		testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
		if kept := glob(t, standby.cfg.DataDir+".run/saved-wal/uncompared/*", segment); len(kept) != 1 {
			t.Errorf("saved copies of the last segment: %v, want one", kept)
		}
	})
	t.Run("is copied if it is only outdated", func(t *testing.T) {
		ctx, primary, standby := newPair(t)
		testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
		testkit.Must(t, primary.command(ctx, t, "pg_ctl", "start", "-D", primary.cfg.DataDir, "-l", primary.engine.LogFile()).Run())
		standby.observeFor(ctx, t, time.Second) // the time of a start is in whole seconds
		testkit.Must(t, primary.Write(ctx, "after the start by hand"))
		standby.has(ctx, t, "after the start by hand")
		testkit.Must(t, errors.Join(standby.engine.Detach(ctx), primary.engine.Stop(ctx, ha.StopFast)))
		primary.start(ctx, t)
		testkit.Must(t, primary.Write(ctx, "new"))
		segment := primary.removeWAL(ctx, t, standby)
		note := standby.cfg.DataDir + ".run/held-wal.json"
		testkit.Must(t, os.WriteFile(note, []byte("{"), 0o600))
		if err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); cause.Of(err) != cause.HeldUnreadable || !standby.observe(ctx, t).Running {
			t.Fatalf("Rejoin with an unreadable note = %v, want a hold and a running server", err)
		}
		testkit.Must(t, os.Remove(note))
		testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
		standby.has(ctx, t, "new")
		if kept := glob(t, standby.cfg.DataDir+".run/saved-wal/uncompared/*", segment); len(kept) != 1 {
			t.Errorf("saved copies of the last segment: %v, want one", kept)
		}
		if sets, err := standby.engine.SavedWAL(ctx); len(sets) != 0 || err != nil {
			t.Errorf("SavedWAL() = %v, %v, want no set with lost commits", sets, err)
		}
	})
}

// foundedIn knows the cluster's first term.
type foundedIn struct {
	ha.RejoinEvidence
	first ha.Reign
}

func (foundedIn) CheckUpstream(context.Context) error { return nil }

func (f foundedIn) FirstTerm(context.Context) (ha.Reign, error) { return f.first, nil }

func glob(t *testing.T, pattern ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(pattern...))
	testkit.Must(t, err)
	return files
}
