// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/pair"
)

// This file is the node's part in a store of two voters whose managers can power off each other's hosts; see package
// pair. Nothing here runs unless the local manager probes the node.

// pairing is what a node knows as one of two voters.
type pairing struct {
	clock      monotime.Clock
	hasDevices bool // see pair.WithDevices

	lastView atomic.Pointer[managerView]
	unseen   atomic.Bool // the node was cleared without an answer from its peer

	mu     sync.Mutex
	voter  pair.Voter
	report pair.Report // of the last probe
	probed bool
}

func (p *pairing) state() (voter pair.Voter, probed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.voter, p.probed
}

// otherVoter returns the number of voters, or 0 if the node is not one of them. If there are two, it also returns the other one.
func otherVoter(self *control.Node) (voters int, other control.Member) {
	all := slices.DeleteFunc(slices.Clone(self.Members), func(m control.Member) bool { return m.Learner })
	i := slices.IndexFunc(all, func(m control.Member) bool { return m.ID == self.ID })
	if i < 0 || self.Role == control.RoleWaiting {
		return 0, other
	}
	if len(all) == 2 {
		other = all[1-i]
	}
	return len(all), other
}

// isOpen reports whether the other node is a voter beside this one, and is not sealed.
func isOpen(self, other *control.Node) bool {
	_, partner := otherVoter(other)
	return partner.ID == self.ID && other.StoreID == self.StoreID && !other.Stopping
}

// probe tries a linearizable read, and returns a [pair.Report].
func (n *node) probe(ctx context.Context, body []byte) ([]byte, error) {
	var view pair.View
	if len(body) > 0 { // a manager of release 0.6.0 sends none
		if err := json.Unmarshal(body, &view); err != nil {
			return nil, rejection{err}
		}
	}
	n.pair.lastView.Store(&managerView{View: view, at: time.Now()})
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(n.cfg.ElectionTimeout, control.DefaultElectionTimeout))
	defer cancel()
	before, _ := n.pair.state()
	self, s := n.status(), n.running()
	voters, other := otherVoter(&self)
	p := pair.Probe{Began: n.pair.clock.Since(), Doubts: before.Doubts, Peer: view.Peer}
	var knock sync.WaitGroup
	if before.Seal != 0 || before.Unsure {
		address := peerAddress(&self, other)
		knock.Go(func() { p.HostAnswered = answers(ctx, address) })
	}
	if voters == 2 && !before.Armed && !view.Passive {
		status := n.client.Load().Status(ctx, other.Peer)
		p.PeerOpen = status.ID == other.ID && isOpen(&self, &status)
	}
	if s != nil {
		_, err := s.Range(ctx, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
		p.Read = err == nil
	}
	knock.Wait()
	self = n.status()
	p.Voters, _ = otherVoter(&self)
	// A host with a failed disk, or one that is shutting down, must not power off the other.
	if mustSeal := !p.Read && before.Armed && before.Seal == 0; mustSeal && !self.Leaving && n.save(func(*identity) {}) == nil {
		p.Fresh = newSeal()
	}
	if before.Waits() {
		p.Fresh = newSeal()
	}
	if !p.Read {
		n.tick()
	}
	p.Ended = n.pair.clock.Since()

	n.pair.mu.Lock()
	defer n.pair.mu.Unlock()
	if n.removes.Load() != nil {
		return nil, rejection{errors.New("the node is restarting")} // its seal must stay
	}
	var report pair.Report
	n.pair.voter, report = n.pair.voter.After(p)
	report.Alone = report.Alone || (report.Wait != 0 && waitsAlone(self))
	n.pair.report, n.pair.probed = report, !view.Passive
	n.publishSeal()
	return json.Marshal(report)
}

func newSeal() pair.Seal { return pair.Seal(rand.Uint64() | 1) }

// answers reports whether a host's kernel accepts or refuses a connection.
func answers(ctx context.Context, address string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

// removal passes from a node that may continue alone to the process that replaces it. It is never saved, so it does not
// outlive a loss of power.
type removal struct {
	ID      string // this node's
	Other   control.Member
	Applied uint64 // the log had been applied this far when the node had these two voters
}

// continueAlone restarts the node without the other voter, whose host was off after this node had reported the seal in the
// request. Unlike recoverStore, it loses no record, so the managers continue as after an election in the store.
func (n *node) continueAlone(_ context.Context, body []byte) ([]byte, error) {
	var seal pair.Seal
	if err := json.Unmarshal(body, &seal); err != nil {
		return nil, rejection{err}
	}
	n.tick()
	n.pair.mu.Lock()
	defer n.pair.mu.Unlock()
	if err := n.pair.voter.MayContinue(seal); err != nil {
		return nil, rejection{err}
	}
	applied := n.running().AppliedIndex() // first, so that the members are at least as new
	self := n.status()
	voters, other := otherVoter(&self)
	if voters != 2 {
		return nil, rejection{errVotersChanged}
	}
	n.removes.Store(&removal{ID: self.ID, Other: other, Applied: applied})
	n.log.Warn("the other voter's host is off; restarting as the only voter", zap.String("member", other.Name))
	n.exit()
	return nil, nil
}

// completeRemoval executes the previous process's decision, before etcd starts.
func (n *node) completeRemoval(r removal) error {
	n.changes.Lock()
	defer n.changes.Unlock()
	if err := removeFromLog(n.log.Named("etcd").WithOptions(zap.IncreaseLevel(zap.WarnLevel)), n.dir, r); err != nil {
		return err
	}
	return n.save(func(id *identity) {
		id.Epoch, id.Failures = max(id.Epoch+1, time.Now().Unix()), 0
		id.Members = slices.DeleteFunc(slices.Clone(id.Members), func(m control.Member) bool { return m.ID != r.ID })
	})
}

// leavesPair reports whether this node should have itself removed before it stops. The other node then continues as the only voter,
// and its manager has no reason to power off this host.
func (n *node) leavesPair(r *control.Report) bool {
	self := n.status()
	_, probed := n.pair.state()
	voters, other := otherVoter(&self)
	if !probed || !self.Leaving || voters != 2 || len(self.Peers) != 2 {
		return false
	}
	stays := r.Node(other.Name)
	return r.Leader != "" && stays != nil && stays.Serves() && !stays.Leaving
}

// leavePair asks the other voter to remove this node, and reports whether it has.
func (n *node) leavePair(ctx context.Context, s *etcdserver.EtcdServer, r *control.Report) (removed bool) {
	self := n.status()
	_, other := otherVoter(&self)
	if r.Leader == self.Name && n.handOver(ctx, s, r) != nil {
		return false
	}
	// etcd stops as soon as it is removed, which cancels ctx.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if err := n.client.Load().Remove(ctx, other.Peer, self.Name); err != nil {
		n.log.Warn("cannot leave the store; retrying", zap.Error(err))
		return false
	}
	n.log.Info("left the store, so that the other voter continues alone", zap.String("member", other.Name))
	if err := n.save(func(id *identity) { id.LeftTo, id.Failures = other.Name, 0 }); err != nil {
		n.log.Warn("cannot record that this node has left the store", zap.Error(err))
	}
	return true
}
