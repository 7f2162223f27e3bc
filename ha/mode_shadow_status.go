// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// observedStatus completes the local status while another HA tool chooses the primary, and during
// the take-over. Load balancers can then use the same health checks throughout a migration.
func (n *Node) observedStatus(s *LocalStatus) {
	c := n.view.Cluster
	if s.State != StateShadow {
		named := c != nil && c.TakeOverRev != 0 && c.Reign.Term == 0 && c.TakeOver.Primary == s.Member
		takingOver := named || n.decision.Machine.Adopted != 0
		s.ObservedPrimary = s.Writable && takingOver && oneOf(s.State, StateStarting, StatePromoting)
		return
	}
	s.ObservedPrimary = s.Writable
	if c == nil || s.StoreProblem != "" { // the other tool may have changed the primary since the last read
		return
	}
	if p := primaryOf(c); p != nil && p.Name != s.Member {
		s.ObservedPrimary = s.Writable && !leads(p)
		s.Newest, s.Lag = p.Status.LSN, s.LSN.Behind(p.Status.LSN)
		s.Sync = s.Streaming && p.Shadow.Sync.Has(s.Member)
	}
}
