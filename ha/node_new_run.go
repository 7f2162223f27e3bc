// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"crypto/rand"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/internal/logbook"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

// A store restored from a backup has lost all later changes: the primary, the term and the leases.
// The revisions that a node remembers are then meaningless. The node therefore behaves as if its
// process had restarted: it leaves the server running and starts a new run with its in-memory state
// cleared. That is always safe, because a manager may be killed at any time.

// oneRun runs one Machine from its initial state until the loop exits.
func (n *Node) oneRun(ctx context.Context, poke <-chan struct{}) loopEnd {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	how := n.loop(ctx, n.cfg.Store.Watch(ctx, n.keys.State()), poke)
	if how == endForNewRun {
		cancel()
		n.workers.Wait()
		n.startNewRun()
	}
	return how
}

// mayStartNewRun reports whether a new run can start without interrupting an operation on the server.
// A primary does not wait, because the restored records may name another member as primary.
// A pending Leave carries over to the new run, because it may be waiting for something that the old
// run can never finish.
func (n *Node) mayStartNewRun() bool {
	m := &n.decision.Machine
	idle := m.Flights[LaneEngine].ID == 0 && m.Flights[LaneStop].ID == 0
	return !n.view.Closing && (m.State == StatePrimary || idle)
}

// startNewRun resets the node's in-memory state. All workers must have exited.
func (n *Node) startNewRun() {
	n.log.Warn("the store was emptied, restored or refilled; reading it again as if the manager had restarted", zap.String("problem", n.view.StoreProblem))
	for len(n.inbox) > 0 {
		<-n.inbox
	}
	old := n.decision.Machine
	n.self.Instance, n.self.Note = rand.Text(), n.notes.read()
	n.self.Saved, n.self.Continues = n.records.Get(), old.State == StatePrimary || (old.State == StateStarting && n.self.Continues)
	n.view = View{Health: n.probes.health(), Warnings: n.programWarnings(), StoreVoters: n.storeVoters(), Leaving: n.leaver != nil}
	n.view.StoreHosts, n.view.Work = n.storeHosts(), n.latestWork()
	n.input = Input{}
	n.decision = Decision{}
	n.decision.Machine.Reached = old.Reached
	n.wentBack = false
	n.unreadable = ""
	n.storeErr = nil
	n.until = 0
	n.book = logbook.New(n.log)
	n.incident = incidentLog{}
	n.configChecked = false
	n.tenure.Set(false)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clock, n.last = monotime.Start(), 0 // E2: restart the clock, as Start does
	n.mu.at = 0
	n.mu.until = 0
	n.mu.cluster = nil
	n.mu.status.TakesWrites = false
}
