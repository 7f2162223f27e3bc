// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// followMove rebuilds the store after its members got new addresses, as in a restored namespace. It returns true
// until a leader answers at one of them. The store must not be read before that, because its data names the old
// addresses, where the original may run.
func (p *pass) followMove(ctx context.Context) (isMoving bool, err error) {
	var moves []string
	for _, m := range p.members {
		if former := m.claim.Annotations[objects.MovedAnnotation]; former != "" {
			moves = append(moves, fmt.Sprintf("%s from %s to %s", m.claim.Name, former, m.address))
		}
	}
	if len(moves) == 0 {
		return false, nil
	}
	state := "waiting for the Pods"
	if p.hasStarted() {
		nodes, err := p.session.askNodes(ctx)
		if err != nil {
			return true, err
		}
		if control.Assess(nodes).Leader != "" {
			return false, p.endMove(ctx)
		}
		state = p.rebuildStore(ctx, nodes, len(moves))
	}
	message := fmt.Sprintf("the store has no leader since these addresses have changed: %s; %s", strings.Join(moves, ", "), state)
	p.pending = append(p.pending, note{reason: "AddressesChanged", message: message, announce: true})
	return true, nil
}

// rebuildStore returns how far it has come.
func (p *pass) rebuildStore(ctx context.Context, nodes []control.Node, moved int) string {
	node, err := decide.RecoveryNode(nodes, moved)
	if err != nil {
		return fmt.Sprintf("%v. If that lasts, run gausskit store recover in a Pod", err)
	}
	if p.persists(fmt.Sprint("no leader in epoch ", node.Epoch)) {
		ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
		if err := p.session.nodes.Recover(ctx, node.Peer, nil); err != nil {
			return fmt.Sprintf("cannot rebuild it on %s: %v", node.Name, err)
		}
	}
	return "rebuilding it on " + node.Name
}

// mayBeCopy is false once the member files have been written for this namespace.
func (p *pass) mayBeCopy(ctx context.Context) bool {
	var all corev1.Secret
	_, err := p.get(ctx, objects.Name(p.cluster, objects.Member), &all)
	return err != nil || string(all.Data[podfs.Namespace]) != p.cluster.Namespace
}

// leadsToOriginal reports whether an endpoint was restored from another cluster's slice.
func (p *pass) leadsToOriginal(e discoveryv1.Endpoint) bool {
	hasMoved := slices.ContainsFunc(p.members, func(m *member) bool { return m.claim.Annotations[objects.MovedAnnotation] != "" })
	return hasMoved && !slices.ContainsFunc(p.members, func(m *member) bool { return m.pod != nil && slices.Contains(e.Addresses, m.pod.Status.PodIP) })
}

func (p *pass) endMove(ctx context.Context) error {
	for _, m := range p.members {
		if err := p.change(ctx, m.claim, func() { delete(m.claim.Annotations, objects.MovedAnnotation) }); err != nil {
			return err
		}
	}
	return nil
}

// askNodes asks only the configured addresses, and opens no connection to the store.
func (s *session) askNodes(ctx context.Context) ([]control.Node, error) {
	s.disconnect()
	if err := s.prepare(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	defer s.nodes.Close()
	nodes := make([]control.Node, len(s.cfg.Peers))
	var asking sync.WaitGroup
	for i, peer := range s.cfg.Peers {
		asking.Go(func() { nodes[i] = s.nodes.Status(ctx, peer) })
	}
	asking.Wait()
	return nodes, nil
}
