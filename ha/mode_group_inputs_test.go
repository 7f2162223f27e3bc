// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"fmt"
	"math/rand/v2"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// inGroup changes an input so that it describes a DCF cluster at any step of the recovery from a lost
// majority.
func inGroup(r *rand.Rand, in *ha.Input) {
	c := in.View.Cluster
	if c == nil || in.Self.Shadow || in.Machine.State == ha.StateShadow {
		return
	}
	some := func(n int) bool { return r.IntN(n) == 0 }
	c.Settings, c.SettingsRev, c.Rules = ha.Settings{Arbitration: ha.ArbitrationDCF}, 1, nil
	c.TakeOverRev, c.TakeOver = 0, ha.TakeOver{} // take-over does not apply if the database elects its own leader
	c.Reign.Quorum, c.Reign.Elected = false, ha.Term(5+r.IntN(3))
	in.Self.CanElect, in.Self.HasWatchdog, in.Self.NeedsWatchdog = true, false, false // Config.Validate rejects a watchdog with DCF
	states := []ha.State{ha.StateStarting, ha.StateStandby, ha.StateStandby, ha.StateRebuilding, ha.StateFenced, ha.StateStopping,
		ha.StateLeading, ha.StateLeading, ha.StateMinority, ha.StateMinority, ha.StateHeld, ha.StateHeld}
	m := &in.Machine
	m.State = states[r.IntN(len(states))]
	m.Quorum = false // only other arbitration modes set Quorum, and the mode never changes
	if !some(4) {
		m.Lease, m.LeaseSent, m.SessionRev, m.Loaded = 7, in.Now, 20, true
	}
	name := func() ha.MemberID { return ha.MemberID(fmt.Sprintf("m%d", 1+r.IntN(3))) }
	if !some(3) && c.Identity.SystemID != "" { // minority mode needs a database
		other := name()
		c.MinorityRev = dcs.Revision(70)
		c.Minority = ha.Minority{ID: "r7", Survivor: name(), Votes: 1, Step: ha.MinorityStep(1 + r.IntN(5)), Force: some(3)}
		if some(2) {
			c.Minority.Stopped = []ha.MemberID{"m2", "m3"}
		}
		switch {
		case other == c.Minority.Survivor || c.Minority.Step < ha.MinorityRebuild:
		case some(2):
			c.Minority.Turn = other
		case some(2):
			c.Minority.Rebuilt = []ha.MemberID{other}
		}
		if some(2) {
			c.Minority.Mark = 0x4000
		}
	}
	for i := range c.Members {
		st := &c.Members[i].Status
		st.Group = ha.GroupStatus{Node: i + 1, Role: ha.GroupRole(r.IntN(6)), Leader: r.IntN(4), Majority: some(2), Term: 6, Index: uint64(10 + r.IntN(2)), Alone: r.IntN(2)}
		if i < 3 {
			st.Group.Weight, st.Group.Voters, st.Group.Total = 1, 3, 3
		}
		if !some(3) {
			st.Group.Held, st.Running = "r7", some(4)
		}
		if some(2) {
			st.Group.Rebuilt, st.State = "r7", ha.StateStandby
		}
	}
	if some(3) {
		m.Group.Rebuilt = "r7"
	}
	o := &in.View.Obs
	if o.Answers && !some(6) {
		o.Group = &ha.Group{Node: 1, Role: ha.GroupRole(1 + r.IntN(5)), Term: ha.Term(5 + r.IntN(4)), Leader: r.IntN(4), Majority: some(2), Mode: ha.RunMode(r.IntN(2)), Index: 11, Alone: r.IntN(2)}
		for n := range 3 {
			o.Group.Nodes = append(o.Group.Nodes, ha.GroupNode{Node: n + 1, Role: ha.GroupFollower, Weight: 1, Index: uint64(10 + n)})
		}
		if o.Writable {
			o.Group.Role = ha.GroupLeader
			if some(2) {
				o.Group.Leader, o.Group.Majority = 1, true
				c.Grant, c.GrantRev = ha.Grant{Holder: in.Self.Name, Instance: in.Self.Instance, Term: c.Reign.Term}, 33
				c.Reign.Holder, c.Reign.Elected, m.GaveRev = in.Self.Name, o.Group.Term, 0
			}
		}
	}
	if some(3) {
		c.RequestRev, c.Request = 44, ha.Request{ID: "r1", Kind: ha.RequestKind(1 + r.IntN(2)), To: name(), Term: c.Reign.Term}
	}
	if some(2) {
		c.Regroup = ha.Regroup{ID: "r8", Change: ha.GroupChange{Kind: ha.ChangeKind(1 + r.IntN(3)), Member: name(), Node: 1 + r.IntN(3), Role: ha.GroupFollower}, Agreed: !some(3), Asked: some(2)}
		if c.Regroup.Agreed { // the leaving member was stopped a while ago
			m.Group.ChangeID, m.Group.ChangeSince, m.Group.ChangeReady, m.Group.ChangeFrom = "r8", in.Now, in.Now, 11
			m.Group.ChangeSure, c.Regroup.Again = !some(4), some(5)
		}
	}
}
