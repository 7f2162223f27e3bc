// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
)

func observeChangesNothing(l *lab) {
	first := l.observe(l.member(0))
	l.expect("a cleanly stopped server", fieldIs("Data", first.Data, ha.DataPresent), fieldIs("Running", first.Running, false),
		fieldIs("Clean", first.Clean, true), fieldIsNot("SystemID", first.SystemID, ""), fieldIsNot("LSN", first.LSN, 0),
		fieldIsNot("Timeline", first.Timeline, 0))
	l.same(first, l.observe(l.member(0)))
	other := l.observe(l.member(1))
	l.expect("a copy of the same data", fieldIs("SystemID", other.SystemID, first.SystemID), fieldIs("LSN", other.LSN, first.LSN))
	primary, standby := l.pair()
	var a ha.Observation
	l.await("an idle standby, compared with its previous observation", func() []mismatch { // the primary may still be writing WAL after startup
		a = l.observe(standby)
		again := l.observe(standby)
		a.Silent, again.Silent = 0, 0
		return differences(again, a)
	})
	l.expect("a running standby", fieldIs("Role", a.Role, ha.RoleStandby), fieldIs("Running", a.Running, true),
		fieldIs("Answers", a.Answers, true), fieldIs("Writable", a.Writable, false), fieldIs("SystemID", a.SystemID, first.SystemID),
		fieldIs("Timeline", a.Timeline, first.Timeline))
	p := l.observe(primary)
	l.expect("a running primary", fieldIs("Role", p.Role, ha.RolePrimary), fieldIs("Running", p.Running, true),
		fieldIs("Answers", p.Answers, true), fieldIs("Writable", p.Writable, true), fieldIs("Upstream", p.Upstream, ""))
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
		o := l.observe(m)
		l.expect("after stop "+how.String(), fieldIs("Clean", o.Clean, how == ha.StopFast), fieldIs("Role", o.Role, ha.RolePrimary))
		if o.Clean {
			l.expect("after a write and a clean stop", fieldAbove("LSN", o.LSN, before.LSN))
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
	l.expect("a streaming standby", fieldIs("Upstream", o.Upstream, primary.Upstream().Member),
		fieldIs("Address", o.Address, primary.Upstream().Address))
	name := standby.Upstream().Member
	l.await("a primary with one standby", func() []mismatch {
		p := l.observe(primary)
		all := receiversAre(p, name)
		for _, r := range p.Receivers {
			all = append(all, fieldAbove("Receiver.Applied", r.Applied, 0))
		}
		return all
	})
	l.await("a standby that has caught up", func() []mismatch {
		o, p := l.observe(standby), l.observe(primary)
		return []mismatch{fieldIs("LSN", o.LSN, p.LSN), fieldIs("Applied", o.Applied, p.LSN)}
	})
	l.must("start again", standby.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	l.wants("start in the other mode", standby.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary}), ha.ErrWrongMode)
	l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
	stopped := l.observe(standby)
	l.expect("a stopped standby", fieldIs("Running", stopped.Running, false), fieldIs("Role", stopped.Role, ha.RoleStandby),
		fieldIs("Upstream", stopped.Upstream, primary.Upstream().Member))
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
	l.expect("a promoted standby", fieldIs("Role", o.Role, ha.RolePrimary), fieldIs("Writable", o.Writable, true), syncIs(o.Sync, set),
		fieldIs("Upstream", o.Upstream, ""), fieldAbove("Timeline", o.Timeline, before.Timeline), fieldAtLeast("LSN", o.LSN, before.LSN))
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
	o := l.observe(standby)
	l.expect("a standby's data started as a primary", fieldIs("Writable", o.Writable, true), fieldAbove("Timeline", o.Timeline, before.Timeline))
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
		o := l.observe(third)
		l.expect("after Follow and stop "+how.String(), fieldIs("Upstream", o.Upstream, standby.Upstream().Member),
			fieldIs("Role", o.Role, ha.RoleStandby))
	}
	l.startStandby(third, standby)
	l.must("detach", third.Engine().Detach(l.ctx))
	l.must("stop", third.Engine().Stop(l.ctx, ha.StopFast))
	l.must("start", third.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
	o := l.observe(third)
	l.expect("after Detach and a restart", fieldIs("Upstream", o.Upstream, ""), fieldIs("Streaming", o.Streaming, false),
		fieldIs("Role", o.Role, ha.RoleStandby))
}

func detachedReceivesNoWAL(l *lab) {
	primary, standby := l.pair()
	setter := l.sync(primary)
	l.must("set sync", setter.SetSync(l.ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.Upstream().Member}}))
	l.write(primary, "a")
	l.must("detach", standby.Engine().Detach(l.ctx))
	o := l.observe(standby)
	l.expect("a detached standby", fieldIs("Upstream", o.Upstream, ""), fieldIs("Streaming", o.Streaming, false),
		fieldIs("Answers", o.Answers, true))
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
	l.await("a primary with two synchronous standbys", func() []mismatch {
		o := l.observe(primary)
		all := []mismatch{syncIs(o.Sync, set), fieldIs("len(Receivers)", len(o.Receivers), 2)}
		for _, r := range o.Receivers {
			all = append(all, fieldIs("Receiver.Sync", r.Sync, true))
		}
		return all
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
		l.Errorf("the interrupted call returned %v, want an error for which ha.Uncertain is true", err)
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
	o := l.observe(m)
	l.expect("a primary that was killed and started", fieldIs("Writable", o.Writable, true))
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
	l.await("a standby of the new primary", func() []mismatch { return []mismatch{fieldIs("Timeline", l.observe(old).Timeline, heirLog)} })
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
	o := l.observe(third)
	l.expect("an empty data directory", fieldIs("Data", o.Data, ha.DataNone), fieldIs("Running", o.Running, false),
		fieldIs("SystemID", o.SystemID, ""))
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
	l.eventually("DataBroken, or the end of the rejoin", func() bool {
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
		l.Errorf("the interrupted rejoin returned %v, want an error for which ha.Uncertain is true", err)
	case o.Data == ha.DataBroken:
		l.expect("incomplete data", fieldIs("Running", o.Running, false))
		l.wants("start of broken data", old.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartPrimary}), ha.ErrNeedsRejoin)
	case o.Data == ha.DataPresent && o.Role == ha.RoleStandby: // the server had already become a standby
	default:
		l.expect("data that an interrupted rejoin has not changed", fieldIs("Data", o.Data, before.Data), fieldIs("LSN", o.LSN, before.LSN))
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
			l.Errorf("%s with a cancelled context returned %v, want an error for which ha.Uncertain is true", name, err)
		}
	}
	if _, err := e.Observe(ctx); err != nil && !errors.Is(err, context.Canceled) {
		l.Errorf("Observe with a cancelled context returned %v, want nil or context.Canceled", err)
	}
	o := l.observe(standby)
	l.expect("after cancelled calls", fieldIs("Role", o.Role, ha.RoleStandby), fieldIs("Upstream", o.Upstream, primary.Upstream().Member))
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
		l.Errorf("the claims of one directory returned %q, %q and %q, want one identifier that is not empty", name, again, taken)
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
		l.Fatal("Notify did not signal that the server was killed")
	}
	l.eventually("Answers to become false after a kill", func() bool { return !l.observe(m).Answers })
	cancel()
	l.eventually("the channel of Notify to be closed", func() bool {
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
	l.expect("a new database", fieldIs("Data", o.Data, ha.DataPresent), fieldIs("Running", o.Running, false), fieldIs("Clean", o.Clean, true),
		fieldIsNot("SystemID", o.SystemID, ""), fieldIsNot("SystemID", o.SystemID, before.SystemID))
	l.startPrimary(m, ha.SyncSet{})
	started := l.observe(m)
	l.expect("a new database started as a primary", fieldIs("Writable", started.Writable, true))
}
