// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"

	"github.com/gausskit/gausskit/ha"
)

// Conformance tests that check which data an engine may discard.

// copyReplacesAllData checks that a requested full copy replaces all old data, even if the standby
// could have caught up by streaming. It also checks that Rejoin rejects a request that both
// requires and forbids a copy.
func copyReplacesAllData(l *lab) {
	primary, standby := l.pair()
	l.write(primary, "a")
	l.arrives(standby, "a")
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1, Copy: true}
	for _, how := range []string{"of a standby that streams", "of one that was killed", "of one that was stopped"} {
		switch how {
		case "of one that was killed":
			l.must("kill", standby.Kill())
		case "of one that was stopped":
			l.must("stop", standby.Engine().Stop(l.ctx, ha.StopFast))
		}
		both := spec
		both.NoCopy = true
		if standby.Engine().Rejoin(l.ctx, both) == nil {
			l.Errorf("a copy %s was made although copying was forbidden", how)
		}
		l.must("copy "+how, standby.Engine().Rejoin(l.ctx, spec))
		l.streams(standby)
		o := l.observe(standby)
		l.expect("after a copy "+how, fieldIs("Data", o.Data, ha.DataPresent), fieldIs("Role", o.Role, ha.RoleStandby),
			fieldIs("Upstream", o.Upstream, primary.Upstream().Member), fieldIs("Unserved", o.Unserved, false))
		l.write(primary, how)
		l.arrives(standby, how)
		if !l.has(standby, "a") {
			l.Errorf("copy %s: a row is missing", how)
		}
	}
	// The copy must be complete, and must remove rows that do not exist on the upstream.
	old, heir := standby, primary
	l.must("stop", heir.Engine().Stop(l.ctx, ha.StopFast))
	l.must("promote", old.Engine().Promote(l.ctx, ha.PromoteSpec{Term: 2}))
	l.write(old, "lost")
	l.must("stop", old.Engine().Stop(l.ctx, ha.StopKill))
	l.startPrimary(heir, ha.SyncSet{})
	l.must("copy over diverged data", old.Engine().Rejoin(l.ctx, spec))
	l.streams(old)
	if l.has(old, "lost") || !l.has(old, "a") {
		l.Errorf("wrong rows after the copy: diverged row present: %v (want false), row 'a' present: %v (want true)", l.has(old, "lost"), l.has(old, "a"))
	}
	gone := heir.Upstream()
	l.must("stop", heir.Engine().Stop(l.ctx, ha.StopFast))
	before := l.observe(old)
	if old.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: gone, Copy: true}) == nil {
		l.Error("copying from a stopped server succeeded, want an error")
	}
	o := l.observe(old)
	l.expect("after a copy that could not start", fieldIs("Data", o.Data, ha.DataPresent), fieldIs("SystemID", o.SystemID, before.SystemID),
		fieldAtLeast("LSN", o.LSN, before.LSN))
}

// createUnserved wipes member 2 and creates a new database there, and starts member 0 as the primary of a
// different database.
func (l *lab) createUnserved() (born, primary EngineMember) {
	l.Helper()
	born, primary = l.member(2), l.member(0)
	i, ok := born.Engine().(ha.Initialiser)
	if !ok {
		l.Skip("the engine does not implement ha.Initialiser")
	}
	o := l.observe(born)
	l.expect("data that was copied from another member", fieldIs("Unserved", o.Unserved, false))
	l.must("wipe", born.Wipe())
	l.must("init", i.Init(l.ctx))
	l.startPrimary(primary, ha.SyncSet{})
	l.write(primary, "a")
	return born, primary
}

// unservedIsReplaced checks that a database created by Init is reported as Unserved as long as it
// has never accepted client writes. Such a database must be replaced if the cluster has chosen a
// different one.
func unservedIsReplaced(l *lab) {
	born, primary := l.createUnserved()
	unserved := func(when string) {
		l.Helper()
		o := l.observe(born)
		l.expect("a new database, "+when, fieldIs("Unserved", o.Unserved, true))
	}
	unserved("initialised")
	twin, err := born.Twin().Observe(l.ctx)
	l.must("observe", err)
	l.expect("a new database, observed by another manager", fieldIs("Unserved", twin.Unserved, true))
	// The data must stay Unserved when the server runs as a standby, as it does while the member is a
	// candidate to become the first primary.
	for _, how := range []ha.StopMode{ha.StopFast, ha.StopKill} {
		l.must("start", born.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
		l.must("detach", born.Engine().Detach(l.ctx))
		unserved("as a standby without an upstream")
		l.must("stop", born.Engine().Stop(l.ctx, how))
		unserved("stopped " + how.String())
	}
	l.wants("rejoin that must not copy", born.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}), ha.ErrNeedsRejoin)
	unserved("after a rejoin that was refused")
	l.must("rejoin", born.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1}))
	l.streams(born)
	l.arrives(born, "a")
	o, p := l.observe(born), l.observe(primary)
	l.expect("a replaced database", fieldIs("SystemID", o.SystemID, p.SystemID), fieldIs("Unserved", o.Unserved, false))
	l.expect("a primary", fieldIs("Unserved", p.Unserved, false))
}

// servedDataIsKept checks that the engine never replaces an unrelated database that clients may
// have written to, even if its server was primary only briefly.
func servedDataIsKept(l *lab) {
	born, primary := l.createUnserved()
	serve := []struct {
		how string
		do  func(context.Context) error
	}{
		{"started as primary", func(ctx context.Context) error {
			return born.Engine().Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1})
		}},
		{"promoted", func(ctx context.Context) error {
			if err := born.Engine().Start(ctx, ha.StartSpec{Mode: ha.StartStandby}); err != nil {
				return err
			}
			return born.Engine().Promote(ctx, ha.PromoteSpec{Term: 1})
		}},
	}
	for _, s := range serve {
		l.must("wipe", born.Wipe())
		l.must("init", born.Engine().(ha.Initialiser).Init(l.ctx))
		l.must(s.how, s.do(l.ctx))
		l.must("kill", born.Kill())
		l.must("stop", born.Engine().Stop(l.ctx, ha.StopKill))
		before := l.observe(born)
		l.expect("a new database that was "+s.how+" and killed", fieldIs("Unserved", before.Unserved, false))
		// Recovery as a standby must not restore the data's "unserved" status.
		l.must("start", born.Engine().Start(l.ctx, ha.StartSpec{Mode: ha.StartStandby}))
		l.must("stop", born.Engine().Stop(l.ctx, ha.StopFast))
		for _, spec := range []ha.RejoinSpec{{}, {Copy: true}, {NoCopy: true}} {
			spec.Upstream = primary.Upstream()
			if born.Engine().Rejoin(l.ctx, spec) == nil {
				l.Fatalf("%s: Rejoin with Copy %t and NoCopy %t succeeded, want an error", s.how, spec.Copy, spec.NoCopy)
			}
			o := l.observe(born)
			l.expect(s.how+", after a refused rejoin", fieldIs("Data", o.Data, ha.DataPresent), fieldIs("Unserved", o.Unserved, false),
				fieldIs("SystemID", o.SystemID, before.SystemID))
		}
		l.must("stop", born.Engine().Stop(l.ctx, ha.StopFast))
	}
}

// noteIsKept checks that a saved note survives a restart of the manager, whatever happened to the
// data. It also checks that a copy of the data does not include the note.
func noteIsKept(l *lab) {
	primary, standby := l.pair()
	if _, ok := primary.Engine().(ha.NoteKeeper); !ok {
		l.Skip("the engine does not implement ha.NoteKeeper")
	}
	keep := func(m EngineMember, text string) {
		l.must("keep a note", m.Engine().(ha.NoteKeeper).KeepNote(l.ctx, text))
	}
	reads := func(when string, m EngineMember, want string) {
		got, err := m.Twin().(ha.NoteKeeper).KeptNote(l.ctx)
		l.must("read the note "+when, err)
		if got != want {
			l.Errorf("note %s: %q, want %q", when, got, want)
		}
	}
	reads("before the first", standby, "")
	keep(primary, "of the primary")
	keep(standby, "a longer one, which is replaced")
	keep(standby, "of the standby")
	l.must("copy", standby.Engine().Rejoin(l.ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1, Copy: true}))
	reads("after a copy", standby, "of the standby")
	for range 2 {
		keep(standby, "")
	}
	reads("that was removed", standby, "")
	reads("of another member", primary, "of the primary")
}
