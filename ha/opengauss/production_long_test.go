// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/host/diskspace"
)

func streams(o ha.Observation) bool { return o.Streaming }

func hasWarning(code ha.AlarmCode) func(ha.Observation) bool {
	return func(o ha.Observation) bool { _, ok := o.Warnings.Get(code); return ok }
}

// TestTablespacesWithDifferentNodeNames runs every kind of rejoin between members as earlier
// releases created them, with different node names.
func TestTablespacesWithDifferentNodeNames(t *testing.T) {
	ctx, c := t.Context(), realMembers(t, 3, nil)
	for i, m := range c {
		noError(t, conf.Edit(ctx, filepath.Join(m.cfg.DataDir, "postgresql.conf"), func(f *conf.File) error {
			return f.Set("pgxc_node_name", []string{"m1", "m2", "m3"}[i])
		}))
	}
	hasRow := func(m *member, key string) {
		t.Helper()
		await(t, "row "+key+" on "+string(m.cfg.Member), func() bool { found, err := m.Has(ctx, key); return err == nil && found })
	}
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[0].execute(ctx,
		"CREATE TABLESPACE cold RELATIVE LOCATION 'cold'", "ALTER TABLE rows SET TABLESPACE cold",
		"CREATE TABLE columnar (i int) WITH (orientation = column) TABLESPACE cold",
		"CREATE TABLE segmented (i int) WITH (segment = on) TABLESPACE cold PARTITION BY HASH (i) (PARTITION a)",
		"CREATE TABLE compressed (i int) WITH (compresstype = 2) TABLESPACE cold",
		"CREATE TABLE nested (i int, j int) TABLESPACE cold PARTITION BY HASH (i) SUBPARTITION BY HASH (j) (PARTITION a (SUBPARTITION b))",
	), c[0].Write(ctx, "first"), c[0].engine.Checkpoint(ctx))

	noError(t, c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}))
	hasRow(c[1], "first")
	c[1].awaitObservation(t, "streaming", streams)
	noError(t, c[2].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream(), Copy: true}))
	hasRow(c[2], "first")

	noError(t, c[2].engine.Stop(ctx, ha.StopFast), c[1].engine.Stop(ctx, ha.StopFast), c[0].Write(ctx, "lost"), c[0].Kill(),
		c[1].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}), c[1].Write(ctx, "second"))
	err := c[0].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream(), NoCopy: true})
	if !errors.Is(err, ha.ErrNeedsRejoin) || !strings.Contains(err.Error(), "pgxc_node_name is m1") {
		t.Fatalf("a rewind between different node names: %v", err)
	}
	noError(t, c[0].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream()}))
	hasRow(c[0], "first")
	hasRow(c[0], "second")

	// Only the file removed here must be reported as missing, until the member is copied again.
	var file string
	conn, err := c[0].connect(ctx)
	noError(t, err)
	noError(t, conn.QueryRow(ctx, "SELECT pg_relation_filepath('rows')").Scan(&file), conn.Close(ctx), c[0].engine.Checkpoint(ctx),
		os.Remove(filepath.Join(c[0].cfg.DataDir, file)))
	c[0].engine = c[0].newEngine()
	o := c[0].awaitObservation(t, "the warning", hasWarning(ha.AlarmFilesMissing))
	want := "tablespace files are missing: rows in database postgres (file " + filepath.Base(file) + ")"
	if w, _ := o.Warnings.Get(ha.AlarmFilesMissing); w.Text != want || o.Unfit == "" {
		t.Errorf("warning %q, unfit %q", w.Text, o.Unfit)
	}
	noError(t, c[0].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[1].Upstream(), Copy: true}))
	if o := c[0].awaitObservation(t, "streaming", streams); o.Unfit != "" {
		t.Errorf("after the copy: %s; want \"\"", o.Unfit)
	}
	hasRow(c[0], "first")
}

// TestFailoverInEachRedoMode detaches and promotes a standby in three situations: its primary is
// running, its primary is down, and it was started without a primary.
func TestFailoverInEachRedoMode(t *testing.T) {
	for name, parameters := range map[string]map[string]string{
		"parallel": {"recovery_max_workers": "4"},
		"extreme":  {"recovery_parse_workers": "2", "recovery_redo_workers": "2"},
		"serial with the supported replication parameters": {
			"recovery_max_workers": "1", "wal_level": "logical", "enable_slot_log": "on", "hot_standby_feedback": "on",
			"max_standby_streaming_delay": "5s", "enable_wal_shipping_compression": "on", "wal_sender_timeout": "20s",
			"wal_receiver_status_interval": "2s", "recovery_time_target": "10", "remote_read_mode": "non_authentication",
			"enable_cbm_tracking": "on", "archive_mode": "on", "archive_command": "true %p %f",
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, c := t.Context(), realMembers(t, 2, parameters)
			standby, follow := c[1].engine, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[0].Upstream()}
			detach := func() {
				t.Helper()
				ctx, cancel := context.WithTimeout(ctx, limit)
				defer cancel()
				noError(t, standby.Detach(ctx))
				c[1].awaitObservation(t, "the final position", func(o ha.Observation) bool { return o.Answers && !o.Streaming && !o.Recovering })
			}
			noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Sync: ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}}),
				standby.Start(ctx, follow), c[0].Write(ctx, "first"))
			detach()
			noError(t, standby.Follow(ctx, c[0].Upstream()), c[0].Write(ctx, "second"), c[0].Kill())
			end := c[1].awaitObservation(t, "the end of the stream", func(o ha.Observation) bool { return o.Answers && !o.Streaming }).LSN
			for began := time.Now(); time.Since(began) < 3*time.Second; { // several attempts to reconnect
				if o, err := standby.Observe(ctx); err != nil || (o.Answers && (o.Recovering || o.LSN < end)) {
					t.Fatalf("without an upstream, after %v: %+v, %v", end, o, err)
				}
			}
			detach()
			for _, spec := range []ha.StartSpec{{Mode: ha.StartStandby}, follow} {
				noError(t, standby.Stop(ctx, ha.StopKill), standby.Start(ctx, spec))
				c[1].awaitObservation(t, "the end of recovery", func(o ha.Observation) bool { return o.Answers && !o.Recovering })
				detach()
			}
			noError(t, standby.Promote(ctx, ha.PromoteSpec{Term: 2}), c[1].Write(ctx, "third"))
			if found, err := c[1].Has(ctx, "second"); err != nil || !found {
				t.Errorf("the acknowledged row: %t, %v", found, err)
			}
		})
	}
}

// TestObserveWithBusyThreadPool occupies every thread of the pool with a client statement.
func TestObserveWithBusyThreadPool(t *testing.T) {
	const threads = 2
	m := realMembers(t, 2, map[string]string{"enable_thread_pool": "on", "thread_pool_attr": "2, 1, (nobind)"})[0]
	noError(t, m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}))
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for range 20 * threads {
		clients.Go(func() { _ = m.execute(ctx, "SELECT pg_sleep(3600)") }) // canceled at the end
	}
	await(t, "a client that has to wait", func() bool {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		return errors.Is(m.execute(ctx, "SELECT 1"), context.DeadlineExceeded)
	})
	if o, err := m.newEngine().Observe(ctx); err != nil || !o.Answers || !o.Writable {
		t.Errorf("Observe with a busy thread pool = %+v, %v; want a writable server that responds", o, err)
	}
}

// TestChangedChannelsKeepTheStream replaces the primary's engine with one that has other peers.
func TestChangedChannelsKeepTheStream(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 3)
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m-3"}}
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Sync: set}),
		c[2].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[0].Upstream()}))
	sender := func(key string) opengauss.Channel {
		t.Helper()
		noError(t, c[0].Write(ctx, key))
		s, err := c[0].engine.Tool().Query(ctx)
		if err != nil || len(s.Senders) != 1 {
			t.Fatalf("Query = %+v, %v; want 1 sender", s, err)
		}
		return s.Senders[0].Channel
	}
	before := sender("start")
	for _, change := range []struct {
		name  string
		apply func(*opengauss.Config)
	}{
		{"other cluster added", func(cfg *opengauss.Config) { cfg.OtherCluster = []string{"127.0.0.21:5432", "127.0.0.22:5432"} }},
		{"other cluster changed", func(cfg *opengauss.Config) { cfg.OtherCluster = []string{"127.0.0.23:5432"} }},
		{"first peer removed", func(cfg *opengauss.Config) { cfg.Peers = cfg.Peers[1:] }},
	} {
		change.apply(&c[0].cfg)
		c[0].engine = c[0].newEngine()
		noError(t, c[0].engine.SetSync(ctx, set))
		if now := sender(change.name); now != before {
			t.Fatalf("%s: the standby reconnected: %v, was %v", change.name, now, before)
		}
	}
	if _, err := c[2].engine.AskRefusal(ctx, c[0].Upstream()); !errors.Is(err, ha.ErrAdmitted) {
		t.Errorf("a running primary: %v; want ErrAdmitted", err)
	}
}

// TestWALRetention verifies that WAL is retained for a member that is down, but not for a cascade
// standby.
func TestWALRetention(t *testing.T) {
	ctx := t.Context()
	m := realMembers(t, 2, map[string]string{"wal_keep_segments": "2", "checkpoint_segments": "1"})[0]
	recycle := func() {
		noError(t, m.execute(ctx, "DELETE FROM rows", "INSERT INTO rows VALUES ('a')", "SELECT pg_switch_xlog()", "CHECKPOINT"))
	}
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	dir, err := inForce(ctx, m, "data_directory")
	noError(t, err)
	if value, err := inForce(ctx, m, "max_size_for_xlog_prune"); err != nil || value != strconv.FormatInt(diskspace.WAL(dir).WALShare()>>10, 10) { // in kB
		t.Errorf("the limit is %q: %v", value, err)
	}
	for range 8 {
		recycle()
	}
	m.awaitObservation(t, "the warning", hasWarning(ha.AlarmWALRetention))
	await(t, "the removal of old WAL", func() bool {
		noError(t, m.engine.KeepSlots(ctx, ha.SlotSpec{Primary: true, Members: []ha.MemberID{"m-1", "m-2"}}))
		recycle()
		old, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_xlog", "*0000000[1-5]"))
		return err == nil && len(old) == 0
	})
	m.awaitObservation(t, "no warning", func(o ha.Observation) bool { return !hasWarning(ha.AlarmWALRetention)(o) })
}

// TestUnresponsiveStandbyKeepsItsTimeline verifies that the stale term in the state file does not
// make a slow standby look diverged.
func TestUnresponsiveStandbyKeepsItsTimeline(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	m := c[1]
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}), c[0].engine.Promote(ctx, ha.PromoteSpec{Term: 5, Timeline: 5}),
		m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: c[0].Upstream()}), c[0].Write(ctx, "first"))
	m.awaitObservation(t, "the primary's term", func(o ha.Observation) bool { return o.Answers && o.Timeline == 5 })
	noError(t, m.Freeze())
	defer func() { noError(t, m.Thaw()) }()
	path := filepath.Join(m.cfg.DataDir, "gaussdb.state")
	state, err := os.ReadFile(path)
	noError(t, err)
	const termOffset = 24
	state[termOffset] = 1
	noError(t, os.WriteFile(path, state, 0o600))
	if o, err := m.engine.Observe(ctx); err != nil || o.Answers || o.Timeline != 5 {
		t.Errorf("Observe = %+v, %v; want an unresponsive server on timeline 5", o, err)
	}
}
