// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/internal/drain"
)

// Default and maximum of [Config].DrainTimeout.
const (
	DefaultDrainTimeout = 2 * time.Second
	MaxDrainTimeout     = 20 * time.Second
)

// PlannedChange announces to clients that the primary's server is about to be stopped on purpose.
type PlannedChange struct {
	ID string `json:"id"`
	// Hold is false while clients prepare, and true once they must hold new transactions.
	Hold bool `json:"hold,omitempty"`
	// Tentative is true if an open transaction can still postpone the change.
	Tentative bool `json:"tentative,omitempty"`
	// Timeout is how long open transactions may take; nanoseconds in JSON.
	Timeout time.Duration `json:"timeout"`
}

// TransactionEnder is an optional ability of an [Engine]. With it, a planned change waits for the open
// transactions of all clients, and can be postponed. Its methods ignore the manager's own sessions. They,
// and the Checkpoint method of such an engine, may be called concurrently with any other method.
type TransactionEnder interface {
	// DescribeTransactions returns a text for operators that names the transactions older than age, or ""
	// if there are none.
	DescribeTransactions(ctx context.Context, age time.Duration) (string, error)
	// EndTransactions terminates the sessions of those transactions.
	EndTransactions(ctx context.Context, age time.Duration) error
}

// AttendClient registers a client for a few seconds, so that planned changes wait for it. The client watches
// [LocalStatus].Change, and done is the last value that it has carried out. Call the result if the client
// disconnects. Package ha/httpapi does this for proxies and Go clients.
func (n *Node) AttendClient(name string, done PlannedChange) (forget func()) {
	n.clients.Attend(name, drain.Change(done))
	return func() { n.clients.Forget(name) }
}

// Drain lets the clients of a primary finish their transactions, and holds new ones until the result is
// called. Use it before work that stops the server without the manager. Switchovers, restarts and
// [Node.Close] drain the clients by themselves.
func (n *Node) Drain(ctx context.Context) (resume func()) {
	if s := n.Status(); !s.servesWrites() || !n.clients.HasClients() {
		return func() {}
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watcher.Go(func() {
		defer cancel()
		for s := range n.Watch(ctx) {
			if !s.servesWrites() {
				return
			}
		}
	})
	n.checkpointForSuccessor(ctx)
	resume = n.clients.Reserve()
	_ = n.drainClients(ctx, false) // the caller stops the server in any case
	return resume
}

// servesWrites is also true while a busy primary's server misses a check.
func (s *LocalStatus) servesWrites() bool {
	return (s.Writable || s.TakesWrites) && oneOf(s.State, StatePrimary, StateLeading, StateMinority)
}

// checkpointForSuccessor shortens the shutdown. An engine may take a checkpoint as the start of a handover,
// so there is none unless a standby can take over.
func (n *Node) checkpointForSuccessor(ctx context.Context) {
	n.mu.Lock()
	c := cmp.Or(n.mu.cluster, &noCluster)
	n.mu.Unlock()
	e, able := n.cfg.Engine.(interface {
		Checkpointer
		TransactionEnder
	})
	view := observedByStatus(c)
	_, reason := switchTarget(c, &view, Request{Kind: RequestSwitchover}, nil)
	if paused := c.Paused() && !c.Pause.Upgrade; paused || !able || !oneOf(reason, ReasonEligible, ReasonLag) {
		return
	}
	ctx, cancel := halfOf(ctx, c.settingsOr(n.cfg.Settings).SwitchoverLimit)
	defer cancel()
	if err := n.panics.Call(sourceEngine, func() error { return e.Checkpoint(ctx) }); err != nil && ctx.Err() == nil {
		n.log.Warn(failedAction(ActCheckpoint), zap.Error(err))
	}
}

// halfOf returns a context with half of the remaining time of ctx, and at most the given timeout.
func halfOf(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end)/2)
	}
	return context.WithTimeout(ctx, timeout)
}

func (n *Node) drainClients(ctx context.Context, postpone bool) error {
	server, ok := n.cfg.Engine.(TransactionEnder)
	if ok {
		server = recoveringEnder{server, n.panics}
	}
	return n.clients.Run(ctx, drain.Spec{
		Server: server, Timeout: cmp.Or(n.cfg.DrainTimeout, DefaultDrainTimeout), Postpone: postpone, Checkpoint: n.checkpointForSuccessor, Log: n.log,
	})
}

// pauseClients keeps an announcement for as long as the decisions need it. Only the loop calls it.
func (n *Node) pauseClients(pause bool) {
	switch {
	case pause && n.resumeClients == nil:
		n.resumeClients = n.clients.Reserve()
	case !pause && n.resumeClients != nil:
		n.resumeClients()
		n.resumeClients = nil
		if f := &n.decision.Machine.Flights[LaneEngine]; f.ID != 0 && f.Kind == ActDrain {
			n.cancels[LaneEngine]()
		}
	}
}
