// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
)

// peer holds another member's advertised address and the address of the proxy used to reach it.
type peer struct {
	Address string `json:"address"`
	Via     string `json:"via"` // a proxy for this pair of members only
}

// ways holds the proxies to the other members, by name.
type ways map[ha.MemberID]peer

// out replaces a member's address with that of its proxy.
func (w ways) out(up ha.Upstream) ha.Upstream {
	if p, ok := w[up.Member]; ok && p.Address == up.Address {
		up.Address = p.Via
	}
	return up
}

// back replaces the proxy address in an observation with the upstream's advertised address.
func (w ways) back(o ha.Observation) ha.Observation {
	if p, ok := w[o.Upstream]; ok && p.Via == o.Address {
		o.Address = p.Address
	}
	return o
}

// routed is an engine whose server and tools connect to every other member through a separate
// proxy, so that the network can be broken between any two members. This is invisible to the node.
type routed struct {
	*postgres.Engine
	peers ways
}

// Observe reports the upstream's advertised address.
func (r *routed) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := r.Engine.Observe(ctx)
	return r.peers.back(o), err
}

// Start starts the server, and routes its replication connection through the proxy.
func (r *routed) Start(ctx context.Context, spec ha.StartSpec) error {
	spec.Upstream = r.peers.out(spec.Upstream)
	return r.Engine.Start(ctx, spec)
}

// Follow makes the server follow the upstream through the proxy.
func (r *routed) Follow(ctx context.Context, up ha.Upstream) error {
	return r.Engine.Follow(ctx, r.peers.out(up))
}

// AskPeer queries the peer through the proxy.
func (r *routed) AskPeer(ctx context.Context, up ha.Upstream) error {
	return r.Engine.AskPeer(ctx, r.peers.out(up))
}

// Rejoin rejoins the member, and connects to the upstream through the proxy.
func (r *routed) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	spec.Upstream = r.peers.out(spec.Upstream)
	return r.Engine.Rejoin(ctx, spec)
}

// routedGauss is the openGauss counterpart of the routed type. Its replication channels point to
// the proxies.
type routedGauss struct {
	*opengauss.Engine
	peers ways
}

// Observe reports the upstream's advertised address.
func (r *routedGauss) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := r.Engine.Observe(ctx)
	return r.peers.back(o), err
}

// Start starts the server, and routes its replication connection through the proxy.
func (r *routedGauss) Start(ctx context.Context, spec ha.StartSpec) error {
	spec.Upstream = r.peers.out(spec.Upstream)
	return r.Engine.Start(ctx, spec)
}

// Follow makes the server follow the upstream through the proxy.
func (r *routedGauss) Follow(ctx context.Context, up ha.Upstream) error {
	return r.Engine.Follow(ctx, r.peers.out(up))
}

// Rejoin rejoins the member, and connects to the upstream through the proxy.
func (r *routedGauss) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	spec.Upstream = r.peers.out(spec.Upstream)
	return r.Engine.Rejoin(ctx, spec)
}
