// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
)

// This file keeps a node on one of two hosts with fence devices from trusting its own records after a boot or a suspension.

// viewLifetime is longer than the time between two probes.
const viewLifetime = 5 * time.Second

// managerView is the last [pair.View] that the manager has passed.
type managerView struct {
	pair.View
	at time.Time
}

func (p *pairing) view() pair.View {
	if v := p.lastView.Load(); v != nil && time.Since(v.at) < viewLifetime {
		return v.View
	}
	return pair.View{}
}

// beginPairing is called before run. A node that has only restarted, on a host whose manager has kept running, is still cleared.
func (n *node) beginPairing(hasDevices, restarted bool) {
	justRecovered := n.hasData && n.id.ID == "" && n.id.Epoch != 0 // by an operator, so the other host is stopped
	n.pair.hasDevices = hasDevices
	n.pair.voter.Cleared = !hasDevices || justRecovered || (restarted && !n.id.Doubts)
}

// watchClocks notices a suspension of the host.
func (n *node) watchClocks(ctx context.Context) {
	for ; n.pair.hasDevices && ctx.Err() == nil; wait.For(ctx, pair.TickInterval) {
		n.tick()
	}
}

// tick reads the clocks. Call it before any step that relies on the node being armed or waiting.
func (n *node) tick() {
	p := &n.pair
	if !p.hasDevices {
		return
	}
	p.mu.Lock()
	now := pair.Clocks{Steady: p.clock.Since(), Wall: time.Duration(time.Now().UnixNano()), Hardware: monotime.Hardware()}
	p.voter.Contested = n.identity().Contested
	voter, pause := p.voter.Tick(now)
	p.voter = voter
	n.publishSeal()
	p.mu.Unlock()
	if pause > 0 {
		n.log.Warn("this host was suspended, or its clock was set; it fences no host until it has reached the other one", zap.Duration("gap", pause))
	}
	if voter.Waits() && n.running() != nil {
		n.log.Warn("restarting, because the other host is on and unreachable, and may have taken over during the suspension")
		n.recordDoubt()
		n.exit()
	}
}

// publishSeal is called under the mutex of the pairing. A node that is about to continue alone stays sealed.
func (n *node) publishSeal() { n.sealed.Store(n.pair.voter.Seal != 0 || n.removes.Load() != nil) }

// recordDoubt keeps the next process from being cleared by its supervisor.
func (n *node) recordDoubt() {
	if n.pair.hasDevices {
		_ = n.save(func(id *identity) { id.Doubts = true }) // a node that cannot write does not start either
	}
}

// disarm is the manager's report that this host's own device says "off".
func (n *node) disarm(context.Context, []byte) ([]byte, error) {
	n.pair.mu.Lock()
	defer n.pair.mu.Unlock()
	n.pair.voter = n.pair.voter.Disarm()
	n.publishSeal()
	return nil, nil
}

// awaitClearance returns why the node must not take the next step yet, or "". The report was made after the voter had the given
// number of doubts. A peer that answers would have shown a newer store, and nextStep would then not have chosen to run.
func (n *node) awaitClearance(next step, superseded bool, r *control.Report, doubts int) string {
	p := &n.pair
	if !p.hasDevices {
		return ""
	}
	n.tick()
	answered := slices.ContainsFunc(r.Nodes, func(o control.Node) bool { return o.Name != n.self.Name && o.Role != control.RoleUnreachable })
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case next != stepWait && answered && doubts == p.voter.Doubts:
		p.voter.Cleared = true
	case superseded:
		p.voter.Cleared = false
	}
	if next == stepWait || !p.voter.Waits() {
		return ""
	}
	return cmp.Or(p.view().Problem, "waiting until the other host's store node answers, or its device reports that the host is off")
}

// startAlone clears a node that waits. The other host was off after the node had reported the seal in the request.
func (n *node) startAlone(_ context.Context, body []byte) ([]byte, error) {
	var seal pair.Seal
	if err := json.Unmarshal(body, &seal); err != nil {
		return nil, rejection{err}
	}
	n.tick()
	n.pair.mu.Lock()
	defer n.pair.mu.Unlock()
	if err := n.pair.voter.MayStart(seal); err != nil {
		return nil, rejection{err}
	}
	n.pair.voter.Cleared = true
	n.pair.unseen.Store(true)
	return nil, nil
}

// outrankPeer is called after a successful read. The only voter, if it has started without seeing its peer, takes a new epoch.
// A store that was recovered on the peer then gives way when that host boots, instead of starting beside this one's primary.
func (n *node) outrankPeer() error {
	if !n.pair.unseen.Load() {
		return nil
	}
	self := n.status()
	if voters, _ := otherVoter(&self); voters == 1 {
		outrank := func(id *identity) { id.Epoch, id.Contested = max(id.Epoch+1, time.Now().Unix()), true }
		if err := n.save(outrank); err != nil {
			return err
		}
	}
	n.pair.unseen.Store(false)
	return nil
}

// peerAddress returns the other host's control port, even if that host is no voter.
func peerAddress(self *control.Node, other control.Member) string {
	if i := slices.IndexFunc(self.Peers, func(p control.Peer) bool { return p.Name != self.Name }); other.ID == "" && i >= 0 {
		return self.Peers[i].ControlAddress()
	}
	return other.ControlAddress()
}

// pairState returns a [pair.State].
func (n *node) pairState(context.Context, []byte) ([]byte, error) {
	n.pair.mu.Lock()
	last := n.pair.report
	n.pair.mu.Unlock()
	state := pair.State{Peer: n.pair.view().Peer}
	if last.Alone {
		state.Wait = last.Wait
	}
	return json.Marshal(state)
}

// waitsAlone reports whether etcd is not running, and the node was the only voter when it last ran.
func waitsAlone(self control.Node) bool {
	if self.Role != control.RoleWaiting || self.Obsolete {
		return false
	}
	self.Role = control.RoleFollower
	voters, _ := otherVoter(&self)
	return voters == 1
}
