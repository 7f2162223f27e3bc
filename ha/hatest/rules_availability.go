// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// names reports whether a decision releases the leader lock to another member.
func names(me ha.MemberID, d *ha.Decision) bool {
	for i := range d.Actions {
		if op, ok := put(&d.Actions[i], "/state/reign"); ok && d.Actions[i].Kind == ha.ActRelease {
			to := decode[ha.Reign](op).To
			return to != "" && to != me
		}
	}
	return false
}

// serves reports whether the server was observed writable after the last action on it.
func serves(in *ha.Input, d *ha.Decision) bool {
	o, m := &in.View.Obs, &in.Machine
	return in.View.ObsKnown && in.View.ObsBegan >= d.Machine.ObsAfter && m.Flights[ha.LaneEngine].ID == 0 && m.Flights[ha.LaneStop].ID == 0 &&
		o.Running && o.Answers && o.Writable
}

// knowsOfLease reports whether a node knows that the cluster is in lease mode. The node gets the
// mode from the term record or, if that is unavailable, from the note saved by its previous run.
func knowsOfLease(in *ha.Input) bool {
	if c := in.View.Cluster; c != nil && c.Reign.Term != 0 {
		return !c.Reign.Quorum
	}
	return in.Self.Note.ByLease
}

// checkNeedless checks a decision against rules N1 to N5 and N8, which forbid stopping or replacing
// a primary unnecessarily. These rules affect availability, not safety.
func checkNeedless(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m, r := &d.Machine, &c.Reign
	switch {
	case d.From == ha.StatePrimary && d.Trigger == ha.TriggerDeadline && m.Quorum:
		return fmt.Errorf("N1: the primary stops because of its lease although it is in quorum mode")
	case d.Trigger == ha.TriggerGrantLost && m.GrantRev > c.Revision:
		return fmt.Errorf("N2: the manager releases the leader lock (revision %d) based on older records (revision %d)", m.GrantRev, c.Revision)
	case d.From == ha.StateStarting && d.Trigger == ha.TriggerWritable && !m.Loaded && in.Self.Defaults.Durability.Quorum && !knowsOfLease(in) &&
		in.View.Obs.Answers && in.View.Obs.Sync.K > 0 && !in.View.Closing && c.FollowingRev == 0:
		return fmt.Errorf("N4: the manager stops a primary in quorum mode without cause")
	case d.From == ha.StatePrimary && d.Trigger == ha.TriggerServerLost && !m.NeedsRejoin && serves(in, d):
		return fmt.Errorf("N8: the manager treats its server as failed, although the server has just reported that it accepts writes (%s)", in.View.Obs.Problem)
	case in.View.Closing && c.PauseRev != 0 && c.RequestRev == 0 && names(in.Self.Name, d):
		return fmt.Errorf("N5: an exiting manager names a switchover target although the cluster is paused")
	case d.From != ha.StateStandby || d.To != ha.StateElecting || !r.Quorum || r.Released || r.Holder == in.Self.Name:
		return nil
	}
	if old := c.Member(r.Holder); (old != nil && old.Alive() && old.Status.Suspect == r.Term) || (c.RequestRev != 0 && c.Request.Force) {
		return nil
	}
	doubt, calm := 0, 0
	for i := range c.Members {
		switch x := &c.Members[i]; {
		case x.Name == r.Holder || !x.Alive():
		case x.Status.Suspect == r.Term:
			doubt++
		case x.Known && x.Status.State == ha.StateStandby && x.Status.Running && x.Status.Data == ha.DataPresent &&
			!x.Status.Dry && !x.Status.Tags.Cascade && !x.Down():
			calm++
		}
	}
	if doubt < 2 && calm > 0 {
		return fmt.Errorf("N3: the standby detaches from %s although only %d members suspect that it has failed and %d do not", r.Holder, doubt, calm)
	}
	return nil
}
