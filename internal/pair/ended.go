// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Ended is what a power-off ends. It must come from records that were read before the device was called, because the
// host may have restarted since.
type Ended struct {
	Member ha.MemberID
	Lease  dcs.LeaseID // of the member's session; 0 if none is known
	Term   ha.Term     // the latest term
	// Revoke is true if the lease may be revoked. A machine that was only suspended keeps its server, which must then be
	// unable to acknowledge a write without this host.
	Revoke bool
}

// EndedBy returns what a power-off of a member's host would end, according to records that may be nil.
func EndedBy(c *ha.Cluster, name ha.MemberID) Ended {
	if c == nil {
		return Ended{}
	}
	e := Ended{Member: name, Term: c.Reign.Term}
	if m := c.Member(name); m != nil && m.Alive() {
		e.Lease, e.Revoke = m.Lease, c.Settings.Durability.K > 0 || c.Reign.Holder != name
	}
	return e
}

// Covers reports whether a promotion needs no second call of the device. A restarted host needs a new term to accept
// writes, and has had none if the promotion's term is the next.
//
// For example, m1 is powered off in term 4. That covers the promotion of m2 to term 5. It does not cover one to term 6,
// because m1 may have booted and been the primary of term 5.
func (e Ended) Covers(info ha.FenceInfo) bool { return e.Member == info.Old && info.Term == e.Term+1 }
