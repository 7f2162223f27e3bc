// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/message/storeadvice"
	"github.com/gausskit/gausskit/internal/pair"
)

// storeOutage is what this host can find out about a store that does not respond.
type storeOutage struct {
	Cluster string      `json:"cluster"`
	Error   string      `json:"error"`
	Advice  []ha.Remedy `json:"advice"`
}

// storeOutage describes an error. For the embedded store, it replaces the transport's errors with the nodes' own
// account. The advice is empty if the error is not about an unreachable store.
func (p *program) storeOutage(ctx context.Context, err error) storeOutage {
	o := storeOutage{Cluster: p.options.cluster, Error: err.Error()}
	if codeOf(err) != exitStore || !errors.Is(err, dcs.ErrUnavailable) || errors.Is(err, dcs.ErrFull) {
		return o
	}
	if p.embedded == nil {
		o.Advice = storeadvice.External(p.etcd.Endpoints)
		return o
	}
	cfg, failed := p.embedded.EmbeddedConfig()
	if failed != nil {
		return o
	}
	client, failed := control.NewClient(cfg)
	if failed != nil {
		return o
	}
	defer client.Close()
	r := client.Inspect(ctx)
	if r.Leader != "" || ctx.Err() != nil {
		return o
	}
	lines := []string{"store unavailable: " + r.Problems[0]}
	for _, n := range r.Nodes {
		if n.Problem != "" {
			lines = append(lines, n.Name+": "+n.Problem)
		}
	}
	o.Error, o.Advice = strings.Join(lines, "\n"), embeddedAdvice(ctx, p.embedded, &r)
	return o
}

// writeOutageJSON gives the readers of "status -o json" the advice, since there is no status.
func (p *program) writeOutageJSON(cmd *cobra.Command, o storeOutage) {
	if p.options.output == outputJSON && cmd.CommandPath() == "gausskit status" && len(o.Advice) > 0 {
		_ = p.writeJSON(o) // the command is already failing
	}
}

// embeddedAdvice returns the remedies for a store without a leader. With two hosts, it asks what the device has reported.
func embeddedAdvice(ctx context.Context, c *member.Config, r *control.Report) []ha.Remedy {
	if r.Leader != "" {
		return nil
	}
	var s storeadvice.Store
	newest := r.Newest()
	if newest != nil {
		s.Newest = ha.MemberID(newest.Name)
	}
	lost := lonePeer(c, r)
	s.Degrades = lost != nil
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if len(r.Members) > 0 && r.Member(n.Name) == nil {
			continue // it is listed as a peer, but has not joined
		}
		v := storeadvice.Voter{Name: ha.MemberID(n.Name), Condition: conditionOf(n, r.Member(n.Name))}
		if n == lost && newest != nil {
			v.KnownOn = peerIsOn(ctx, c, newest)
		}
		s.Voters = append(s.Voters, v)
	}
	return storeadvice.Embedded(s)
}

// conditionOf compares a node with its entry in the membership, which is nil if that is unknown.
func conditionOf(n *control.Node, m *control.Member) storeadvice.Condition {
	switch {
	case n.Role == control.RoleUnreachable:
		return storeadvice.Unreachable
	case !n.HasData:
		return storeadvice.Empty
	case n.DiskFull:
		return storeadvice.DiskFull
	case n.Obsolete, m != nil && n.ID != m.ID:
		return storeadvice.Obsolete
	case m != nil && n.Peer != m.Peer:
		return storeadvice.Moved
	}
	return storeadvice.Intact
}

func peerIsOn(ctx context.Context, c *member.Config, own *control.Node) bool {
	node, err := pairClient(c, own)
	if err != nil {
		return false
	}
	defer node.HTTP.CloseIdleConnections()
	state, _ := node.State(ctx) // a node of release 0.6.0 has none
	return state.Peer == pair.PowerOn
}
