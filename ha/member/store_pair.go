// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/hostcache"
	"github.com/gausskit/gausskit/internal/pair"
)

// pairRequestTimeout is the timeout for a request to the local store node.
const pairRequestTimeout = 20 * time.Second

// pairPeer returns the other member if the cluster has two hosts that fence each other, and otherwise "".
func (c *Config) pairPeer() ha.MemberID {
	e := c.Store.Embedded
	if e == nil || len(e.Peers) != 2 || c.Settings.Arbitration != ha.ArbitrationGrant || c.Witness {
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

// pairNode is the local store node; see [pair.Client].
type pairNode interface {
	Probe(ctx context.Context, v pair.View) (pair.Report, error)
	Continue(ctx context.Context, seal pair.Seal) error
	Start(ctx context.Context, wait pair.Seal) error
	Disarm(ctx context.Context) error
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

// survivor keeps a store of two voters running when the other host is lost. It executes the decisions of package pair. The
// election that follows is the usual one. A survivor runs whenever the store node does, also while the member has no ha.Node.
type survivor struct {
	config   func() *Config
	fencer   *promotionFencer
	history  *powerOffHistory
	connect  func(*Config) (node pairNode, disconnect func(), err error)
	store    dcs.Store
	inCharge func() bool
	log      *zap.Logger

	reports atomic.Pointer[pairReports] // nil until the member has a node
	outage  atomic.Bool                 // the store has no majority, so the devices must be free for a power-off

	// Owned by the goroutine that probes:
	peer        ha.MemberID
	local       pairNode
	attempt     *attempt // in progress
	restUntil   time.Time
	own         pair.OwnDevice
	ownOff      bool // this host's device reports "off"
	ownCheckAt  time.Time
	workedAt    time.Time
	answer      peerAnswer
	requestedAt time.Time // of the last power-off, which may take effect although it has failed
	problem     string

	noted pair.Seal // under which the history has a power-off; owned by the attempt in progress
}

// peerAnswer is the last result of the other host's device since the last calm report.
type peerAnswer struct {
	power pair.Power
	err   error
}

func newSurvivor(config func() *Config, devices powerDevice, store dcs.Store, inCharge func() bool, log *zap.Logger) *survivor {
	history := newPowerOffHistory(config(), store, log)
	return &survivor{
		config: config, history: history, connect: connectPair, store: store, inCharge: inCharge, log: log,
		fencer: &promotionFencer{powerDevice: devices, config: config, history: history, log: log},
	}
}

func (s *survivor) run(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	if s.config().Fence.enabled() {
		workers.Go(func() { s.history.run(ctx) })
	}
	s.peer = s.config().pairPeer()
	if s.peer == "" {
		return
	}
	local, disconnect, err := s.connect(s.config())
	if err != nil {
		s.log.Error("cannot connect to the store node; this member will not survive the loss of the other host", zap.Error(err))
		return
	}
	defer disconnect()
	s.local, s.workedAt = local, time.Now()
	for ; ctx.Err() == nil; wait.For(ctx, pair.ProbeInterval) {
		s.probe(ctx)
	}
	if s.attempt != nil {
		s.attempt.cancel()
		<-s.attempt.done
	}
}

// probe is one round of the loop.
func (s *survivor) probe(ctx context.Context) {
	active := s.inCharge()
	request, cancel := context.WithTimeout(ctx, pairRequestTimeout)
	report, err := s.local.Probe(request, pair.View{Passive: !active, Problem: s.problem, Peer: s.answer.power})
	cancel()
	if succeeded := s.collect(); succeeded {
		return // the report may be from before the node restarted
	}
	if err != nil {
		return // the supervisor reports a node that is down
	}
	idle := !active && report.Wait == 0 // this manager fences no host, and the node needs no confirmation
	calm := idle || report.Calm()
	s.outage.Store(!idle && !report.Works)
	if calm {
		s.answer = peerAnswer{}
	}
	if idle || report.Works {
		s.workedAt = time.Now()
	}
	s.publish(report)
	switch {
	case s.attempt != nil:
		if s.attempt.isCheck != calm {
			s.attempt.cancel() // the agent may not have sent its request yet
		}
	case idle:
	case calm:
		s.checkOwnDevice(ctx)
	default:
		s.begin(ctx, report)
	}
}

func (s *survivor) rank() pair.Rank { return pair.RankOf(s.history.records.Load(), s.config().Name) }
