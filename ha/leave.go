// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

var (
	// ErrUnguarded: the node was asked to leave a primary that a lease protects, and
	// there is no watchdog that would stop its server when the lease ends.
	ErrUnguarded = errors.New("ha: nothing would stop the primary when its lease ends: use a watchdog (package ha/guard) or quorum mode, or close the node")
	// ErrLeave is, as the cause of the context that was given to [Run], the wish to
	// leave the server running.
	ErrLeave = errors.New("ha: leave the server running")
)

// leaver is a call of Leave. Whoever moves it on first wins: the caller that has no time
// any more, or the loop that ends.
type leaver struct {
	step   atomic.Int32
	refuse chan error
}

const (
	leaveAsked int32 = iota
	leaveGivenUp
	leaveDone
)

// Leave ends the node and leaves its server as it is, a primary as well: sessions and
// writes go on. It is for a program that is replaced by its next release, or started
// again with another configuration. The next node over the same data directory takes the
// server back.
//
// Nothing looks after the server meanwhile. In quorum mode a primary goes on for as long
// as it lives, and the standbys elect another when it does not. Where a lease decides,
// the next node has to be there before the lease ends, [Settings].TTL after this one has
// left at the most: the watchdog stops the server then, and another member is elected.
// Without a watchdog nobody would, so Leave refuses that with [ErrUnguarded], unless the
// cluster has no other member.
//
// It waits until nothing is under way on the server. When it returns an error other than
// [ErrClosed], the node goes on as if it had not been asked; Close ends it in any case.
func (n *Node) Leave(ctx context.Context) error {
	failed := func(err error) error { return fmt.Errorf("ha: leave the server of %s: %w", n.cfg.Name, err) }
	l := &leaver{refuse: make(chan error, 1)}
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

// answerLeaver tells the caller of Leave what was decided, and the loop whether that was
// leaveDone: then it ends, and leaves the server as it is.
func (n *Node) answerLeaver() int32 {
	l := n.leaver
	switch {
	case n.decision.Leaving == LeaveNow && l.step.CompareAndSwap(leaveAsked, leaveDone):
		return leaveDone
	case n.decision.Leaving == LeaveUnguarded:
		l.refuse <- ErrUnguarded
	case l.step.Load() == leaveAsked:
		return leaveAsked
	}
	n.leaver, n.view.Leaving = nil, false
	return leaveGivenUp
}

// askedToLeave takes a wish to leave, one after the other.
func (n *Node) askedToLeave(l *leaver) {
	if n.leaver != nil {
		l.refuse <- errors.New("Leave was called already")
		return
	}
	n.leaver, n.view.Leaving = l, true
}

// leave ends what the node has told about itself. A watchdog that is armed stays so: it
// guards the server from now on.
func (n *Node) leave() error {
	n.mu.Lock()
	n.mu.status.State, n.mu.status.TakesWrites = StateStopped, false
	n.mu.Unlock()
	if n.decision.Machine.State == StatePrimary {
		return nil
	}
	return n.leaveWatchdog()
}

// How a node ends that leaves its server as it is, for the next run of its program.
// Nothing is stopped and nothing is given back: to the cluster it looks like a manager
// that was killed, but that nothing is half done. So what keeps the cluster safe then
// has to be there before.

// Leaving says whether a node that was asked to leave its server may end now.
type Leaving uint8

// What can be said of that.
const (
	// LeaveNot: it was not asked to, or something is under way that has to end before.
	LeaveNot Leaving = iota
	// LeaveNow: the node may end.
	LeaveNow
	// LeaveUnguarded: its server is primary by a lease, and nothing would stop it when
	// the lease ends.
	LeaveUnguarded
)

var leavingNames = [...]string{"not", "now", "unguarded"} // read-only

// String gives the word in lower case.
func (l Leaving) String() string { return nameOf(l, leavingNames[:]) }

// MarshalText gives the form of String.
func (l Leaving) MarshalText() ([]byte, error) { return marshalName(l, leavingNames[:]) }

// UnmarshalText reads the form of String.
func (l *Leaving) UnmarshalText(text []byte) error { return unmarshalName(l, leavingNames[:], text) }

// leaving judges it. Q1 keeps a primary safe that relies on its standbys, W1 one whose
// watchdog is armed; a member that has no others has nobody to take over from it.
func (d *decider) leaving() Leaving {
	m := &d.m
	if d.in.View.Closing || m.Job.Step != JobSeen {
		return LeaveNot
	}
	for l := range m.Flights {
		reads := Lane(l) == LaneObserve || Lane(l) == LaneAsk
		store := Lane(l) == LaneStore || Lane(l) == LaneRenew
		if m.Flights[l].ID != 0 && !reads && !(store && d.in.View.StoreProblem != "") {
			return LeaveNot
		}
	}
	switch m.State {
	case StateShadow, StateFenced, StateLeading, StateMinority, StateHeld, StateJoining:
		return LeaveNow // no lease guards what the server writes, or it is not this node's
	case StateStandby, StateMainStandby:
		if d.fresh() && !d.mayWrite() && (m.GrantRev == 0 || m.State == StateMainStandby) {
			return LeaveNow
		}
	case StatePrimary:
		if m.ReignRev == 0 || d.c.RequestRev != 0 || !d.holding() || !d.fresh() || d.livesOnPledges() {
			return LeaveNot
		}
		switch armed := d.in.Self.HasWatchdog && m.armed(); {
		case armed && m.Parting:
			return LeaveNow
		case armed, d.unguarded():
			return LeaveNot // it is about to be set to all of the time that there is
		case m.Quorum, len(d.c.Members) == 1:
			return LeaveNow
		case d.in.Self.HasWatchdog && (!m.Parting || m.ArmTries < partingTries):
			return LeaveNot
		}
		return LeaveUnguarded
	}
	return LeaveNot
}

// partingSpan is what the device is set to before the node leaves a primary: nearly all
// of the lease, so that the next run of the program comes in time.
func (d *decider) partingSpan() time.Duration {
	return d.m.LeaseTTL - d.m.LeaseMargin/4 - d.partingTime()
}

// partingTime is the rest: how long after a renewal was sent the device has to be set.
func (d *decider) partingTime() time.Duration {
	return min(d.set.StoreLimit, (d.m.LeaseTTL-d.m.LeaseMargin/4)/8)
}

// partingTries is how often the device is asked before a wish to leave is refused. Who is
// refused closes the node, as a rule, and that costs a change of primary.
const partingTries = 3

// preparePart makes ready what setting the device for a node that leaves needs: a young
// renewal, and no pause after failures of before.
func (d *decider) preparePart() {
	m := &d.m
	switch {
	case m.State != StatePrimary || !d.watched() || !d.idle(LaneGuard):
	case !d.in.View.Leaving:
		m.Parting = m.Parting && m.Guard == GuardArmed
	case !m.Parting || !m.armed():
		if !m.Parting {
			m.ArmTries = 0
		}
		if m.ArmTries < partingTries {
			m.ArmAt = min(m.ArmAt, d.now)
			m.RenewAt = min(m.RenewAt, max(m.RenewSent, m.LeaseSent).Add(d.partingTime()/2))
		}
	}
}
