// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/gausskit/gausskit/internal/message/enum"
)

var (
	// ErrUnguarded means that the manager was asked to leave a primary running in lease mode, but no
	// watchdog would stop its server when the lease expires.
	ErrUnguarded = errors.New("ha: nothing would stop the primary when its lease expires: use a watchdog (package ha/guard) or quorum mode, or close the node")
	// ErrLeave tells [Run] to leave the server running. Use it as the cause when you cancel the
	// context that was passed to Run.
	ErrLeave = errors.New("ha: leave the server running")
)

// leaver represents a call of Leave. The caller advances the step field when it times out, and the
// node's loop advances it when the loop exits. Whichever does so first decides the result.
type leaver struct {
	step   atomic.Int32
	refuse chan error
	// handsBack is true if the caller is HandBack, so the server needs no watchdog.
	handsBack bool
}

const (
	leaveAsked int32 = iota
	leaveGivenUp
	leaveDone
)

// Leave shuts the manager down and leaves its server running, even a primary, so sessions and writes
// continue. Use it to upgrade the program or restart it with a new configuration. The next manager on
// the same data directory adopts the server.
//
// The server is unmanaged in the meantime. In quorum mode a primary continues as long as it runs,
// and the standbys elect another if it fails. In lease mode the next manager must start before the
// lease expires, at most [Settings].TTL after this one has left. Otherwise the watchdog stops the
// server, and another member is elected. Without a watchdog nothing would stop it, so Leave returns
// [ErrUnguarded], unless the cluster has no other member.
//
// Leave waits until no operation on the server is in progress, except on a standby on shared storage. After any error other than
// [ErrClosed], the manager continues as before; Close always shuts it down.
func (n *Node) Leave(ctx context.Context) error { return n.askToLeave(ctx, false) }

// HandBack is like [Node.Leave] for a server that another HA tool will control. It disarms the
// watchdog, so a primary keeps accepting writes after its lease has expired. Call it on a primary
// only when the managers of all other members have stopped permanently.
func (n *Node) HandBack(ctx context.Context) error { return n.askToLeave(ctx, true) }

func (n *Node) askToLeave(ctx context.Context, handsBack bool) error {
	failed := func(err error) error {
		return fmt.Errorf("ha: cannot leave the server of %s running: %w", n.cfg.Name, err)
	}
	l := &leaver{refuse: make(chan error, 1), handsBack: handsBack}
	select {
	case n.leaves <- l:
	case <-n.done:
		return failed(ErrClosed)
	case <-ctx.Done():
		return failed(context.Cause(ctx))
	}
	select {
	case err := <-l.refuse:
		return failed(err)
	case <-n.done:
	case <-ctx.Done():
		if l.step.CompareAndSwap(leaveAsked, leaveGivenUp) {
			return failed(context.Cause(ctx))
		}
		<-n.done
	}
	if l.step.Load() != leaveDone {
		return failed(ErrClosed)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.endErr
}

// answerLeaver passes the decision to the caller of Leave. If it returns leaveDone, the loop exits
// and leaves the server running.
func (n *Node) answerLeaver() int32 {
	l := n.leaver
	mayExit := n.decision.Leaving == LeaveNow || (l.handsBack && n.decision.Leaving == LeaveUnguarded)
	switch {
	case mayExit && l.step.CompareAndSwap(leaveAsked, leaveDone):
		return leaveDone
	case n.decision.Leaving == LeaveUnguarded:
		l.refuse <- ErrUnguarded
	case l.step.Load() == leaveAsked:
		return leaveAsked
	}
	n.leaver, n.view.Leaving = nil, false
	return leaveGivenUp
}

// askedToLeave handles a call to Leave. Only one such call can be pending at a time.
func (n *Node) askedToLeave(l *leaver) {
	if n.leaver != nil {
		l.refuse <- errors.New("Leave was already called")
		return
	}
	n.leaver, n.view.Leaving = l, true
}

// leave marks the local status as stopped. On a primary, an armed watchdog stays armed, because it
// guards the server from now on.
func (n *Node) leave() error {
	n.mu.Lock()
	n.mu.status.State, n.mu.status.TakesWrites = StateStopped, false
	n.mu.Unlock()
	if n.decision.Machine.State == StatePrimary && !n.leaver.handsBack {
		return nil
	}
	return n.leaveWatchdog()
}

// The code below lets a node exit while leaving its server running for the next run. Nothing is
// stopped or released: to the cluster it looks like a killed manager, except that no operation is
// half done. Safeguards such as the watchdog must be in place before the node exits.

// Leaving reports whether a manager that was asked to leave its server running may exit now.
type Leaving uint8

// The values of Leaving.
const (
	// LeaveNot means that leaving was not requested, or an operation must finish first.
	LeaveNot Leaving = iota
	// LeaveNow means that the manager may exit.
	LeaveNow
	// LeaveUnguarded means that the server is primary under a lease, and nothing would stop it when
	// the lease expires.
	LeaveUnguarded
)

var leavingNames = [...]string{"not", "now", "unguarded"} // read-only

// String returns the answer in lower case.
func (l Leaving) String() string { return enum.StoredName(l, leavingNames[:]) }

// MarshalText returns the same text as String.
func (l Leaving) MarshalText() ([]byte, error) { return enum.Marshal(l, leavingNames[:]) }

// UnmarshalText parses the text that String returns.
func (l *Leaving) UnmarshalText(text []byte) error { return enum.Unmarshal(l, leavingNames[:], text) }

// leaving decides whether the node may exit. A primary is safe without its manager if it is in
// quorum mode (Q1), if its watchdog is armed (W1), or if the cluster has no other member that could
// replace it.
func (d *decider) leaving() Leaving {
	if d.in.View.Closing || d.job.Step != JobSeen {
		return LeaveNot
	}
	// On shared storage, a start or a stop hangs while a lost member is not fenced. The next manager repeats them, and
	// may be the first that can fence. No write depends on this manager.
	undisturbed := d.idle(LaneStore) && d.c.RequestRev == 0
	if d.set.Arbitration.sharesData() && oneOf(d.state, StateStandby, StateJoining) && undisturbed {
		return LeaveNow
	}
	for l := range d.flights {
		reads := Lane(l) == LaneObserve || Lane(l) == LaneAsk
		store := Lane(l) == LaneStore || Lane(l) == LaneRenew
		if d.flights[l].ID != 0 && !reads && !(store && d.in.View.StoreProblem != "") {
			return LeaveNot
		}
	}
	switch d.state {
	case StateShadow, StateFenced, StateLeading, StateMinority, StateHeld, StateJoining:
		return LeaveNow // writes do not depend on a lease, or this node does not control the server
	case StateStarting: // lasts while the store is unreachable, or while the member may not create a database
		if d.server.fresh() && d.lock.revision == 0 && d.foundServerIsSafe() {
			return LeaveNow
		}
	case StateStandby, StateElecting, StateMainStandby:
		if d.server.fresh() && !d.server.mayWrite() && (d.lock.revision == 0 || d.state == StateMainStandby) {
			return LeaveNow
		}
	case StatePrimary:
		settled := d.lock.promotionRev != 0 && d.c.RequestRev == 0 && d.lock.held()
		if !settled || !d.server.fresh() || d.pledges.runsOnPledges() {
			return LeaveNot
		}
		switch armed := d.in.Self.HasWatchdog && d.watchdog.armed(); {
		case armed && d.watchdog.setForExit:
			return LeaveNow
		case armed, d.watchdog.missing():
			return LeaveNot // the watchdog is about to be set to the longest possible timeout
		case d.lock.quorumMode, len(d.c.Members) == 1:
			return LeaveNow
		case d.in.Self.HasWatchdog && (!d.watchdog.setForExit || d.watchdog.armFailures < partingTries):
			return LeaveNot
		}
		return LeaveUnguarded
	}
	return LeaveNot
}

// foundServerIsSafe reports whether the server that a starting manager has observed is safe without
// a manager. Once the records are loaded, a primary is first adopted or stopped.
func (d *decider) foundServerIsSafe() bool {
	if !d.server.mayWrite() {
		return !d.in.View.Obs.Running || !d.ownGrantOnRecord()
	}
	return !d.session.recordsLoaded && (d.set.Arbitration.databaseElects() || d.startup.standbysDecide())
}

// ownGrantOnRecord reports whether a run of this node holds the grant. Its promotion may still be in progress.
func (d *decider) ownGrantOnRecord() bool {
	return d.c.GrantRev != 0 && d.c.Grant.Holder == d.in.Self.Name
}
