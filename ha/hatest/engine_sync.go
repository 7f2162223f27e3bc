// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// The additional conformance tests that quorum elections rely on.

// detachSurvivesRestarts checks that a detached standby stays detached when its server restarts
// after any kind of stop, and when its manager is replaced. Only Follow, Rejoin, or Start with an
// upstream may attach it again.
func detachSurvivesRestarts(l *lab) {
	primary, standby := l.pair()
	setter := l.sync(primary)
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{standby.Upstream().Member}}
	l.must("set sync", setter.SetSync(l.ctx, set))
	l.write(primary, "a")
	l.must("detach", standby.Engine().Detach(l.ctx))
	twin := standby.Twin()
	start := func(e ha.Engine) {
		l.Helper()
		l.must("start", e.Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	}
	for _, c := range []struct {
		when string
		do   func()
	}{
		{"at once", func() {}},
		{"after a start of what runs", func() { start(standby.Engine()) }},
		{"after a start by another manager", func() { start(twin) }},
		{"after an orderly restart", func() {
			l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
			start(standby.Engine())
		}},
		{"killed and started by another manager", func() {
			l.must("kill", standby.Kill())
			start(twin)
		}},
		{"after it stood still", func() {
			l.must("freeze", standby.Freeze())
			l.must("thaw", standby.Thaw())
		}},
	} {
		c.do()
		l.eventually("Answers", func() bool { return l.observe(standby).Answers })
		before := l.observe(standby)
		l.notAcknowledged(primary, c.when)
		o := l.observe(standby)
		l.expect("a detached standby "+c.when, fieldIs("Upstream", o.Upstream, ""), fieldIs("Streaming", o.Streaming, false))
		if !before.Recovering {
			l.expect("a detached standby "+c.when, fieldIs("LSN", o.LSN, before.LSN))
		}
		// Check the primary too, in case the detached standby connected briefly during startup.
		if p := l.observe(primary); slices.ContainsFunc(p.Receivers, func(r ha.Receiver) bool { return r.Streaming }) {
			l.Errorf("%s: the primary's Receivers = %+v, want none that streams", c.when, p.Receivers)
		}
	}
	l.must("start behind the primary", twin.Stop(l.ctx, ha.StopFast))
	l.startStandby(standby, primary)
	l.write(primary, "b")
	l.arrives(standby, "b")
}

// syncAppliesToRunningStatements checks that a new synchronous set also applies to statements that
// were already running.
func syncAppliesToRunningStatements(l *lab) {
	const takes = time.Second
	primary, standby := l.pair()
	setter := l.sync(primary)
	slow, ok := primary.(SlowWriter)
	if !ok {
		l.Skip("the test bed cannot delay a write")
	}
	l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
	wait, err := slow.BeginWrite(l.ctx, "slow", takes)
	l.must("begin a write", err)
	ended := make(chan error, 1)
	go func() { ended <- wait() }()
	l.must("set sync", setter.SetSync(l.ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.Upstream().Member}}))
	select {
	case <-ended: // the statement finished before the synchronous set took effect
		return
	default:
	}
	select {
	case err := <-ended:
		l.Fatalf("a write ended without a standby after the set was in force: %v", err)
	case <-time.After(2 * takes):
	}
	l.startStandby(standby, primary)
	l.must("the write that waited", <-ended)
}

// writesWaitForMissingMembers checks that writes block while too few synchronous standbys are
// available, and are acknowledged once enough of them connect. It covers synchronous sets passed to
// SetSync, Start and Promote.
func writesWaitForMissingMembers(l *lab) {
	primary, second := l.pair()
	third := l.member(2)
	setter := l.sync(primary)
	two := ha.SyncSet{K: 2, Members: []ha.MemberID{second.Upstream().Member}}
	shows := func(m EngineMember, set ha.SyncSet) {
		l.Helper()
		o := l.observe(m)
		l.expect("a primary that waits for standbys", fieldIs("Writable", o.Writable, true), syncIs(o.Sync, set))
	}
	l.must("set sync", setter.SetSync(l.ctx, two))
	shows(primary, two)
	l.notAcknowledged(primary, "a")
	none := ha.SyncSet{K: 1}
	l.must("set an empty synchronous set", setter.SetSync(l.ctx, none))
	shows(primary, none)
	l.notAcknowledged(primary, "b")
	l.must("kill", primary.Kill())
	l.startPrimary(primary, two)
	shows(primary, two)
	l.streams(second)
	l.notAcknowledged(primary, "c")

	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	waits := make(chan error, 1)
	go func() { waits <- primary.Write(ctx, "d") }()
	l.startStandby(third, primary)
	select {
	case err := <-waits:
		l.Fatalf("a write ended before the set had its members: %v", err)
	default:
	}
	both := ha.SyncSet{K: 2, Members: []ha.MemberID{second.Upstream().Member, third.Upstream().Member}}
	l.must("set sync", setter.SetSync(l.ctx, both))
	select {
	case err := <-waits:
		l.must("the write that waited", err)
	case <-l.ctx.Done():
		l.Fatal("the write that waited was not acknowledged")
	}
	l.write(primary, "e")
	l.arrives(second, "e")

	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopKill))
	three := ha.SyncSet{K: 3, Members: []ha.MemberID{third.Upstream().Member}}
	l.must("promote", second.Engine().Promote(l.ctx, ha.PromoteSpec{Term: 2, Sync: three}))
	shows(second, three)
	l.notAcknowledged(second, "f")
}
