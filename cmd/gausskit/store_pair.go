// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/pair"
)

// This file is what the commands do differently for two hosts with fence devices.

// lonePeer returns the node that is unreachable, if the store has two such hosts and exactly one of them answers.
func lonePeer(c *member.Config, r *control.Report) *control.Node {
	if len(c.Fence.Hosts) == 0 || len(r.Nodes) != 2 || r.Leader != "" {
		return nil
	}
	for i := range r.Nodes {
		lost, other := &r.Nodes[i], &r.Nodes[1-i]
		if lost.Role == control.RoleUnreachable && other.Role != control.RoleUnreachable {
			return lost
		}
	}
	return nil
}

// pairClient returns a client of a node. The caller closes its idle connections.
func pairClient(c *member.Config, node *control.Node) (pair.Client, error) {
	cfg, err := c.EmbeddedConfig()
	if err != nil {
		return pair.Client{}, err
	}
	config, err := cfg.TLS()
	if err != nil {
		return pair.Client{}, err
	}
	const timeout = 5 * time.Second
	return pair.Client{HTTP: &http.Client{Transport: &http.Transport{TLSClientConfig: config}, Timeout: timeout}, Address: node.ControlAddress()}, nil
}

// recoverPair refuses a recovery beside a host that is on. It starts a node that only waits for a confirmation, whose
// store needs no recovery, and then returns true.
func (p *storeCommands) recoverPair(ctx context.Context, client *control.Client, r *control.Report, target *control.Node) (done bool, err error) {
	lost := lonePeer(p.embedded, r)
	if lost == nil {
		return false, nil
	}
	node, err := pairClient(p.embedded, target)
	if err != nil {
		return false, err
	}
	defer node.HTTP.CloseIdleConnections()
	state, _ := node.State(ctx) // a node of release 0.6.0 has none
	if state.Peer == pair.PowerOn && !p.force {
		return false, refusedf("the device of %s reports that its host is on, so it may run a primary: restore the connection, start that member, "+
			"or power that host off. If you are sure that no manager or server runs there, add --force", lost.Name)
	}
	if state.Wait == 0 || p.from != "" {
		return false, nil
	}
	plan := storePlan{
		Title: fmt.Sprintf("start the store of %s on %s", p.embedded.Cluster, target.Name),
		Steps: []string{fmt.Sprintf("%s, which was the only voter, continues with its own data, without a confirmation that %s is off", target.Name, lost.Name)},
		Risk: fmt.Sprintf("If the store was recovered on %[1]s, this host lacks the writes that %[1]s has acknowledged since. "+
			"If %[1]s is still running, both hosts acknowledge writes.", lost.Name),
	}
	if ok, err := p.confirmStorePlan(plan, p.order); !ok {
		return true, err
	}
	if err := node.Start(ctx, state.Wait); err != nil {
		return true, fmt.Errorf("cannot start the store on %s: %w", target.Name, err)
	}
	ctx, cancel := p.withRecoveryTimeout(ctx)
	defer cancel()
	return true, p.awaitRecovery(ctx, client, target)
}
