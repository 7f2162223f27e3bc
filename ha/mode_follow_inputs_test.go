// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"math/rand/v2"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// inStandbyCluster changes an input so that it describes a standby cluster, or a cluster that is
// about to start or stop following another.
func inStandbyCluster(r *rand.Rand, in *ha.Input) {
	c := in.View.Cluster
	if c == nil || in.Self.Shadow || in.Machine.State == ha.StateShadow || c.TakeOverRev != 0 || c.Settings.Arbitration != ha.ArbitrationGrant {
		return
	}
	some := func(n int) bool { return r.IntN(n) == 0 }
	src := ha.Source{Cluster: "far", Addresses: []string{"s1:5432", "s2:5432"}}
	in.Self.CanSeek, in.Self.CanTake, in.Self.HasHook = true, some(2), false
	m := &in.Machine
	if !some(4) {
		m.Lease, m.LeaseSent, m.LeaseTTL, m.LeaseMargin, m.SessionRev, m.Loaded = 7, in.Now, 5*time.Second, time.Second, 20, true
	}
	if some(2) {
		c.RequestRev, c.Request = 60, ha.Request{ID: "r9", Kind: ha.RequestKind(1 + r.IntN(4)), Force: some(4), Source: &src, UpTo: ha.LSN(r.IntN(3) * 0x3000)}
	}
	m.Source = ha.SourceMemory{LookedAt: ha.Instant(r.IntN(60)) * ha.Instant(time.Second), FreeSince: ha.Instant(r.IntN(60)) * ha.Instant(time.Second), FreeTerm: c.Reign.Term + 1}
	if some(2) {
		m.Source.Best = ha.Peer{Address: "s1:5432", Writable: some(2), SystemID: c.Identity.SystemID, LSN: 0x4000}
		m.Source.Far = m.Source.Best
	}
	if some(4) {
		if some(2) { // add a partner cluster, which may have been promoted
			c.PartnerRev, c.Partner = 66, ha.Partner{Source: src}
			m.Source.Best.Timeline, m.Source.LookedAt = uint32(r.IntN(40)), in.Now
		}
		return // not a standby cluster
	}
	c.FollowingRev, c.Following = 65, ha.Following{Source: src, End: ha.LSN(r.IntN(3) * 0x3000)}
	c.Reign.Main, c.Reign.Promoted, c.Reign.Quorum = true, false, false
	states := []ha.State{ha.StateStarting, ha.StateStandby, ha.StateStandby, ha.StateElecting, ha.StateRebuilding, ha.StateFenced, ha.StateStopping,
		ha.StateMainStandby, ha.StateMainStandby, ha.StateMainStandby}
	m.State, m.Quorum = states[r.IntN(len(states))], false
	if m.State == ha.StateMainStandby || m.State == ha.StateElecting {
		in.View.Obs.Writable = in.View.Obs.Writable && some(4)
		if !some(4) {
			c.GrantRev, c.Grant = 31, ha.Grant{Holder: in.Self.Name, Term: c.Reign.Term, Instance: in.Self.Instance}
			m.GrantRev, m.Term = 31, c.Grant.Term
		}
		if some(4) { // the request to promote the cluster has just been executed
			c.FollowingRev, c.Following = 0, ha.Following{}
		}
	}
}
