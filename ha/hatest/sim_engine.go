// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

var (
	errNoData      = errors.New("hatest: no database in the directory")
	errUntaken     = errors.New("hatest: another tool has set the server up for a standby cluster")
	errNotRunning  = errors.New("hatest: server is not running or not responding")
	errInterrupted = errors.New("hatest: interrupted")
	errNoUpstream  = errors.New("hatest: upstream cannot be reached")
	errAlien       = errors.New("hatest: data of another database")
)

// endedError means that the server exited during an action.
type endedError struct{ error }

func (*endedError) Uncertain() bool { return true }
func (e *endedError) Unwrap() error { return e.error }

// effort returns how long an engine action takes.
func (m *member) effort(a *ha.Action) int64 {
	ms := func(lo, hi int) int64 {
		return m.c.span(m.i, drawEngine, time.Duration(lo)*time.Millisecond, time.Duration(hi)*time.Millisecond) * max(m.slowIO, 1)
	}
	switch a.Kind {
	case ha.ActInit:
		return ms(200, 600)
	case ha.ActStart:
		return ms(60, 400)
	case ha.ActPromote:
		return ms(30, 200)
	case ha.ActRunMode: // libdcf becomes ready a few seconds after the server starts
		return ms(10, 2000)
	case ha.ActFollow, ha.ActDetach, ha.ActSetSync:
		return ms(3, 40)
	case ha.ActCheckpoint:
		return ms(5, 400) + m.unwritten(true)
	case ha.ActHook, ha.ActFence, ha.ActKick:
		return m.c.span(m.i, drawHook, time.Millisecond, 400*time.Millisecond)
	case ha.ActStop:
		switch a.Stop {
		case ha.StopFast:
			return ms(20, 300)
		case ha.StopImmediate:
			return ms(5, 20)
		}
		return int64(2 * time.Millisecond)
	}
	return ms(50, 200)
}

// drive starts an engine action. The action takes effect on the server independently of the
// manager. This may happen after the manager has stopped waiting, but not after the server has been
// stopped.
func (m *member) drive(a *ha.Action) {
	c := m.c
	how := m.fate(a.Kind)
	barrier := m.barrier
	c.judge.disturbed(m, a)
	c.judge.ordered(m, a)
	c.judge.touched(m, a)
	took := m.effort(a)
	if a.Kind == ha.ActPromote && m.backlog > 0 {
		took += m.backlog
		m.applied, m.flights[ha.LaneEngine].hangs = c.now+took, true // the action is making progress, so it is not aborted
	}
	if a.Kind == ha.ActRejoin && how != 0 && how < FateCrashBefore {
		how = FateFail // fail instead of hanging, because a rejoin times out only after a day
	}
	switch how {
	case FateFail:
		m.later(took, func() { m.finish(a, failed(errors.New("simulated failure"))) })
		return
	case FateLost:
		if a.Kind == ha.ActSetSync {
			m.showSync(a.Sync, took)
		}
		return
	case FateLate:
		took += m.clock.span(a.Limit)
	case FateSlow:
		took = max(took, m.clock.span(a.Limit)-int64(10*time.Millisecond))
	case FateCrashBefore, FateKillBefore:
		run := m.run
		c.after(took, func() {
			m.strike(how)
			if c.healed && a.Kind == ha.ActRejoin {
				m.report(a, 0, run, errInterrupted) // report the failure now, because a rejoin times out only after a day
			}
		})
		return
	}
	if c.opt.Storage && m.driveStorage(a, took, how) {
		return
	}
	switch a.Kind {
	case ha.ActStop:
		m.driveStop(a, took, how)
		return
	case ha.ActRejoin:
		m.driveRejoin(a, how)
		return
	}
	if a.Kind == ha.ActRunMode {
		m.modes++
	}
	run := m.run
	turned := m.detaches
	modes := m.modes
	ran := m.db.running
	if a.Kind == ha.ActStart && a.Mode == ha.StartPrimary && !m.db.running {
		took += m.backlog
		m.booting, m.booted = c.now+took, barrier+1
	}
	c.after(took, func() {
		if a.Kind == ha.ActPromote {
			m.applied = 0
		}
		if m.barrier != barrier || !m.up || (a.Kind == ha.ActFollow && m.detaches != turned) || (a.Kind == ha.ActRunMode && m.modes != modes) {
			m.report(a, 0, run, errInterrupted)
			return
		}
		if !(m.run == run && m.flying(a)) && c.chance(m.i, drawFate, 2) {
			return // the manager abandoned the action and killed its process
		}
		if a.Kind == ha.ActFence && how == FateLate && c.healed {
			return // a fault
		}
		err := m.perform(a)
		if a.Kind == ha.ActPromote && ran && !m.db.running {
			err = &endedError{err} // the server received the command, so the outcome is unknown
		}
		if how == FateDenied {
			err = errors.New("simulated failure after the operation took effect")
		}
		m.report(a, how, run, err)
	})
}

// showSync simulates a synchronous set that the server reports but does not enforce, because the
// process that releases waiting commits has not reloaded its configuration. The SetSync action
// never returns.
func (m *member) showSync(set ha.SyncSet, took int64) {
	barrier := m.barrier
	m.c.after(took, func() {
		if m.barrier == barrier && m.up && m.writable() {
			m.tell("shows %s, and %s is in force", set, m.db.sync)
			m.db.shown = &set
		}
	})
}

// report delivers the outcome of an engine action to the manager, after a short delay.
func (m *member) report(a *ha.Action, how Fate, run int, err error) {
	if how == FateCrashAfter || how == FateKillAfter {
		m.strike(how)
	}
	if how == FateUnanswered || m.run != run {
		return
	}
	m.later(m.c.span(m.i, drawReply, 200*time.Microsecond, 4*time.Millisecond), func() { m.finish(a, failed(err)) })
}

// askHook calls the user's hook, as a node does.
func (m *member) askHook(a *ha.Action) error {
	o := &m.c.opt
	if o.NodeHook == nil {
		return o.Hook(m.name, a.Hook, a.To)
	}
	info := ha.HookInfo{Phase: a.Hook, Cluster: clusterName, Member: m.name, Term: a.Term, To: a.To}
	if info.Phase == ha.HookPromote {
		info.To = info.Member
	}
	return o.NodeHook(context.Background(), info)
}

// perform executes all actions except stops and rejoins.
func (m *member) perform(a *ha.Action) error {
	db, c := m.db, m.c
	if err := m.hindered(a); err != nil {
		return err
	}
	if c.opt.Group {
		if done, err := m.performGroup(a); done {
			return err
		}
	}
	switch a.Kind {
	case ha.ActFence:
		if m.c.pair != nil {
			return m.c.pair.fence(m, a)
		}
		return m.fence(a.To)
	case ha.ActHook:
		if err := m.askHook(a); err != nil {
			return fmt.Errorf("%w: %w", errVeto, err)
		}
		return nil
	case ha.ActCheck, ha.ActDrain:
		return nil
	case ha.ActCheckpoint:
		if !db.running || db.hung {
			return errNotRunning
		}
		db.control = db.flushed
		m.writeCheckpoint()
		return nil
	case ha.ActInit:
		if db.data != ha.DataNone {
			return ha.ErrDataExists
		}
		db.create(fmt.Sprintf("73100000000000%05d", c.draw(m.i, drawMisc)%100000), c.opt.Base)
		m.tell("made database %s", db.systemID)
		return nil
	case ha.ActSetSync:
		if !m.writable() {
			return errNotRunning
		}
		db.sync, db.shown = a.Sync, nil
		m.release()
		return nil
	case ha.ActFollow, ha.ActDetach:
		if !db.running || db.hung || db.role != ha.RoleStandby {
			return errNotRunning
		}
		if db.untaken && !a.Upstream.TakeOver {
			return errUntaken
		}
		if err := m.admitStream(a.Upstream); err != nil {
			return err
		}
		if db.untaken {
			db.untaken = false
			db.served++
			m.serverGone() // the server is restarted
			m.tell("server is taken over")
		}
		if a.Kind == ha.ActDetach {
			m.detaches++ // earlier follow actions have no effect from now on
		}
		db.upstream = a.Upstream
		db.alias = ""
		db.alien = false
		db.unserved = db.unserved && a.Upstream.Member == ""
		m.reconnect()
		return nil
	}
	return m.performRole(a)
}

// performRole starts or promotes the server.
func (m *member) performRole(a *ha.Action) error {
	db, c := m.db, m.c
	was, ran := m.writable(), db.running
	switch a.Kind {
	case ha.ActStart:
		if m.copying {
			return errNoData
		}
		m.restartDamaged()
		if err := m.admitStart(a); err != nil {
			return err
		}
		if up := c.serverOf(a.Upstream); a.Mode == ha.StartStandby && !db.running && up != nil && m.meets(up) && !up.refuses && m.diverged(up) {
			return ha.ErrNeedsRejoin
		}
		if err := db.start(ha.StartSpec{Mode: a.Mode, Upstream: a.Upstream, Term: a.Term, Sync: a.Sync}); err != nil {
			return err
		}
		db.alias, db.alien = "", false
		m.tell("server up as %s at %s", db.role, db.end())
		if !ran {
			m.launched(a.Timeline)
		}
		m.reading = 0
		if a.Mode == ha.StartStandby && c.chance(m.i, drawEngine, 3) {
			m.reading = c.now + c.span(m.i, drawEngine, 50*time.Millisecond, 800*time.Millisecond)
		}
		if a.Mode == ha.StartStandby && m.backlog > 0 {
			m.reading = c.now + m.backlog
		}
	case ha.ActPromote:
		if err := m.admitPromotion(); err != nil {
			return err
		}
		at := c.lastTL + 1
		if at == c.store.records().Reign.Void && a.Timeline > at {
			at++ // that number belongs to an earlier term, so a real engine would not use it
		}
		if (c.opt.Source || m.gate != nil) && a.Timeline > db.timelineAt(db.flushed) {
			at = a.Timeline // another cluster, or a restored store, can use the same number
		}
		c.lastTL = max(c.lastTL, at)
		if err := m.promoteDamaged(a, at); err != nil {
			return err
		}
		if err := db.promote(ha.PromoteSpec{Term: a.Term, Sync: a.Sync}, at); err != nil {
			if ran && !db.running {
				m.tell("server ends in its promotion")
				m.serverGone()
			}
			return err
		}
		m.backlog, m.promoted = 0, a.Term
		m.clearDoubts(custody.Promoted)
		m.tell("promoted in term %d on timeline %d at %s", a.Term, at, db.end())
	}
	if !was && m.writable() {
		c.judge.becameWritable(m, a.Term)
	}
	m.reconnect()
	return nil
}

// diverged reports whether a reachable upstream lacks some of this server's WAL and will never have
// it.
func (m *member) diverged(up *member) bool {
	n := min(m.db.flushed, up.db.flushed)
	return (n > 0 && m.db.log[n-1] != up.db.log[n-1]) ||
		(m.db.flushed > up.db.flushed && m.db.timelineAt(m.db.flushed) != up.db.timelineAt(up.db.flushed))
}

// driveStop stops the server. A clean shutdown completes only when every connected standby has all
// WAL. A hung server cannot shut down cleanly.
func (m *member) driveStop(a *ha.Action, took int64, how Fate) {
	c := m.c
	run := m.run
	served := m.db.served
	if a.Stop == ha.StopFast && m.db.running && !m.db.hung && m.dirty > 0 {
		if !m.closing() {
			m.ending, m.endsAt = m.barrier+1, c.now+took+m.unwritten(false)
			m.tell("server writes its last checkpoint")
		}
		took = max(took, m.endsAt-c.now)
	}
	var try func()
	try = func() {
		given := !m.closing() && (!(m.run == run && m.flying(a)) || (m.flights[ha.LaneStop].cancelled && m.flights[ha.LaneStop].id == a.ID))
		if !m.up || (given && (m.db.served != served || c.chance(m.i, drawFate, 2))) {
			return
		}
		if (a.Stop != ha.StopKill && m.db.running && m.db.hung) || (a.Stop == ha.StopFast && !m.drained()) {
			if !given {
				c.after(int64(100*time.Millisecond), try)
			}
			return
		}
		c.judge.check()
		m.barrier++
		m.dirty, m.cleanAt = 0, 0
		was := m.db.running
		if a.Stop == ha.StopFast && !(m.full && m.db.role == ha.RolePrimary) { // a primary with a full disk crashes during its last checkpoint
			m.stopCleanly()
		} else if m.db.running {
			m.db.crash()
		}
		if was {
			m.tell("server stopped (%s) at %s", a.Stop, m.db.end())
		}
		m.serverGone()
		m.report(a, how, run, nil)
	}
	c.after(took, try)
}

// driveRejoin simulates a rejoin, which turns the member into a standby of the upstream. Once it
// starts to change the data, the database is incomplete until the rejoin finishes.
func (m *member) driveRejoin(a *ha.Action, how Fate) {
	c := m.c
	run := m.run
	barrier := m.barrier
	up := c.serverOf(a.Upstream)
	attempt := m.beginRejoin(up)
	c.after(c.span(m.i, drawEngine, 20*time.Millisecond, 200*time.Millisecond), func() {
		if m.barrier != barrier || !m.up || m.run != run || !m.flying(a) {
			m.report(a, 0, run, errInterrupted)
			return
		}
		if up == nil || !m.meets(up) {
			m.report(a, how, run, errNoUpstream)
			return
		}
		if up.refuses {
			m.report(a, how, run, errRefused)
			return
		}
		if m.full || m.invalidConfig {
			m.report(a, how, run, errors.New("hatest: the disk is full, or the configuration is invalid"))
			return
		}
		if m.db.data == ha.DataPresent && !m.copying && m.db.systemID != up.db.systemID && !m.db.unserved && m.db.systemID != a.GivenUp {
			m.report(a, how, run, errAlien)
			return
		}
		follow, err := attempt.admit(a)
		if err != nil {
			m.report(a, how, run, err)
			return
		}
		if m.db.running {
			m.db.crash()
			m.serverGone()
		}
		long := c.span(m.i, drawEngine, 200*time.Millisecond, 1500*time.Millisecond) * max(m.slowIO, 1)
		if follow {
			long /= 8
		} else {
			if a.Copy && m.db.data == ha.DataPresent && !m.copying && !c.opt.Group {
				c.judge.checkDiscard(m)
			}
			if m.db.data == ha.DataPresent && !m.copying && c.opt.Group {
				c.judge.destroysInGroup(attempt)
			}
			c.judge.replaced(m, up)
			m.copying = true
			m.tell("data is being replaced by a copy of %s's", up.name)
		}
		c.after(long, func() {
			if m.barrier != barrier || !m.up || m.run != run || !m.flying(a) {
				m.report(a, 0, run, errInterrupted) // partial changes remain
				return
			}
			if !m.meets(up) {
				m.report(a, how, run, errNoUpstream)
				return
			}
			if follow && c.now < m.reading {
				m.reading = c.now + m.backlog // replay of the WAL backlog starts over
			}
			if !follow {
				m.db.copyOf(up.db)
				m.copying = false
				m.synced = m.db.flushed
				m.db.checkedAt = c.now + long
				m.clearDoubts(custody.Replaced)
				if c.opt.Group {
					m.groupCopied(up)
				}
			}
			err := m.db.start(ha.StartSpec{Mode: ha.StartStandby, Upstream: a.Upstream})
			m.db.alias, m.db.alien = "", false
			if c.opt.Group {
				m.groupStart()
			}
			m.tell("rejoined %s at %s", up.name, m.db.end())
			m.launched(up.db.timelineAt(up.db.flushed))
			m.reconnect()
			m.report(a, how, run, err)
		})
	})
}
