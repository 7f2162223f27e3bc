// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"reflect"

	"github.com/gausskit/gausskit/ha"
)

func observeChangesNothing(l *lab) {
	first := l.observe(l.member(0))
	if first.Data != ha.DataPresent || first.Running || !first.Clean || first.SystemID == "" || first.LSN == 0 || first.Timeline == 0 {
		l.Errorf("stopped: %+v", first)
	}
	l.same(first, l.observe(l.member(0)))
	if other := l.observe(l.member(1)); other.SystemID != first.SystemID || other.LSN != first.LSN {
		l.Errorf("the members report different states: %+v, %+v", first, other)
	}
	primary, standby := l.pair()
	var a ha.Observation
	l.eventually("a standby that idles looks the same twice", func() bool { // the primary may still be writing WAL after startup
		a = l.observe(standby)
		again := l.observe(standby)
		a.Silent, again.Silent = 0, 0
		return reflect.DeepEqual(a, again)
	})
	if a.Role != ha.RoleStandby || !a.Running || !a.Answers || a.Writable || a.SystemID != first.SystemID || a.Timeline != first.Timeline {
		l.Errorf("standby: %+v", a)
	}
	p := l.observe(primary)
	if p.Role != ha.RolePrimary || !p.Running || !p.Answers || !p.Writable || p.Upstream != "" {
		l.Errorf("primary: %+v", p)
	}
}

func startAndStopAreIdempotent(l *lab) {
	m := l.member(0)
	e := m.Engine()
	spec := ha.StartSpec{Mode: ha.StartPrimary, Term: 1}
	l.must("start", e.Start(l.ctx, spec))
	before := l.observe(m)
	l.write(m, "a")
	l.must("start again", e.Start(l.ctx, spec))
	l.must("start by another manager", m.Twin().Start(l.ctx, spec))
	l.wants("start in the other mode", e.Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}), ha.ErrWrongMode)
	for _, how := range []ha.StopMode{ha.StopFast, ha.StopImmediate, ha.StopKill} {
		l.must("stop "+how.String(), e.Stop(l.ctx, how))
		l.stopped(m)
		l.must("stop again", e.Stop(l.ctx, how))
		if o := l.observe(m); o.Clean != (how == ha.StopFast) || o.Role != ha.RolePrimary || (o.Clean && o.LSN <= before.LSN) {
			l.Errorf("unexpected state after stop %v: %+v", how, o)
		}
		l.must("start after stop "+how.String(), e.Start(l.ctx, spec))
		if !l.has(m, "a") {
			l.Errorf("a row was lost after stopping the server in mode %v", how)
		}
	}
}

func standbyFollowsItsUpstream(l *lab) {
	primary, standby := l.pair()
	l.write(primary, "a")
	l.arrives(standby, "a")
	if standby.Write(l.ctx, "b") == nil {
		l.Error("a standby accepted a write")
	}
	o := l.observe(standby)
	if o.Upstream != primary.Upstream().Member || o.Address != primary.Upstream().Address {
		l.Errorf("standby: %+v", o)
	}
	name := standby.Upstream().Member
	l.eventually("the primary sees its receiver", func() bool {
		p := l.observe(primary)
		return len(p.Receivers) == 1 && p.Receivers[0].Member == name && p.Receivers[0].Streaming && p.Receivers[0].Applied > 0
	})
	l.eventually("all is applied", func() bool {
		o, p := l.observe(standby), l.observe(primary)
		return o.Applied == o.LSN && o.LSN == p.LSN
	})
	l.must("start again", standby.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	l.wants("start in the other mode", standby.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary}), ha.ErrWrongMode)
	l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
	if o := l.observe(standby); o.Running || o.Role != ha.RoleStandby || o.Upstream != primary.Upstream().Member {
		l.Errorf("unexpected state of a stopped standby: %+v", o)
	}
}

func promotionBringsTheSyncSet(l *lab) {
	primary, standby := l.pair()
	setter := l.sync(standby)
	l.write(primary, "a")
	l.arrives(standby, "a")
	before := l.observe(standby)
	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopKill))
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{l.member(2).Upstream().Member}}
	l.must("promote", standby.Engine().Promote(l.ctx, ha.PromoteSpec{Term: 2, Sync: set}))
	o := l.observe(standby)
	if o.Role != ha.RolePrimary || !o.Writable || !o.Sync.Equal(set) || o.Upstream != "" || o.Timeline <= before.Timeline || o.LSN < before.LSN {
		l.Errorf("promoted: %+v", o)
	}
	if !l.has(standby, "a") {
		l.Error("the promotion lost a row")
	}
	l.notAcknowledged(standby, "b")
	l.must("set sync", setter.SetSync(l.ctx, ha.SyncSet{}))
	l.write(standby, "c")
}

func standbyDataIsPromotedByStart(l *lab) {
	primary, standby := l.pair()
	l.write(primary, "a")
	l.arrives(standby, "a")
	before := l.observe(standby)
	l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopKill))
	l.startPrimary(standby, ha.SyncSet{})
	if o := l.observe(standby); !o.Writable || o.Timeline <= before.Timeline {
		l.Errorf("started: %+v, before %+v", o, before)
	}
	if !l.has(standby, "a") {
		l.Error("a row is lost")
	}
}

func followLasts(l *lab) {
	primary, standby := l.pair()
	third := l.member(2)
	l.startStandby(third, primary)
	l.must("follow", third.Engine().Follow(l.ctx, standby.Upstream()))
	l.streams(third)
	l.write(primary, "a")
	l.arrives(third, "a")
	for _, how := range []ha.StopMode{ha.StopFast, ha.StopKill} {
		l.must("stop", third.Engine().Stop(l.ctx, how))
		if o := l.observe(third); o.Upstream != standby.Upstream().Member || o.Role != ha.RoleStandby {
			l.Errorf("unexpected state after Follow and stop %v: %+v", how, o)
		}
	}
	l.startStandby(third, standby)
	l.must("detach", third.Engine().Detach(l.ctx))
	l.must("stop", third.Engine().Stop(l.ctx, ha.StopFast))
	l.must("start", third.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	if o := l.observe(third); o.Upstream != "" || o.Streaming || o.Role != ha.RoleStandby {
		l.Errorf("unexpected state after a detach and a restart: %+v", o)
	}
}

func detachedReceivesNoWAL(l *lab) {
	primary, standby := l.pair()
	setter := l.sync(primary)
	l.must("set sync", setter.SetSync(l.ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.Upstream().Member}}))
	l.write(primary, "a")
	l.must("detach", standby.Engine().Detach(l.ctx))
	o := l.observe(standby)
	if o.Upstream != "" || o.Streaming || !o.Answers {
		l.Errorf("detached: %+v", o)
	}
	l.notAcknowledged(primary, "b")
	l.must("detach again", standby.Engine().Detach(l.ctx))
	if after := l.observe(standby); after.LSN != o.LSN {
		l.Errorf("the standby received WAL after it was detached: its position moved from %v to %v", o.LSN, after.LSN)
	}
	l.must("follow", standby.Engine().Follow(l.ctx, primary.Upstream()))
	l.write(primary, "c") // acknowledged by a standby that is attached again
	l.arrives(standby, "c")
}

func syncSetTakesEffect(l *lab) {
	primary, second := l.pair()
	third := l.member(2)
	setter := l.sync(primary)
	l.startStandby(third, primary)
	set := ha.SyncSet{K: 2, Members: []ha.MemberID{second.Upstream().Member, third.Upstream().Member}}
	l.must("set sync 2", setter.SetSync(l.ctx, set))
	l.write(primary, "a")
	l.eventually("both are synchronous", func() bool {
		o := l.observe(primary)
		return o.Sync.Equal(set) && len(o.Receivers) == 2 && o.Receivers[0].Sync && o.Receivers[1].Sync
	})
	l.must("detach", third.Engine().Detach(l.ctx))
	l.notAcknowledged(primary, "b")
	set.K = 1
	l.must("set sync 1", setter.SetSync(l.ctx, set))
	l.write(primary, "c")
	set.K = 2
	l.must("set sync 2", setter.SetSync(l.ctx, set))
	l.notAcknowledged(primary, "d")
	// A standby that is removed from the synchronous set must no longer confirm commits, even though
	// it is still streaming.
	l.must("follow", third.Engine().Follow(l.ctx, primary.Upstream()))
	l.streams(third)
	one := ha.SyncSet{K: 1, Members: []ha.MemberID{third.Upstream().Member}}
	l.must("set sync 1 of another", setter.SetSync(l.ctx, one))
	l.write(primary, "e")
	l.must("detach", third.Engine().Detach(l.ctx))
	l.notAcknowledged(primary, "f")
	l.wants("set sync on a standby", l.sync(second).SetSync(l.ctx, set), ha.ErrWrongMode)
}

// interrupt starts an action and waits until the server's state satisfies the predicate. It then
// cancels the action's context and kills the server, even if the action is still running.
func (l *lab) interrupt(m EngineMember, due func(ha.Observation) bool, action func(context.Context) error) {
	l.Helper()
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- action(ctx) }()
	var err error
	ended := false
	l.eventually("the moment to interrupt", func() bool {
		select {
		case err = <-done:
			ended = true
		default:
		}
		return ended || due(l.observe(m))
	})
	cancel()
	l.must("stop", m.Engine().Stop(l.ctx, ha.StopKill))
	l.stopped(m)
	if !ended {
		err = <-done
	}
	if err != nil && !ha.Uncertain(err) {
		l.Errorf("the interrupted call returned %v, want an error that reports an uncertain outcome", err)
	}
	l.stopped(m)
}

func stopWinsOverStart(l *lab) {
	m := l.member(0)
	start := func(ctx context.Context) error {
		return m.Engine().Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1})
	}
	l.interrupt(m, func(ha.Observation) bool { return true }, start)
	l.interrupt(m, func(o ha.Observation) bool { return o.Running }, start)
	l.startPrimary(m, ha.SyncSet{})
	l.write(m, "a")
}

func stopWinsOverPromote(l *lab) {
	_, standby := l.pair()
	promote := func(ctx context.Context) error {
		return standby.Engine().Promote(ctx, ha.PromoteSpec{Term: 2})
	}
	l.interrupt(standby, func(ha.Observation) bool { return true }, promote)
	l.startPrimary(standby, ha.SyncSet{})
	l.write(standby, "a")
}

func acknowledgedSurvivesKill(l *lab) {
	m := l.member(0)
	l.startPrimary(m, ha.SyncSet{})
	l.write(m, "a")
	l.must("kill", m.Kill())
	l.startPrimary(m, ha.SyncSet{}) // Stop was not called, so Start must clean up after the killed server
	if o := l.observe(m); !o.Writable {
		l.Errorf("restarted: %+v", o)
	}
	if !l.has(m, "a") {
		l.Error("an acknowledged row is lost")
	}
	l.write(m, "b")
}

func cleanPrimaryMayFollow(l *lab) {
	old, heir := l.pair()
	l.write(old, "a")
	l.must("stop", old.Engine().Stop(l.ctx, ha.StopFast))
	end := l.observe(old)
	if o := l.observe(heir); !end.Clean || o.LSN != end.LSN {
		l.Errorf("after a clean stop the primary's WAL ends at %v (clean: %v), but the standby is at %v", end.LSN, end.Clean, o.LSN)
	}
	l.must("promote", heir.Engine().Promote(l.ctx, ha.PromoteSpec{Term: 2}))
	l.write(heir, "b")
	l.startStandby(old, heir)
	l.arrives(old, "b")
	if !l.has(old, "a") {
		l.Error("a row is lost")
	}
	heirLog := l.observe(heir).Timeline
	l.eventually("the new timeline arrives", func() bool { return l.observe(old).Timeline == heirLog })
}

func rejoinLosesOnlyTheTail(l *lab) {
	old, heir := l.diverge()
	l.wants("start of diverged data", old.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: heir.Upstream()}), ha.ErrNeedsRejoin)
	l.stopped(old)
	l.must("rejoin", old.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2, NoCopy: true}))
	l.healed(old, heir)
	l.must("rejoin again", old.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2, NoCopy: true}))
	l.healed(old, heir)
}

func rejoinCopies(l *lab) {
	primary, third := l.member(0), l.member(2)
	l.startPrimary(primary, ha.SyncSet{})
	l.write(primary, "a")
	l.must("wipe", third.Wipe())
	if o := l.observe(third); o.Data != ha.DataNone || o.Running || o.SystemID != "" {
		l.Errorf("wiped: %+v", o)
	}
	if third.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary}) == nil {
		l.Error("starting a primary on an empty data directory succeeded, want an error")
	}
	l.must("rejoin", third.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}))
	l.streams(third)
	l.arrives(third, "a")
	l.write(primary, "b")
	l.arrives(third, "b")
}

func interruptedRejoinShows(l *lab) {
	old, heir := l.diverge()
	before := l.observe(old)
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		done <- old.Engine().Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2})
	}()
	var err error
	ended := false
	l.eventually("broken data or the end", func() bool {
		select {
		case err = <-done:
			ended = true
		default:
		}
		return ended || l.observe(old).Data == ha.DataBroken
	})
	cancel()
	if !ended {
		err = <-done
	}
	switch o := l.observe(old); {
	case err == nil: // the rejoin finished before it was interrupted
	case !ha.Uncertain(err):
		l.Errorf("the interrupted rejoin returned %v, want an error that reports an uncertain outcome", err)
	case o.Data == ha.DataBroken:
		if o.Running {
			l.Errorf("the server is running on incomplete data: %+v", o)
		}
		l.wants("start of broken data", old.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary}), ha.ErrNeedsRejoin)
	case o.Data == ha.DataPresent && o.Role == ha.RoleStandby: // the server had already become a standby
	case o.Data != before.Data || o.LSN != before.LSN:
		l.Errorf("an interrupted rejoin left the state as %+v; the previous state was %+v", o, before)
	}
	l.must("rejoin", old.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: heir.Upstream(), Term: 2}))
	l.healed(old, heir)
}

func endedContextIsUncertain(l *lab) {
	primary, standby := l.pair()
	ctx, cancel := context.WithCancel(l.ctx)
	cancel()
	e := standby.Engine()
	calls := map[string]func() error{
		"start":   func() error { return e.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}) },
		"stop":    func() error { return l.member(2).Engine().Stop(ctx, ha.StopFast) },
		"promote": func() error { return e.Promote(ctx, ha.PromoteSpec{Term: 2}) },
		"follow":  func() error { return e.Follow(ctx, primary.Upstream()) },
		"detach":  func() error { return e.Detach(ctx) },
		"rejoin":  func() error { return e.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}) },
	}
	for name, call := range calls {
		if err := call(); !ha.Uncertain(err) {
			l.Errorf("%s with a cancelled context returned %v, want an error that reports an uncertain outcome", name, err)
		}
	}
	if _, err := e.Observe(ctx); err != nil && !errors.Is(err, context.Canceled) {
		l.Errorf("Observe with a cancelled context returned %v", err)
	}
	if o := l.observe(standby); o.Role != ha.RoleStandby || o.Upstream != primary.Upstream().Member {
		l.Errorf("cancelled calls changed the state: %+v", o)
	}
}

func claimExcludes(l *lab) {
	m := l.member(0)
	first, ok := m.Engine().(ha.Claimer)
	if !ok {
		l.Skip("the engine does not implement ha.Claimer")
	}
	second := m.Twin().(ha.Claimer)
	name, err := first.Claim(l.ctx)
	l.must("claim", err)
	again, err := first.Claim(l.ctx)
	l.must("claim again", err)
	_, err = second.Claim(l.ctx)
	l.wants("claim by another", err, ha.ErrClaimed)
	l.must("release by another", second.Release())
	_, err = second.Claim(l.ctx)
	l.wants("claim by another after it released nothing", err, ha.ErrClaimed)
	l.must("release", first.Release())
	taken, err := second.Claim(l.ctx)
	l.must("claim after release", err)
	if name == "" || again != name || taken != name {
		l.Errorf("unexpected claim IDs for one directory: %q, %q, %q", name, again, taken)
	}
	other, err := l.member(1).Engine().(ha.Claimer).Claim(l.ctx)
	l.must("claim of another directory", err)
	if other == name {
		l.Errorf("two directories have the same claim ID: %q", name)
	}
}

func notifySignalsChanges(l *lab) {
	m := l.member(0)
	n, ok := m.Engine().(ha.Notifier)
	if !ok {
		l.Skip("the engine does not implement ha.Notifier")
	}
	l.startPrimary(m, ha.SyncSet{})
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	poke := n.Notify(ctx)
	l.must("kill", m.Kill())
	// Wait for only one notification, because several may be merged. The change may become visible
	// slightly after the notification.
	select {
	case <-poke:
	case <-l.ctx.Done():
		l.Fatal("no notice of the end")
	}
	l.eventually("the end", func() bool { return !l.observe(m).Answers })
	cancel()
	l.eventually("the channel is closed", func() bool {
		_, open := <-poke
		return !open
	})
}

func initLeavesExistingData(l *lab) {
	m := l.member(0)
	i, ok := m.Engine().(ha.Initialiser)
	if !ok {
		l.Skip("the engine does not implement ha.Initialiser")
	}
	before := l.observe(m)
	l.wants("init over data", i.Init(l.ctx), ha.ErrDataExists)
	l.same(before, l.observe(m))
	l.must("wipe", m.Wipe())
	l.must("init", i.Init(l.ctx))
	o := l.observe(m)
	if o.Data != ha.DataPresent || o.Running || !o.Clean || o.SystemID == "" || o.SystemID == before.SystemID {
		l.Errorf("initialised: %+v", o)
	}
	l.startPrimary(m, ha.SyncSet{})
	if o := l.observe(m); !o.Writable {
		l.Errorf("started: %+v", o)
	}
}
