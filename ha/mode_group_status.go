// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// groupStatus returns this member's status in the group. While the server is stopped, fields that it
// cannot report keep their previous values.
func (d groupArbiter) groupStatus() GroupStatus {
	o, st := &d.in.View.Obs, d.publisher.published.Group
	if me := d.c.Member(d.in.Self.Name); st.Node == 0 && me != nil {
		st = me.Status.Group
	}
	st.Role = GroupUnknown
	st.Leader = 0
	st.Majority = false
	st.Mode = RunNormal
	st.Held = ""
	st.Exact = false
	st.Rebuilt = d.groupMemory.Rebuilt
	st.Fencer = d.in.Self.Fence
	st.Saw = ""
	st.CatchingUp = false
	if d.server.fresh() && o.Answers && d.in.View.ObsBegan >= d.groupMemory.SawAt && !d.answersLater() {
		st.Saw = d.groupMemory.Saw
	}
	if g := o.Group; g != nil {
		st.Node = g.Node
		st.Term = g.Term
		st.Leader = g.Leader
		st.Majority = g.Majority
		st.Mode = g.Mode
		st.Index = g.Index
		st.CatchingUp = d.isCatchingUp(g)
		if o.Answers { // otherwise g.Role is only the configured role
			st.Role = g.Role
		}
		st.Weight = g.weight(g.Node)
		st.Alone = g.Alone
		st.Voters = 0
		st.Total = 0
		for i := range g.Nodes {
			st.Total += g.Nodes[i].Weight
			if g.Nodes[i].Weight > 0 {
				st.Voters++
			}
		}
	}
	if d.state == StateHeld && d.stopper.stopObserved() && d.held() {
		st.Held, st.Exact = d.stoppedFor(), o.Clean
	}
	if d.state == StateHeld && d.c.Pause.Stopped && st.Held == "" {
		st.Exact = o.Clean // see awaitsLeader
	}
	if d.state == StateRebuilding && d.groupMemory.Mark != "" && d.stopper.stopObserved() {
		st.Held = d.groupMemory.Mark
	} else if d.state == StateStandby && d.groupMemory.Ask != "" && o.Running {
		st.Held = d.groupMemory.Ask
	}
	if ask := d.earlier(); ask != "" {
		st.Held = ask
	}
	return st
}

// awaitsMajority reports whether the server can receive no WAL because it has yet to join its group.
func (a Arbitration) awaitsMajority(o *Observation) bool {
	return a == ArbitrationDCF && (o.Group == nil || !o.Group.Majority)
}

// delaysTimeline reports whether a follower shows the old timeline until the new leader writes WAL.
func (a Arbitration) delaysTimeline() bool { return a == ArbitrationDCF }

// status adds this member's view of the group.
func (d groupArbiter) status(st *MemberStatus) {
	d.databaseArbiter.status(st)
	st.Group = d.groupStatus()
	d.confirmStop(st, d.state == StateStarting || (d.state == StateHeld && d.stopper.stopped && !d.lock.recordedAsMine()))
}
