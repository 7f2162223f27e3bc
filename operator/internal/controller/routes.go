// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"slices"

	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// primary returns the primary or main standby, if it has a Pod with an address. Writes continue without the store.
func (p *pass) primary() *member {
	for _, m := range p.members {
		switch {
		case m.pod == nil || m.pod.Status.PodIP == "":
		case p.store == nil && slices.Contains(p.routed, m.pod.Status.PodIP), p.store != nil && p.store.Status.Primary == objects.MemberID(p.cluster, m.number):
			return m
		}
	}
	return nil
}

func roleName(isPrimary bool) string {
	if isPrimary {
		return "primary"
	}
	return "standby"
}

// labelRoles labels the Pods for tools that need a selector. The former primary loses its label first.
func (p *pass) labelRoles(ctx context.Context) error {
	primary := p.primary()
	if primary == nil {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(p.members), func(m *member) bool { return m == primary || m.pod == nil })
	for _, m := range append(others, primary) {
		if err := p.change(ctx, m.pod, func() { m.pod.Labels[objects.RoleLabel] = roleName(m == primary) }); err != nil {
			return p.tolerate("PodRefused", err)
		}
	}
	return nil
}

// repairRoutes writes the EndpointSlices if the primary does not: it may not reach the API server, and a standby
// cluster has none. The slices were read before the store, so the write fails if a later primary has changed them.
func (p *pass) repairRoutes(ctx context.Context) error {
	primary, write := p.primary(), p.slices[objects.Write]
	if p.store == nil || primary == nil || write == nil || p.serverProblem(p.store.Status.Primary) != "" {
		return nil
	}
	status := &p.store.Status
	isUnattended := status.Source != nil || p.session.reports[primary.pod.Name].APIProblem != "" || write.Annotations[podfs.RepairedAnnotation] != ""
	if !isUnattended && (slices.Equal(p.routed, []string{primary.pod.Status.PodIP}) || !p.persists("not routed to "+primary.pod.Name)) {
		return nil
	}
	targets := map[string][]podfs.Peer{}
	for _, m := range p.members {
		suffix := objects.Read
		if m == primary {
			suffix = objects.Write
		} else if p.describe(m).Problem != "" || p.reportOf(objects.MemberID(p.cluster, m.number)).Lag > endpoints.MaxLag {
			continue
		}
		targets[suffix] = append(targets[suffix], podfs.Peer{Name: m.pod.Name, PodIP: m.pod.Status.PodIP, Node: m.pod.Spec.NodeName})
	}
	if targets[objects.Read] == nil {
		targets[objects.Read] = targets[objects.Write]
	}
	for _, suffix := range []string{objects.Write, objects.Read} {
		slice := p.slices[suffix]
		if slice == nil {
			continue
		}
		if err := p.change(ctx, slice, func() {
			endpoints.Fill(slice, uint64(status.Term), targets[suffix])
			slice.Annotations[podfs.RepairedAnnotation] = "true"
		}); err != nil {
			return p.tolerate("ServiceRefused", err)
		}
	}
	p.routed = endpoints.Addresses(write)
	return nil
}
