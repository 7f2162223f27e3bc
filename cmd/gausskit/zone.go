// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// zonePlanner plans a switchover to the first member of a zone that can take over.
func (p *primaryRequests) zonePlanner(admin *ha.Admin, o ha.Order, zone string) planner {
	return func(ctx context.Context) (ha.Plan, error) {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		s, err := admin.Status(ctx)
		if err != nil {
			return ha.Plan{}, err
		}
		refuse := func(format string, args ...any) (ha.Plan, error) {
			return ha.Plan{Order: o, Cluster: s.Cluster, Term: s.Term, Primary: s.Primary, Refused: fmt.Sprintf(format, args...)}, nil
		}
		members := membersOfZone(&s, zone)
		switch {
		case len(members) == 0:
			return refuse("no member is in zone %s; set tags.zone in the member files", zone)
		case slices.Contains(members, s.Primary):
			return refuse("the primary %s is already in zone %s", s.Primary, zone)
		}
		var reasons []string
		for _, name := range members {
			named := o
			named.To = name
			plan, err := admin.Plan(ctx, named)
			if err != nil || plan.Refused == "" {
				return plan, err
			}
			reasons = append(reasons, plan.Refused)
		}
		return refuse("no member of zone %s can take over: %s", zone, strings.Join(slices.Compact(reasons), "; "))
	}
}

// membersOfZone returns a zone's members: cascade standbys last, and otherwise by priority and then by
// WAL position, highest first.
func membersOfZone(s *ha.ClusterStatus, zone string) (names []ha.MemberID) {
	rank := func(m ha.MemberReport) int {
		if m.Status.Tags.Cascade {
			return 1
		}
		return 0
	}
	for _, m := range slices.SortedStableFunc(slices.Values(s.Members), func(a, b ha.MemberReport) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Status.Tags.Priority, a.Status.Tags.Priority), cmp.Compare(b.Status.LSN, a.Status.LSN))
	}) {
		if m.Status.Tags.Zone == zone {
			names = append(names, m.Name)
		}
	}
	return names
}
