// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Fate is a fault applied to one action of a member's manager.
type Fate uint8

// The faults that can be injected into an action.
const (
	FateFail        Fate = iota + 1 // the action fails and has no effect
	FateLost                        // the action has no effect and no response
	FateUnanswered                  // the action takes effect but has no response
	FateLate                        // the action takes effect after its timeout
	FateCrashBefore                 // the machine crashes right before the action takes effect
	FateCrashAfter                  // the machine crashes right after the action takes effect
	FateKillBefore                  // the manager dies right before the action takes effect
	FateKillAfter                   // the manager dies right after the action takes effect
	numFates
)

// Faults for watchdog and fencing actions. The main fault schedules do not use them.
const (
	FateSlow   = numFates + iota // the action takes effect just before its timeout
	FateDenied                   // the action takes effect but reports failure; devices only
	allFates
)

var fateNames = [allFates]string{ // read-only
	"", "fail", "lost", "unanswered", "late", "crash-before", "crash-after", "kill-before", "kill-after", "slow", "denied",
}

// String returns the fate's name in schedules and scripts.
func (f Fate) String() string {
	if f < allFates {
		return fateNames[f]
	}
	return "?"
}

// fateOf is a fault that is waiting to be injected into a future action.
type fateOf struct {
	kind ha.ActionKind // ActNone matches any action
	skip int           // number of matching actions to skip
	how  Fate
}

// fate returns the fault to inject into the action that is starting, or 0 for none.
func (m *member) fate(k ha.ActionKind) Fate {
	for i := range m.fates {
		f := &m.fates[i]
		if f.kind != ha.ActNone && f.kind != k {
			continue
		}
		if f.skip > 0 {
			f.skip--
			continue
		}
		how := f.how
		m.fates = append(m.fates[:i], m.fates[i+1:]...)
		m.tell("%s will be: %s", k, how)
		return how
	}
	return 0
}

// strike triggers a crash that is tied to an action.
func (m *member) strike(how Fate) {
	if m.c.healed {
		return
	}
	switch how {
	case FateCrashBefore, FateCrashAfter:
		m.c.Crash(m.name)
	case FateKillBefore, FateKillAfter:
		m.c.KillNode(m.name)
	}
}

// guard is the watchdog: a device that stops a server whose manager has not renewed its lease in
// time. A running manager stops its server earlier by itself, so the device matters only after the
// manager was killed or frozen.
type guard struct {
	deadline int64      // 0: not armed
	sent     ha.Instant // the ha.Machine.FireBy value from which the deadline was computed
	run      int
	suspect  bool
}

// renewed is called after each decision of a running manager.
func (g *guard) renewed(m *member) {
	if m.self.HasWatchdog {
		g.suspect = g.suspect && m.device.fires == 0
		return // this member's manager operates its own watchdog device
	}
	k := &m.machine
	if k.State == ha.StatePrimary && k.Quorum {
		*g = guard{} // the primary does not depend on its lease
		return
	}
	adopts := k.State == ha.StateStarting && k.Adopted != 0 && k.Taking != 0 // during a takeover, the watchdog is armed before the first term is requested
	if (!adopts && (k.GrantRev == 0 || (k.State != ha.StatePrimary && k.State != ha.StatePromoting))) || (g.run == m.run && g.sent == k.FireBy()) {
		return
	}
	*g = guard{deadline: m.clock.real(k.FireBy().Add(k.LeaseMargin/4 - m.c.set.Margin/4)), sent: k.FireBy(), run: m.run}
}

// suspect arms the watchdog, because the manager may be unable to stop the server.
func (m *member) suspect() {
	g := &m.guard
	if m.self.HasWatchdog {
		g.suspect = m.device.fires == 0 // true if a watchdog in automatic mode could not be armed
		return
	}
	if g.suspect || g.deadline == 0 {
		return
	}
	g.suspect = true
	if m.c.opt.NoWatchdog {
		return
	}
	sent, run := g.sent, g.run
	m.c.strictly(g.deadline-m.c.now, func() {
		if !g.suspect || g.sent != sent || g.run != run {
			return
		}
		m.barrier++ // this also aborts a start that the dead manager began
		if m.db.running && m.db.role == ha.RolePrimary {
			m.tell("watchdog stops the server")
			m.killServer()
		}
	})
}

// Crash cuts a machine's power. Its manager and server stop immediately, and unflushed WAL is lost.
func (c *Cluster) Crash(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.up {
		return
	}
	m.tell("machine crashes")
	c.pair.crashed(m)
	m.up, m.device.fires = false, 0
	m.barrier++
	m.endManager()
	m.db.crash()
	m.serverGone()
	m.losePower()
}

// KillNode kills a member's manager. Its server keeps running.
func (c *Cluster) KillNode(name ha.MemberID) {
	if m := c.member(name); m != nil && m.alive {
		m.tell("manager is killed")
		c.pair.noteFault()
		m.suspect()
		m.endManager()
	}
}

func (m *member) endManager() {
	if !m.alive {
		return
	}
	m.alive = false
	m.frozen = false
	m.held = nil
	m.run++
	m.flights = [8]flight{}
}

// Restart starts a member's manager, and powers on its machine if necessary. This is also how a
// late member joins.
func (c *Cluster) Restart(name ha.MemberID) {
	if m := c.member(name); m != nil {
		m.boot()
	}
}

// Close asks a member's manager to shut down cleanly. Restart starts it again.
func (c *Cluster) Close(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.alive {
		return
	}
	m.tell("asked to end")
	m.later(0, func() {
		m.view.Closing = true
		m.decide(nil, false)
	})
}

// Leave asks a member's manager to exit without touching its server. Restart starts it again.
func (c *Cluster) Leave(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.alive {
		return
	}
	m.tell("asked to leave")
	m.later(0, func() {
		m.view.Leaving = true
		m.decide(nil, false)
	})
}

// left handles a request for the manager to exit without stopping its server, and reports whether
// the manager exited. The server remains subject to all safety checks. If the decision refuses the
// exit, the request is withdrawn.
func (m *member) left(d *ha.Decision) bool {
	switch d.Leaving {
	case ha.LeaveNow:
		m.tell("manager leaves")
		m.c.left++
		if d.To != ha.StatePrimary {
			m.leaveDevice()
		}
		m.endManager()
		if m.c.healed {
			m.boot()
		}
		return true
	case ha.LeaveUnguarded:
		m.tell("manager stays: no watchdog")
		m.view.Leaving = false
	}
	return false
}

// KillServer kills a member's server. Its manager notices.
func (c *Cluster) KillServer(name ha.MemberID) {
	if m := c.member(name); m != nil && m.up && m.db.running {
		m.tell("server is killed")
		m.killServer()
	}
}

// Forget stops a member's server and removes the last records that it had flushed and acknowledged,
// as if a disk snapshot had been restored or the disk had falsely reported a flush.
func (c *Cluster) Forget(name ha.MemberID, records int) {
	m := c.member(name)
	if m == nil || !m.up || !m.db.running {
		return
	}
	m.killServer()
	m.truncate(max(m.db.flushed-records, 0))
	m.tell("server ends, and its log with it from %s on", m.db.end())
}

func (m *member) killServer() {
	m.db.crash()
	m.serverGone()
	if m.alive {
		m.later(m.c.span(m.i, drawMisc, 100*time.Microsecond, 10*time.Millisecond), func() { m.decide(nil, true) })
	}
}

// stopServer shuts a member's server down cleanly, without its manager.
func (c *Cluster) stopServer(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.up || !m.db.running || m.db.hung {
		return
	}
	m.barrier++
	m.stopCleanly()
	m.tell("server stopped by hand at %s", m.db.end())
	m.serverGone()
}

// HangServer makes a member's server stop responding and acknowledging.
func (c *Cluster) HangServer(name ha.MemberID) {
	if m := c.member(name); m != nil && m.db.running {
		m.tell("server hangs")
		m.db.hung, m.sharer.hung = true, m.c.now
	}
}

// WakeServer undoes HangServer.
func (c *Cluster) WakeServer(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.db.hung {
		return
	}
	m.tell("server answers again")
	m.db.hung = false
	m.release()
	m.resume()
	m.connect()
}

// Freeze suspends a member's manager, like SIGSTOP. Its server keeps running.
func (c *Cluster) Freeze(name ha.MemberID) {
	if m := c.member(name); m != nil && m.alive && !m.frozen {
		m.tell("manager freezes")
		c.pair.noteFault()
		m.frozen = true
		m.suspect()
	}
}

// Thaw resumes a frozen manager, which then receives all pending events at once.
func (c *Cluster) Thaw(name ha.MemberID) {
	m := c.member(name)
	if m == nil || !m.frozen {
		return
	}
	m.tell("manager goes on")
	m.frozen, m.backAt = false, c.now
	for _, e := range m.held {
		e.at = c.now
		c.agenda.add(e)
	}
	m.held = nil
}

// FailNext injects a fault into the next action of the given kind that a member's manager executes.
// ha.ActNone matches any kind.
func (c *Cluster) FailNext(name ha.MemberID, kind ha.ActionKind, how Fate) {
	c.FailLater(name, kind, 0, how)
}

// FailLater is like FailNext but skips n matching actions first. With fates such as
// FateCrashBefore, it can inject a crash at any call.
func (c *Cluster) FailLater(name ha.MemberID, kind ha.ActionKind, n int, how Fate) {
	if m := c.member(name); m != nil {
		c.pair.noteFault()
		m.fates = append(m.fates, fateOf{kind: kind, skip: n, how: how})
	}
}

// SetHealth sets the result of a member's probes.
func (c *Cluster) SetHealth(name ha.MemberID, h ha.Health) {
	m := c.member(name)
	if m == nil {
		return
	}
	m.tell("probes: %+v", h)
	m.health = h
	if m.alive {
		m.later(0, func() { m.decide(nil, false) })
	}
}

// SlowDisk multiplies the duration of a member's engine actions; 1 is normal.
func (c *Cluster) SlowDisk(name ha.MemberID, times int) {
	if m := c.member(name); m != nil {
		m.tell("disk is %d times as slow", times)
		m.slowIO = int64(times)
	}
}

// Backlog gives a member a WAL backlog that takes the given time to replay. The backlog delays the
// member's next promotion. It also delays streaming whenever the member starts as a standby, and
// delays connections after it crashes as primary. Replay keeps making progress throughout.
func (c *Cluster) Backlog(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("has log to apply for %v", by)
		m.backlog = int64(by)
	}
}

// Dirty gives a member's server dirty data that takes the given time to flush. The flush delays the
// next checkpoint or clean shutdown, whichever comes first. The server accepts no connections
// during the shutdown. An unclean stop defers the work to the next start.
func (c *Cluster) Dirty(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("has pages to write for %v", by)
		m.dirty, m.cleanAt = int64(by), 0
	}
}

// SetUnfit makes a member's standby server report that it cannot become primary, for the given
// reason. A promotion would then crash the server. An empty reason clears the condition.
func (c *Cluster) SetUnfit(name ha.MemberID, why string) {
	m := c.member(name)
	if m == nil || m.db.unfit == why {
		return
	}
	m.tell("server could not become primary: %q", why)
	m.db.unfit = why
}

// SlowReplication delays the WAL sent to a member; 0 removes the delay.
func (c *Cluster) SlowReplication(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("log arrives %v late", by)
		m.slowNet = by
	}
}

// SlowWatch delays a member's watch events; 0 removes the delay.
func (c *Cluster) SlowWatch(name ha.MemberID, by time.Duration) {
	if m := c.member(name); m != nil {
		m.tell("watch is %v late", by)
		m.slowWatch = by
	}
}
