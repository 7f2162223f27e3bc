// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// request records a supervisor's signal.
func (n *node) request(s os.Signal) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.requested = s
	if s == signalStay {
		n.requested = nil
	}
	wake(n.asked)
}

func (n *node) setStopping(stopping bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stopping = stopping
}

// leaveOnRequest stops the node once a stop has been requested and the node is not needed for a
// majority.
func (n *node) leaveOnRequest(ctx context.Context) {
	for ; ctx.Err() == nil; wait.For(ctx, retryInterval/2+rand.N(retryInterval)) {
		n.mu.Lock()
		wish, s := n.requested, n.server
		n.mu.Unlock()
		if wish == nil {
			pauseUnless(ctx, time.Hour, n.asked)
			continue
		}
		if s == nil {
			n.exit()
			return
		}
		report := n.inspect(ctx)
		if n.leavesPair(&report) {
			if n.leavePair(ctx, s, &report) {
				n.exit()
			}
			continue
		}
		if !mayStop(n.status(), wish == signalRestart, &report) {
			wait.For(ctx, 2*retryInterval)
			continue
		}
		// Announce the stop first, and then check again. If two nodes stop at the same time, at least one
		// of them sees the other's announcement. The random pause breaks the tie.
		n.setStopping(true)
		report = n.inspect(ctx)
		if !mayStop(n.status(), wish == signalRestart, &report) {
			n.setStopping(false)
			continue
		}
		if report.Leader == n.self.Name {
			_ = n.handOver(ctx, s, &report) // if this fails, the other nodes hold an election
		}
		n.exit()
	}
}

// handOver passes the leadership to another healthy voter.
func (n *node) handOver(ctx context.Context, s *etcdserver.EtcdServer, r *control.Report) error {
	to := successor(n.self.Name, r)
	if to == nil {
		return rejection{errors.New("no other voting node of the store is healthy")}
	}
	id, err := types.IDFromString(to.ID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, healthyFor)
	defer cancel()
	n.log.Info("handing over the store's leadership", zap.String("to", to.Name))
	return s.MoveLeader(ctx, uint64(s.MemberID()), uint64(id))
}
