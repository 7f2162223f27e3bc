// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/sdr"
)

// A cluster connects to its partner cluster at the addresses saved in the store. These addresses
// must be kept up to date, because the partner's members are added, removed and moved over time.

// Learn updates this site's record of the other site's server addresses, and reports whether the
// record changed. It never creates or changes a relation: the sites must already be recorded as
// each other's partners, and must hold copies of the same database.
func (s *Site) Learn(ctx context.Context, other *Site) (bool, error) {
	st, err := s.status(ctx)
	if err != nil {
		return false, err
	}
	theirs, err := other.status(ctx)
	if err != nil {
		return false, err
	}
	if us := known(&theirs); us == nil || us.Cluster != s.cluster || st.SystemID == "" || st.SystemID != theirs.SystemID {
		return false, nil
	}
	there := stateOf(&theirs, time.Now())
	if !hasAddresses(&there) {
		return false, nil
	}
	return s.learn(ctx, ha.Source{Cluster: other.cluster, Addresses: there.Addresses()})
}

// known returns what a cluster has recorded about the other cluster.
func known(st *ha.ClusterStatus) *ha.Source {
	switch {
	case st.Source != nil:
		return &st.Source.Source
	case st.Partner != nil:
		return &st.Partner.Source
	}
	return nil
}

// hasAddresses reports whether all running members have published their addresses. A member that
// has just started has not published its address yet.
func hasAddresses(st *sdr.State) bool {
	return len(st.Addresses()) > 0 && !slices.ContainsFunc(st.Members, func(m sdr.Member) bool { return m.Seen && m.Address == "" })
}

// same reports whether two lists hold the same addresses. Neither list may contain duplicates.
func same(a, b []string) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(one string) bool { return !slices.Contains(b, one) })
}

// learnTries limits the attempts to record the addresses while the cluster's state keeps changing.
const learnTries = 20

// learn records the addresses of src, if it is this cluster's partner.
func (s *Site) learn(ctx context.Context, src ha.Source) (bool, error) {
	for try := 1; ; try++ {
		st, err := s.status(ctx)
		if err != nil {
			return false, err
		}
		on := known(&st)
		if on == nil || on.Cluster != src.Cluster || len(on.Addresses) == 0 || same(on.Addresses, src.Addresses) {
			return false, nil
		}
		order := ha.Order{Kind: ha.OrderPartner, Source: &src, Reason: "its servers have changed"}
		if st.Source != nil {
			order.Kind = ha.OrderFollowCluster
		}
		plan, err := s.admin.Plan(ctx, order)
		if err != nil {
			return false, err
		}
		// If the cluster was promoted in the meantime, the follow request would make it stop
		// accepting writes. The request's plan is valid only for the current records in the store,
		// so check those records again.
		again, err := s.status(ctx)
		if err != nil {
			return false, err
		}
		if (again.Source != nil) == (st.Source != nil) {
			_, err = s.admin.Apply(ctx, plan)
			if err == nil {
				return true, nil
			}
			if !errors.Is(err, ha.ErrPlanStale) {
				return false, fmt.Errorf("hasite: cannot update the addresses of %s: %w", src.Cluster, err)
			}
		}
		if try == learnTries {
			return false, fmt.Errorf("hasite: cannot update the addresses of %s: %s keeps changing: %w", src.Cluster, s.cluster, ha.ErrPlanStale)
		}
	}
}
