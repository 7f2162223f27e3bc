// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/engine/successor"
)

// loopEnd is the reason why the loop exited.
type loopEnd uint8

const (
	endCleanly   loopEnd = iota
	endForced            // the loop was forced to exit before the state machine had stopped
	endLeft              // the loop exited and left the server running
	endForNewRun         // the loop exited to start a new run; see startNewRun
)

// loop decides, acts and waits until the state machine has stopped, or until the loop is forced to
// exit.
func (n *Node) loop(ctx context.Context, watch <-chan dcs.Update, poke <-chan struct{}) loopEnd {
	timer := time.NewTimer(0)
	defer timer.Stop()
	in := &n.input
	in.Self, in.Policy = &n.self, n.cfg.Policy
	closing := n.closing
	var force chan struct{} // set only once the node is closing
	for {
		in.Now = n.now()
		for i := range in.Outcomes {
			in.Outcomes[i].Ended = in.Now
		}
		n.counter.ended(in.Outcomes)
		n.view.Wall, n.view.HasClients = time.Now().UnixNano(), n.clients.HasClients()
		n.view.WallUntrusted = n.cfg.TrustsClock != nil && !n.cfg.TrustsClock()
		in.Machine, in.View = n.decision.Machine, n.view
		d := n.decide()
		n.pauseClients(d.Machine.Drain.Holding)
		for i := range d.Actions {
			n.start(ctx, &d.Actions[i], in.Now)
		}
		n.saveRecords(d.Save)
		n.reportDecision(in, d)
		if n.asked != nil {
			n.asked.answer <- *d.Pledge
			n.asked, in.Pledge = nil, nil
		}
		if n.decision.Machine.State == StateStopped {
			return endCleanly
		}
		if n.leaver != nil && n.answerLeaver() == leaveDone {
			return endLeft
		}
		if n.wentBack && n.mayStartNewRun() {
			return endForNewRun
		}
		in.Outcomes, in.Poked = in.Outcomes[:0], false
		wake := d.Wake
		if n.until > in.Now {
			wake = min(wake, n.until)
		}
		if wake != never {
			timer.Reset(wake.Sub(in.Now))
		}
		select {
		case <-timer.C:
		case <-n.clients.Changed():
		case msg := <-n.inbox:
			n.take(in, msg)
		case u, ok := <-watch:
			if !ok {
				watch = nil
				break
			}
			n.update(u)
		case _, ok := <-poke:
			if !ok {
				poke = nil
			}
			in.Poked = ok
		case <-n.probes.changed():
			n.view.Health = n.probes.health()
		case <-n.warned:
			n.view.Warnings, n.view.StoreVoters = n.programWarnings(), n.storeVoters()
			n.view.StoreHosts, n.view.Work = n.storeHosts(), n.latestWork()
		case <-closing:
			closing, force = nil, n.force
			n.view.Closing = true
		case <-force:
			return endForced
		case l := <-n.leaves:
			n.askedToLeave(l)
		case c := <-n.pledges:
			n.asked, in.Pledge = c, &c.ask
		}
		n.drain(in)
	}
}

// decide is not inlined, so that its stack frame is in use only during the call.
//
//go:noinline
func (n *Node) decide() *Decision {
	n.decision = Decide(&n.input)
	return &n.decision
}

// drain consumes all pending messages, so that one decision sees them together.
func (n *Node) drain(in *Input) {
	for {
		select {
		case msg := <-n.inbox:
			n.take(in, msg)
		default:
			return
		}
	}
}

func (n *Node) take(in *Input, msg *message) {
	o := &msg.outcome
	in.Outcomes = append(in.Outcomes, *o)
	if msg.cluster != nil {
		n.see(msg.cluster)
	}
	if msg.observed {
		n.view.ObsBegan, n.view.ObsKnown = o.Began, msg.obsKnown
		if msg.obsKnown {
			n.view.Obs = msg.obs
		}
	}
	if o.Kind.Lane() == LaneStore || o.Kind.Lane() == LaneRenew {
		switch {
		case o.Result == ResultDone:
			n.setStoreError(nil)
		case o.Kind == ActLoad && o.Fault == FaultOther, o.Kind == ActConfirm && o.Fault == FaultOther:
			n.unreadable = o.Detail
		case o.Fault == FaultUnavailable || o.Result == ResultUncertain:
			n.setStoreError(msg.err)
		}
	}
	n.logOutcome(o, msg.superseded)
}

// setStoreError records why the store is unusable, or nil if it is usable again.
func (n *Node) setStoreError(err error) {
	n.storeErr, n.view.StoreProblem = err, ""
	if err != nil {
		n.view.StoreProblem = err.Error()
	}
}

// see updates the view with newer records.
func (n *Node) see(c *Cluster) {
	switch known := n.view.Cluster; {
	case n.wentBack: // the next run reads the restored records
	case c.WentBack(known):
		n.wentBack = true
		n.setStoreError(fmt.Errorf("%w: its records are older than they were", dcs.ErrWentBack))
	case known == nil || c.Revision >= known.Revision:
		n.view.Cluster, n.unreadable = c, ""
		n.logRecords(c)
	}
}

// update handles an update from the store watch.
func (n *Node) update(u dcs.Update) {
	if u.Err != nil {
		n.setStoreError(u.Err)
		n.wentBack = n.wentBack || errors.Is(u.Err, dcs.ErrWentBack)
		return
	}
	c, err := n.keys.DecodeAfter(n.view.Cluster, u.Snapshot)
	if err != nil {
		if n.unreadable != err.Error() {
			n.log.Error("cannot decode the cluster's records", zap.Error(err))
		}
		n.unreadable = err.Error()
		return
	}
	n.see(c)
}

// start runs an action on its own goroutine. A stop cancels the engine's current action and any
// earlier stop.
//
// The time of the decision is used as the action's start time. It is slightly early, which is safe
// for leases and observations, and it saves a clock reading when a process runs thousands of idle
// nodes.
func (n *Node) start(ctx context.Context, a *Action, began Instant) {
	lane := a.Kind.Lane()
	if lane == LaneStop {
		for _, l := range [...]Lane{LaneEngine, LaneStop} {
			if n.cancels[l] != nil {
				n.cancels[l]()
			}
		}
	}
	limit, cancel := context.WithTimeout(ctx, a.Limit)
	if m := &n.decision.Machine; m.HandTo != "" {
		limit = successor.With(limit, successor.Hint{Member: string(m.HandTo), Waited: began.Sub(m.HandSince), Leaving: n.view.Closing})
	}
	n.cancels[lane] = cancel
	known, with := n.view.Cluster, n.resourcesFor(n.decision.Machine.State)
	n.workers.Go(func() {
		defer cancel()
		msg := n.act(limit, *a, began, known, with)
		msg.superseded = errors.Is(limit.Err(), context.Canceled)
		select {
		case n.inbox <- &msg:
		case <-ctx.Done(): // the loop has exited
		}
	})
}

// reportDecision publishes a decision to the log, the events, the counters and the status.
func (n *Node) reportDecision(in *Input, d *Decision) {
	if n.book.Enabled() {
		n.logDecision(in, d)
	}
	if d.From != d.To {
		n.events.stateChanged(StateChange{
			Member: n.cfg.Name, From: d.From, To: d.To, Trigger: d.Trigger, Why: d.Why,
			Term: n.decision.Machine.Term, LSN: n.view.Obs.LSN, At: time.Now(),
		})
	}
	if d.Machine.State == StatePrimary {
		n.reportDurability(&in.Machine, &d.Machine)
	}
	if d.Parent != nil {
		n.reportParent(d.Parent)
	}
	if d.Machine.Shadow != nil {
		n.reportShadow(in.Machine.Shadow, d)
	}
	if d.Changed() {
		n.events.decided(in, d)
	}
	n.counter.decided(d)
	n.until = WritesUntil(in.Now, &n.self, &n.decision.Machine, &n.view)
	n.tenure.Set(n.until > in.Now)
	n.publishStatus(in.Now)
}

// reportDurability reports when degraded mode begins, changes or ends.
func (n *Node) reportDurability(from, to *Machine) {
	if from.Degraded == to.Degraded && from.DegradedK == to.DegradedK {
		return
	}
	want := n.settings().Durability.K
	c := DurabilityChange{
		Member: n.cfg.Name, From: from.copies(want), To: to.copies(want), Want: want, Degraded: to.Degraded,
		Term: to.Term, LSN: n.view.Obs.LSN, At: time.Now(),
	}
	n.logDurability(c)
	n.events.durabilityChanged(c)
}

// reportParent reports that this cascade standby has changed its parent.
func (n *Node) reportParent(choice *ParentChoice) {
	n.log.Info("this cascade standby has chosen another upstream", zap.Stringer("choice", choice))
	n.events.parentChanged(ParentChange{
		Member: n.cfg.Name, Choice: *choice, Term: n.view.Cluster.Reign.Term, LSN: n.view.Obs.LSN, At: time.Now(),
	})
}

// settings returns the cluster's current settings, as far as the node knows them.
func (n *Node) settings() Settings { return n.view.Cluster.settingsOr(n.cfg.Settings) }
