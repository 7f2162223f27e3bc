// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"crypto/rand"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/monotime"
)

// A store that was restored from a backup knows nothing of what came after it: who is
// primary, in which term, and which leases there are. All that a node remembers of revisions
// is about another store then. So it does what a restart of its program would do, and leaves
// its server as it is: it begins as a new run that knows only what it reads and sees. That is
// safe at any time, because managers may be killed at any time.

// oneRun is the life of one machine.
func (n *Node) oneRun(ctx context.Context, poke <-chan struct{}) loopEnd {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	how := n.loop(ctx, n.cfg.Store.Watch(ctx, n.keys.State()), poke)
	if how == endAnew {
		cancel()
		n.workers.Wait()
		n.beginAnew()
	}
	return how
}

// mayBeginAnew reports whether nothing is under way on the server that would have to be done
// again. A primary does not wait for that: another member may find itself on record as one.
func (n *Node) mayBeginAnew() bool {
	m := &n.decision.Machine
	return !n.view.Closing && n.leaver == nil && (m.State == StatePrimary || m.Flights[LaneEngine].ID == 0 && m.Flights[LaneStop].ID == 0)
}

// beginAnew forgets all that was known, when nothing runs any more that could tell of it.
func (n *Node) beginAnew() {
	n.log.Warn("the store was emptied, restored or refilled; reading it again as after a restart of the manager", zap.String("problem", n.view.StoreProblem))
	for len(n.inbox) > 0 {
		<-n.inbox
	}
	old := n.decision.Machine
	n.self.Instance, n.self.Note = rand.Text(), n.notes.read()
	n.self.Saved, n.self.Continues = n.latestSaved(), old.State == StatePrimary || (old.State == StateStarting && n.self.Continues)
	n.view, n.input, n.decision = View{Health: n.probes.health(), Warnings: n.programWarnings()}, Input{}, Decision{}
	n.decision.Machine.Reached = old.Reached
	n.wentBack, n.unreadable, n.until, n.journal = false, "", 0, journal{}
	n.reign.set(false)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clock, n.last = monotime.Start(), 0 // E2: as after Start
	n.mu.at, n.mu.until, n.mu.cluster, n.mu.status.TakesWrites = 0, 0, nil, false
}
