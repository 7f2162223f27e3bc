// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/internal/storewatch"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/pair"
)

const (
	alarmHostUnreachable ha.AlarmCode = "host-unreachable"
	alarmHostFenced      ha.AlarmCode = "host-fenced"

	// pairRequestTimeout is the timeout for a request to the local store node.
	pairRequestTimeout = 20 * time.Second
	// pairGrace is how long the store may lack a majority without an alarm, as when a node restarts.
	pairGrace = 3 * time.Second
)

// pairPeer returns the other member if the cluster has two hosts that fence each other, and otherwise "".
func (c *Config) pairPeer() ha.MemberID {
	e := c.Store.Embedded
	if e == nil || len(e.Peers) != 2 || c.Settings.Arbitration != ha.ArbitrationGrant {
		return ""
	}
	for _, text := range e.Peers {
		p, err := control.ParsePeer(text)
		if name := ha.MemberID(p.Name); err == nil && name != c.Name && c.Fence.covers(name) {
			return name
		}
	}
	return ""
}

// powerDevice controls the power of other members' hosts.
type powerDevice interface {
	ha.Fencer
	// isOff reports whether the device confirms that the host is off.
	isOff(ctx context.Context, name ha.MemberID) (bool, error)
}

// pairNode is the local store node; see [pair.Client].
type pairNode interface {
	Probe(ctx context.Context) (pair.Report, error)
	Continue(ctx context.Context, seal pair.Seal) error
}

// pairFencer remembers the last confirmed power-off, so that the promotion after it does not call the device again.
type pairFencer struct {
	powerDevice
	ended atomic.Pointer[pair.Ended]
}

func (f *pairFencer) Fence(ctx context.Context, info ha.FenceInfo) error {
	if e := f.ended.Load(); e != nil && e.Covers(info) {
		return nil
	}
	return f.powerDevice.Fence(ctx, info)
}

// survivor keeps a store of two voters running when the other host is lost. It executes the decisions of package pair. The
// election that follows is the usual one.
type survivor struct {
	config    func() *Config
	fencer    *pairFencer
	connect   func(*Config) (node pairNode, disconnect func(), err error)
	store     dcs.Store
	node      localNode
	setFences func(bool)
	inCharge  func() bool
	log       *zap.Logger

	records atomic.Pointer[ha.Cluster] // the last that were read

	// Owned by the goroutine that probes:
	workedAt  time.Time
	deviceErr error // of the last call since the store worked
	fenced    bool  // the other host was off, and its manager has not returned
}

// connectPair returns a client of the local store node.
func connectPair(c *Config) (pairNode, func(), error) {
	cfg, err := c.EmbeddedConfig()
	if err != nil {
		return nil, nil, err
	}
	config, err := cfg.TLS()
	if err != nil {
		return nil, nil, err
	}
	self, _ := cfg.Self()
	transport := &http.Transport{DialContext: new(hostcache.Cache).Dial, TLSClientConfig: config}
	return pair.Client{HTTP: &http.Client{Transport: transport}, Address: self.ControlAddress()}, transport.CloseIdleConnections, nil
}

func (s *survivor) run(ctx context.Context) {
	peer := s.config().pairPeer()
	if peer == "" {
		return
	}
	local, disconnect, err := s.connect(s.config())
	if err != nil {
		s.log.Error("cannot connect to the store node; this member will not survive the loss of the other host", zap.Error(err))
		return
	}
	defer disconnect()
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { s.readRecords(ctx) })

	s.workedAt = time.Now()
	var cancelCall context.CancelFunc // nil without a call in progress
	results := make(chan callResult, 1)
	for ; ctx.Err() == nil; wait.For(ctx, pair.ProbeInterval) {
		if !s.inCharge() {
			continue
		}
		request, cancel := context.WithTimeout(ctx, pairRequestTimeout)
		report, err := local.Probe(request)
		cancel()
		if len(results) > 0 {
			cancelCall()
			cancelCall = nil
			result := <-results
			s.deviceErr, s.fenced = result.err, s.fenced || result.off
			if result.off {
				continue // the report may be from before the node restarted
			}
		}
		if err != nil {
			continue // the supervisor reports a node that is down
		}
		s.report(peer, report)
		if report.Works && cancelCall != nil {
			cancelCall() // the agent may not have sent its request yet
		}
		call, timeout := pair.Decide(report, s.rank(), s.config().Fence.timeout())
		if call == pair.CallNone || cancelCall != nil {
			continue
		}
		limit, cancel := context.WithTimeout(ctx, timeout)
		cancelCall = cancel
		workers.Go(func() {
			result := s.call(limit, call, peer)
			if result.off {
				s.continueAlone(ctx, local, report.Seal, result.ended)
			}
			results <- result
		})
	}
	if cancelCall != nil {
		cancelCall()
	}
}

func (s *survivor) readRecords(ctx context.Context) {
	keys := ha.KeysOf(s.config().Cluster)
	for snapshot := range storewatch.Snapshots(ctx, s.store, keys.State()) {
		c, _ := keys.Decode(snapshot) // the node reports an error, and without records no host is powered off
		s.records.Store(c)
	}
}

func (s *survivor) rank() pair.Rank { return pair.RankOf(s.records.Load(), s.config().Name) }

// callResult is the result of one call of the device.
type callResult struct {
	off   bool // confirmed
	ended pair.Ended
	err   error
}

func (s *survivor) call(ctx context.Context, call pair.Call, peer ha.MemberID) callResult {
	c, began := s.config(), time.Now()
	r := callResult{ended: pair.EndedBy(s.records.Load(), peer)}
	if call == pair.CallQuery {
		r.off, r.err = s.fencer.isOff(ctx, peer)
	} else {
		s.log.Warn("the store has lost its other voter; powering off that host", zap.String("host", string(peer)))
		r.err = s.fencer.powerDevice.Fence(ctx, ha.FenceInfo{Cluster: c.Cluster, Member: c.Name, Term: r.ended.Term, Old: peer})
		r.off = r.err == nil
	}
	if r.off {
		s.fencer.ended.Store(&r.ended)
		s.log.Warn("the device confirms that the other host is off", zap.String("host", string(peer)), zap.Duration("took", time.Since(began)))
	} else if call == pair.CallPowerOff {
		s.log.Error("cannot power off the other host", zap.String("host", string(peer)), zap.Error(r.err))
	}
	return r
}

// continueAlone makes the local node the only voter, and revokes the session that the power-off has ended. The store would
// otherwise keep that session, and with it the grant, for another TTL.
func (s *survivor) continueAlone(ctx context.Context, local pairNode, seal pair.Seal, ended pair.Ended) {
	ctx, cancel := context.WithTimeout(ctx, pairRequestTimeout)
	defer cancel()
	if err := local.Continue(ctx, seal); err != nil {
		s.log.Error("cannot run the store alone", zap.Error(err))
		return
	}
	for ended.Lease != 0 && wait.For(ctx, pair.ProbeInterval/10) {
		if s.store.Revoke(ctx, ended.Lease) == nil {
			return
		}
	}
}

// report updates the alarms and the forecast.
func (s *survivor) report(peer ha.MemberID, r pair.Report) {
	if r.Works {
		s.workedAt, s.deviceErr = time.Now(), nil
		s.setFences(r.Armed)
	}
	unreachable := ""
	if !r.Works && !r.Alone && time.Since(s.workedAt) >= pairGrace {
		unreachable = unreachableText(peer, r.Armed, s.rank(), s.deviceErr)
	}
	s.node.Warn(alarmHostUnreachable, unreachable)

	fenced := ""
	if e := s.fencer.ended.Load(); s.fenced && e != nil {
		s.fenced = !hasReturned(s.records.Load(), e) && (r.Alone || !r.Works)
	}
	if s.fenced && r.Works {
		fenced = fmt.Sprintf("the host of %s was lost and is off, so the cluster runs on one host; power it on, and it rejoins by itself", peer)
	}
	s.node.Warn(alarmHostFenced, fenced)
}

// hasReturned reports whether a member has opened a session since its host was off.
func hasReturned(c *ha.Cluster, e *pair.Ended) bool {
	return c != nil && slices.ContainsFunc(c.Members, func(m ha.Member) bool { return m.Name == e.Member && m.Alive() && m.Lease != e.Lease })
}

// unreachableText says why a member does not continue without the other host.
func unreachableText(peer ha.MemberID, armed bool, rank pair.Rank, deviceErr error) string {
	text := fmt.Sprintf("the store has no majority without %s, ", peer)
	switch {
	case !armed:
		return text + "which may have newer data, because this host has not been in contact with it since it started; start that member"
	case deviceErr != nil:
		return text + "and its device does not confirm that the host is off: " + deviceErr.Error()
	case rank == pair.RankPaused:
		return text + "whose host is not powered off during a pause; restore the connection, or power it off"
	case rank == pair.RankUnfit:
		return text + "whose host stays on, because this member would not be promoted; restore the connection"
	case rank == pair.RankUnknown:
		return text + "whose host stays on, because this manager does not know which member is the primary; restore the connection, or power off the standby's host"
	}
	return text + "and its device has not confirmed yet that the host is off"
}
