// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// checkPartner checks rule F6, which covers two cases: a member has seen that the partner cluster
// was promoted, or the member's cluster is already marked as superseded.
func checkPartner(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	if c.FollowingRev != 0 {
		for i := range d.Actions {
			if a := &d.Actions[i]; len(c.Following.Addresses) == 0 && a.Upstream.As != "" {
				return fmt.Errorf("F6: %s attaches to %s before an operator has chosen which cluster's data to keep (%v)", in.Self.Name, a.Upstream.Address, a.Kind)
			}
		}
		return nil
	}
	if !superseded(in, d, c) {
		if d.Trigger == ha.TriggerSuperseded {
			return fmt.Errorf("F6: %s steps down although no promotion was observed in the partner cluster", in.Self.Name)
		}
		return nil
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		if a.Kind == ha.ActAcquire && observationIsCurrent(in, d) && !in.View.Obs.Writable && d.From != ha.StatePrimary {
			return fmt.Errorf("F6: %s takes the leader lock although %s was promoted to replace its cluster", in.Self.Name, c.Partner.Cluster)
		}
	}
	if d.From == ha.StatePrimary && d.To == ha.StatePrimary && c.PauseRev == 0 {
		return fmt.Errorf("F6: %s stays primary although %s was promoted to replace its cluster", in.Self.Name, c.Partner.Cluster)
	}
	return nil
}

// checkStandsDown checks rule F6 for the transaction that records that the partner cluster was
// promoted.
func checkStandsDown(in *ha.Input, d *ha.Decision, a *ha.Action, f ha.Following, c *ha.Cluster) error {
	rev, ok := cond(a, "/state/partner")
	switch {
	case !superseded(in, d, c), !ok || rev != c.PartnerRev || rev == 0:
		return fmt.Errorf("F6: the cluster is marked as superseded although no promotion of its partner was observed")
	case len(f.Addresses) > 0:
		return fmt.Errorf("F6: the cluster follows %s before an operator has chosen which cluster's data to keep", f.Cluster)
	case observationIsCurrent(in, d) && in.View.Obs.Writable:
		return fmt.Errorf("F6: the server of %s accepts writes in a cluster that is superseded", in.Self.Name)
	}
	return nil
}

// superseded reports whether the partner cluster has been promoted. That is the case if the latest
// query found a writable server there, with the same system ID and a timeline too high to have been
// created by this cluster.
func superseded(in *ha.Input, d *ha.Decision, c *ha.Cluster) bool {
	s := &d.Machine.Source
	// During a follow request, the member queries the requested source instead of the partner.
	follows := c.RequestRev != 0 && c.Request.Kind == ha.RequestFollow && d.From == ha.StatePrimary
	recent := s.LookedAt != 0 && in.Now.Sub(s.LookedAt) <= 2*c.Settings.WithDefaults().TTL
	newest := max(c.Identity.Timeline+uint32(c.Reign.Term), c.Reign.Timeline)
	return c.PartnerRev != 0 && in.Self.CanSeek && !follows && recent && s.Best.Writable && s.Best.SystemID == c.Identity.SystemID &&
		s.Best.Timeline > newest+1 && c.Revision >= d.Machine.GrantRev
}
