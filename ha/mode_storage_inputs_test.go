// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// inStorage changes the input so that its cluster uses shared storage, with random member lists and
// fencing results.
func inStorage(r *rand.Rand, in *ha.Input) {
	c := in.View.Cluster
	if c == nil || in.Self.Shadow || in.Machine.State == ha.StateShadow {
		return
	}
	some := func(n int) bool { return r.IntN(n) == 0 }
	c.Settings, c.SettingsRev, c.Rules = ha.Settings{Arbitration: ha.ArbitrationStorage}, 1, nil
	c.MinorityRev, c.Minority, c.Reign.Quorum = 0, ha.Minority{}, false
	if some(2) {
		c.PauseRev = 0
	}
	in.Self.CanShare, in.Self.HasWatchdog, in.Self.NeedsWatchdog = true, false, false
	m, o := &in.Machine, &in.View.Obs
	states := []ha.State{ha.StateStarting, ha.StateStandby, ha.StateStandby, ha.StateStandby, ha.StateLeading, ha.StateLeading, ha.StateJoining, ha.StateJoining, ha.StateFenced, ha.StateStopping}
	m.State, m.Quorum = states[r.IntN(len(states))], false
	if !some(4) {
		m.Lease, m.LeaseSent, m.SessionRev, m.Loaded = 7, in.Now, 20, true
	}
	if !some(4) {
		m.ObsAfter, m.EngineAt, m.StoreAt, m.Flights = 0, 0, 0, [7]ha.Flight{}
		in.Outcomes, in.View.ObsKnown, o.Data, o.SystemID = nil, true, ha.DataPresent, "db"
	}
	if in.Self.CanFollow = some(3); in.Self.CanFollow {
		turns(r, in)
	}
	o.Storage = &ha.Attachment{Instance: int(in.Self.Name[1] - '1'), Fenced: some(5), Dual: !some(6), Follows: some(5), Together: r.IntN(4)}
	if some(12) {
		o.Storage = nil
	}
	if c.DMSRev, c.DSSRev = 61, 62; some(6) {
		c.DMSRev, c.DSSRev = 0, 0
		return
	}
	c.DMS.Reserved = ha.LockReformer
	for i := range uint32(3) {
		if some(6) {
			continue
		}
		x := ha.ResourceInstance{Node: i + 1, ID: i, Member: true, Status: ha.ResourceOnline, Name: ha.MemberID(fmt.Sprintf("m%d", i+1)), Fencing: some(3)}
		if x.Fencing || some(4) {
			x.Status = ha.ResourceOffline
		}
		_ = c.DSS.Put(x)
		x.ID += ha.DMSOffset
		_ = c.DMS.Put(x)
	}
	c.DSS.Seal(&ha.Resource{}, 40)
	c.DMS.Seal(&ha.Resource{}, 40)
	for i := range c.DMS.Instances {
		c.DMS.Instances[i].Since += uint64(i)
	}
	if !some(4) && len(c.DMS.Instances) > 0 {
		x := &c.DMS.Instances[r.IntN(len(c.DMS.Instances))]
		c.DMS.Locks = []ha.ResourceLock{{Name: ha.LockReformer, Owner: x.ID}}
		if x.Name == in.Self.Name && some(2) {
			c.Grant, c.GrantRev = ha.Grant{Holder: x.Name, Instance: in.Self.Instance, Term: c.Reign.Term}, 33
			c.Reign.Holder, c.Reign.Promoted, c.Reign.Released, m.GaveRev = x.Name, true, false, 0
		}
	}
	s := &m.Storage
	if x := c.DMS.Of(in.Self.Name); x != nil && !some(3) {
		s.Mine = x.Since
	}
	if len(c.DMS.Instances) > 0 && some(2) {
		s.Proof = c.DMS.Instances[r.IntN(len(c.DMS.Instances))].Since
	}
	s.Begun = some(3)
	if some(2) {
		s.Vacant = in.Now.Add(-10 * time.Second)
	}
	for i := range c.Members { // choose which members have lost their node, and which have a running server
		if x := &c.Members[i]; x.Name != in.Self.Name && some(2) {
			x.SessionRev = 0
		}
		c.Members[i].Status.Running = !some(4)
	}
}

// turns changes the input so that its cluster is a standby cluster or is about to become one.
func turns(r *rand.Rand, in *ha.Input) {
	c, o, some := in.View.Cluster, &in.View.Obs, func(n int) bool { return r.IntN(n) == 0 }
	source := ha.Source{Cluster: "far", Addresses: []string{"far:5432"}}
	if c.FollowingRev, c.Following = 0, (ha.Following{}); some(2) {
		c.FollowingRev, c.Following = 44, ha.Following{Source: source}
		if o.Role, o.Writable = ha.RoleMainStandby, some(6); in.Machine.State == ha.StateLeading {
			in.Machine.State = ha.StateMainStandby
		}
	}
	if some(2) {
		return
	}
	c.RequestRev, c.Request = 45, ha.Request{ID: "r1", Kind: ha.RequestPromote, Agreed: some(2)}
	if c.FollowingRev == 0 {
		c.Request.Kind, c.Request.Source = ha.RequestFollow, &source
	}
	for i := range c.Members {
		if m := &c.Members[i]; some(2) {
			m.Status.Halted = c.Request.ID
		}
	}
	if some(3) {
		in.Machine.HandID, in.Machine.HandSince, in.Machine.Source.LookedAt = c.Request.ID, in.Now, in.Now
	}
}
