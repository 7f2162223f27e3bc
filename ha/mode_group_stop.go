// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file implements the stop of a whole DCF group; see decide_cluster_stop.go. The leader stops first, because its
// last checkpoint needs the followers. They stop right after that, usually before their election timeout. A member that is
// elected nevertheless stops at once. At the start, all servers start, and the group elects any of them.

// whileStopped returns the trigger of a member whose cluster is stopped.
func (d groupArbiter) whileStopped() Trigger {
	o := &d.in.View.Obs
	switch d.state {
	case StateHeld:
		return TriggerSteady
	case StateStarting:
		if t := d.inGroupStarting(); t != TriggerDiverged {
			return t
		}
	case StateStandby:
		if o.Running && !o.Writable && !d.held() && d.awaitsLeader() {
			return TriggerSteady
		}
	}
	return TriggerHeld
}

// awaitsLeader reports whether the leader has yet to write its last checkpoint. The followers do not wait until its
// server has exited, because they would elect another leader in that time.
func (d groupArbiter) awaitsLeader() bool {
	if !d.awaitsLastWAL() {
		return false
	}
	leader := &d.c.Member(d.c.Reign.Holder).Status
	return leader.State != StateHeld || !leader.Group.Exact
}

// finishStartForOlderLeader ends the pause of a start if the group has elected a member whose manager cannot do that.
func (d groupArbiter) finishStartForOlderLeader() {
	if m := d.lock.leader(); m != nil && m.Status.Writable && !m.Status.CanHaltAnyMode {
		d.finishStart(d.c.GrantRev)
	}
}

// majorityAmong reports whether the members that meet a condition have a majority of the group's votes.
func (c *Cluster) majorityAmong(counts func(*Member) bool) bool {
	votes, total := 0, 0
	for i := range c.Members {
		m := &c.Members[i]
		total = max(total, m.Status.Group.Total)
		if counts(m) {
			votes += m.Status.Group.Weight
		}
	}
	return votes > total/2
}

// awaitsFirstElection reports whether a group is starting after a stop, and enough managers are running for an election.
func (s *ClusterStatus) awaitsFirstElection() bool {
	votes, total := 0, 0
	for i := range s.Members {
		m := &s.Members[i]
		total = max(total, m.Status.Group.Total)
		if m.Alive {
			votes += m.Status.Group.Weight
		}
	}
	return s.traits().operation == operationStart && votes > total/2
}

// groupStopObstacle returns why a DCF group cannot be stopped now, or "".
func groupStopObstacle(c *Cluster) string {
	switch {
	case c.Regroup.ID != "":
		return "a change of the DCF group is in progress"
	case c.MinorityRev != 0 && c.Minority.Step == MinorityHold:
		return "a switch to minority mode is in progress"
	}
	return ""
}
