// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The benchmarks measure the phases of a failover and a switchover, on real servers:
//
//	go test -tags long -run '^$' -bench . -benchtime 5x ./ha/postgres
//
// They use a memory file system if it is large enough. Set TMPDIR to use a disk.

func benchPair(b *testing.B) (ctx context.Context, primary, standby *member) {
	b.Helper()
	needPostgres(b)
	ctx = testContext(b)
	base := tempDir(b)
	primary, standby = newCopy(b, base, "m1"), newCopy(b, base, "m2")
	for _, m := range []*member{primary, standby} {
		m.cfg.Parameters["fsync"] = "on"
		m.replaceEngine()
	}
	primary.start(ctx, b)
	standby.follow(ctx, b, primary)
	return ctx, primary, standby
}

func BenchmarkObservePrimary(b *testing.B) {
	ctx, primary, _ := benchPair(b)
	for b.Loop() {
		primary.observe(ctx, b)
	}
}

func BenchmarkObserveStandby(b *testing.B) {
	ctx, _, standby := benchPair(b)
	for b.Loop() {
		standby.observe(ctx, b)
	}
}

func BenchmarkObserveStopped(b *testing.B) {
	needPostgres(b)
	ctx := testContext(b)
	m := newCopy(b, tempDir(b), "m1")
	for b.Loop() {
		m.observe(ctx, b)
	}
}

// BenchmarkSwitchover stops the primary, promotes the standby and makes the old primary follow it.
// Each phase is reported separately.
func BenchmarkSwitchover(b *testing.B) {
	ctx, primary, standby := benchPair(b)
	var stop, promote, follow stopwatch
	for b.Loop() {
		testkit.Must(b, primary.Write(ctx, rowKey()))
		eventually(ctx, b, func() bool { // as a manager would, so that the end of the WAL is not lost
			o := primary.observe(ctx, b)
			return len(o.Receivers) == 1 && o.Receivers[0].Streaming && o.Receivers[0].Flushed == o.LSN
		})
		stop.time(func() { testkit.Must(b, primary.engine.Stop(ctx, ha.StopFast)) })
		promote.time(func() { testkit.Must(b, standby.engine.Promote(ctx, ha.PromoteSpec{})) })
		follow.time(func() { primary.follow(ctx, b, standby) })
		primary, standby = standby, primary
	}
	stop.report(b, "stop-ms/op")
	promote.report(b, "promote-ms/op")
	follow.report(b, "follow-ms/op")
}

// BenchmarkRestartAfterKill measures the time from killing the postmaster until the server is
// writable.
func BenchmarkRestartAfterKill(b *testing.B) {
	ctx, primary, _ := benchPair(b)
	for b.Loop() {
		testkit.Must(b, primary.Kill())
		primary.start(ctx, b)
	}
}

// BenchmarkRejoinByRewind measures how long a crashed primary takes to rejoin and start streaming.
// It has one row that its successor lacks.
func BenchmarkRejoinByRewind(b *testing.B) {
	ctx, old, heir := benchPair(b)
	var rejoin stopwatch
	for b.Loop() {
		testkit.Must(b, heir.engine.Detach(ctx))
		testkit.Must(b, old.Write(ctx, rowKey()))
		testkit.Must(b, old.engine.Stop(ctx, ha.StopKill))
		testkit.Must(b, heir.engine.Promote(ctx, ha.PromoteSpec{}))
		testkit.Must(b, heir.Write(ctx, rowKey()))
		rejoin.time(func() {
			testkit.Must(b, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), NoCopy: true}))
			old.streams(ctx, b)
		})
		old, heir = heir, old
	}
	rejoin.report(b, "rejoin-ms/op")
}

// BenchmarkClone measures how long a member without data takes to copy an empty database of 24 MB
// and start streaming.
func BenchmarkClone(b *testing.B) {
	ctx, primary, standby := benchPair(b)
	var clone stopwatch
	for b.Loop() {
		testkit.Must(b, standby.engine.Stop(ctx, ha.StopImmediate))
		testkit.Must(b, standby.Wipe())
		clone.time(func() {
			testkit.Must(b, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
			standby.streams(ctx, b)
		})
	}
	clone.report(b, "clone-ms/op")
}

func BenchmarkDetachAndFollow(b *testing.B) {
	ctx, primary, standby := benchPair(b)
	var detach, follow, stream stopwatch
	for b.Loop() {
		detach.time(func() { testkit.Must(b, standby.engine.Detach(ctx)) })
		follow.time(func() { testkit.Must(b, standby.engine.Follow(ctx, primary.Upstream())) })
		stream.time(func() { standby.streams(ctx, b) })
	}
	detach.report(b, "detach-ms/op")
	follow.report(b, "follow-ms/op")
	stream.report(b, "stream-ms/op")
}

func BenchmarkSetSync(b *testing.B) {
	ctx, primary, standby := benchPair(b)
	members := []ha.MemberID{standby.cfg.Member, "m3"}
	k := 1
	testkit.Must(b, primary.engine.SetSync(ctx, ha.SyncSet{K: k, Members: members}))
	for b.Loop() {
		k = 3 - k
		testkit.Must(b, primary.engine.SetSync(ctx, ha.SyncSet{K: k, Members: members}))
	}
}
