// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// checkGroup checks one decision of a node whose database elects its leader.
func checkGroup(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	if c.Settings.Arbitration != ha.ArbitrationDCF || c.SettingsRev == 0 {
		return nil
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		var err error
		switch a.Kind {
		case ha.ActPromote:
			err = checkAsked(in, d, c)
		case ha.ActAcquire, ha.ActSetSync, ha.ActFollow, ha.ActDetach, ha.ActSyncRules:
			err = fmt.Errorf("G0: the manager interferes with elections or replication, which DCF controls")
		case ha.ActInit:
			if c.IdentityRev == 0 || c.Identity.SystemID != "" || c.Identity.By != in.Self.Name {
				err = fmt.Errorf("G6: %s creates a database, but the record of who may create it is %+v", in.Self.Name, c.Identity)
			}
		case ha.ActIdentify:
			err = checkFounding(in, a, c)
		case ha.ActReign:
			err = checkElected(in, d, a, c)
		case ha.ActRunMode:
			err = checkRunMode(in, d, a, c)
		case ha.ActRegroup:
			err = checkRegroup(in, d, a, c)
		case ha.ActNodes:
			err = checkNodes(a, c)
		case ha.ActStart, ha.ActRejoin:
			err = errors.Join(checkRuns(in, a, c), checkOutside(in, c), checkReplaced(in, a, c))
		case ha.ActMinority:
			err = checkMinority(in, a, c)
		}
		if err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
	}
	return nil
}

// checkAsked checks that a manager requests its member's election only if that member is the target
// of a switchover. The request is not allowed in minority mode, or if the member cannot become
// leader.
func checkAsked(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	q, o := &c.Request, &in.View.Obs
	switch {
	case c.RequestRev == 0 || q.Kind != ha.RequestSwitchover || q.To != in.Self.Name:
		return fmt.Errorf("G0: the group is asked to elect %s without an operator's request", in.Self.Name)
	case c.MinorityRev != 0 && c.Minority.Step != ha.MinorityDone:
		return fmt.Errorf("G1: the group is asked to elect %s while %s runs in minority mode", in.Self.Name, c.Minority.Survivor)
	case !observationIsCurrent(in, d) || o.Group == nil || o.Group.Role != ha.GroupFollower || !o.Group.Majority:
		return fmt.Errorf("G0: the group is asked to elect %s, which follows no leader", in.Self.Name)
	}
	return nil
}

// checkElected checks that a member writes the term record only if its server was observed as the
// group's leader. If the group's term is older than the recorded one, the group's data was
// restored. In that case, a majority must have confirmed the leader after the member read the
// existing record.
func checkElected(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	o := &in.View.Obs
	op, _ := put(a, "/state/reign")
	next := decode[ha.Reign](op)
	if !observationIsCurrent(in, d) || !o.Writable || o.Group == nil ||
		o.Group.Role != ha.GroupLeader || next.Elected != o.Group.Term || next.Holder != in.Self.Name {
		return fmt.Errorf("reign: %s is not the group's leader in term %d: %+v", next.Holder, next.Elected, o.Group)
	}
	again := next.Elected == c.Reign.Elected && next.Holder == c.Reign.Holder && next.Term == c.Reign.Term
	if (!again && next.Term != c.Reign.Term+1) || (!again && next.Elected <= c.Reign.Elected && !followed(in, c)) {
		return fmt.Errorf("reign: group term %d is recorded out of order, after term %d", next.Elected, c.Reign.Elected)
	}
	if rev, ok := cond(a, "/state/reign"); !ok || rev != c.ReignRev {
		return fmt.Errorf("reign: the transaction does not check that the term record is unchanged since it was read")
	}
	return nil
}

// followed reports whether a majority has answered the latest poll by naming this member as the
// leader of its current term.
func followed(in *ha.Input, c *ha.Cluster) bool {
	g := in.View.Obs.Group
	me := c.Member(in.Self.Name)
	sum := 0
	total := 0
	for _, n := range g.Nodes {
		total += n.Weight
		if n.Node == g.Node {
			sum += n.Weight
		}
	}
	if me == nil || me.Status.Group.Held == "" {
		return false
	}
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		if m != me && m.Alive() && m.StatusRev > c.ReignRev && st.Saw == me.Status.Group.Held && st.Leader == g.Node && st.Term == g.Term {
			sum += st.Weight
		}
	}
	return 2*sum > total
}

// proven reports whether a member's server is known to be stopped. Either the member's manager has
// reported this, or the manager is down and an operator has confirmed it.
func proven(c *ha.Cluster, m *ha.Member) bool {
	r := &c.Minority
	if m.Alive() {
		return m.Status.Group.Held == r.ID && !m.Status.Running && m.Status.Instance == m.Session.Instance
	}
	return slices.Contains(r.Stopped, m.Name) || slices.Contains(r.Fenced, m.Name)
}

// checkRunMode checks a change of the DCF run mode. Only the member that was chosen as the survivor
// may enter minority mode, and only at the correct recovery step. Returning to normal mode requires
// a majority.
func checkRunMode(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	r, o := &c.Minority, &in.View.Obs
	if c.MinorityRev == 0 || r.Survivor != in.Self.Name {
		return fmt.Errorf("G1: the run mode of %s is changed, but the member chosen for minority mode is %q", in.Self.Name, r.Survivor)
	}
	if a.RunMode == ha.RunMinority {
		switch {
		case r.Step < ha.MinorityAlone || r.Step >= ha.MinorityDone:
			return fmt.Errorf("G2: %s is set to minority mode at the wrong recovery step, %s", in.Self.Name, r.Step)
		case a.Votes != r.Votes || a.Votes < 1:
			return fmt.Errorf("G2: minority mode is set with %d votes, but the record has %d", a.Votes, r.Votes)
		case d.Machine.Lease == 0 || in.Now >= d.Machine.Deadline():
			return fmt.Errorf("G2: %s is set to minority mode although its lease may have expired", in.Self.Name)
		}
		return nil
	}
	if r.Step != ha.MinorityReturn || o.Group == nil {
		return fmt.Errorf("G4: normal mode is restored too early, at step %s", r.Step)
	}
	return checkMajority(in, c, 0)
}

// checkMajority checks that the member running in minority mode (the survivor) has regained a
// majority. A rebuilt member counts toward the majority if it follows the survivor and has caught
// up.
func checkMajority(in *ha.Input, c *ha.Cluster, mark ha.LSN) error {
	r, o := &c.Minority, &in.View.Obs
	sum, total := 0, 0
	for _, n := range o.Group.Nodes {
		total += n.Weight
		if n.Node == o.Group.Node {
			sum += n.Weight
		}
	}
	for _, name := range r.Rebuilt {
		m := c.Member(name)
		if m == nil || !m.Alive() || !m.Status.Running {
			continue
		}
		if (mark != 0 && m.Status.LSN < mark) || (mark == 0 && m.Status.LSN.Behind(o.LSN) > ha.MiB) {
			continue
		}
		if m.Status.Group.Leader == o.Group.Leader {
			sum += m.Status.Group.Weight
		}
	}
	if 2*sum <= total {
		return fmt.Errorf("G4: the members that have all WAL hold only %d of %d votes", sum, total)
	}
	return nil
}

// checkRuns checks that a server is not started while the minority-mode record requires it to stay
// stopped, and that every rejoin uses a full copy while that record exists.
func checkRuns(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	r, me := &c.Minority, in.Self.Name
	if c.MinorityRev == 0 || r.Survivor == me || slices.Contains(r.Rebuilt, me) || (r.Founding && r.Step == ha.MinorityHold) {
		return nil
	}
	switch {
	case r.Turn != me || r.Step < ha.MinorityRebuild:
		return fmt.Errorf("G3: %s is kept stopped while %s runs in minority mode", me, r.Survivor)
	case a.Kind == ha.ActRejoin && (!a.Copy && in.View.Obs.Data == ha.DataPresent && !in.View.Obs.Unserved):
		return fmt.Errorf("G3: %s is started with data that has not been replaced", me)
	case a.Kind == ha.ActStart && in.Machine.Group.Rebuilt != r.ID:
		return fmt.Errorf("G3: %s is started before its data was copied", me)
	}
	return nil
}

// checkMinority checks that the minority-mode record is updated only if it is unchanged since it was
// read, and only if the preconditions of the new step hold.
func checkMinority(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	r := &c.Minority
	if rev, ok := cond(a, "/state/minority"); !ok || rev != c.MinorityRev || rev == 0 {
		return fmt.Errorf("G1: the update does not check that the minority record is unchanged since it was read")
	}
	op, ok := put(a, "/state/minority")
	if !ok {
		return checkGone(c)
	}
	next := decode[ha.Minority](op)
	switch {
	case next.ID != r.ID && r.Step == ha.MinorityHold && r.Before != nil && next.ID == r.Before.ID:
		return nil // cancelled
	case next.ID != r.ID || next.Survivor != r.Survivor:
		return fmt.Errorf("G1: %s replaces %s as the survivor during a recovery", next.Survivor, r.Survivor)
	case next.Founding != r.Founding:
		return fmt.Errorf("G6: the minority record confuses the creation of a group with a recovery")
	case next.Step == ha.MinorityAlone && r.Step == ha.MinorityHold && r.Founding:
		return checkOnlyCopy(in, c, in.Self.Name)
	case next.Step == ha.MinorityAlone && r.Step == ha.MinorityHold:
		return checkAlone(in, a, c)
	case r.Founding && next.Turn != r.Turn && next.Turn != "" && !slices.Contains(r.Had, next.Turn):
		if m := c.Member(next.Turn); !slices.Contains(next.Had, next.Turn) || (m.Status.Data == ha.DataPresent && m.Status.SystemID == c.Identity.SystemID) {
			return fmt.Errorf("G6: the data of %s is replaced although it predates the group", next.Turn)
		}
	case next.Step == ha.MinorityDone && r.Step != ha.MinorityDone:
		if r.Step != ha.MinorityReturn || r.Mark == 0 || in.View.Obs.Group == nil || in.View.Obs.Group.Mode != ha.RunNormal {
			return fmt.Errorf("G4: the recovery is marked as done too early (step %s, mark %s, group %v)", r.Step, r.Mark, in.View.Obs.Group)
		}
		return checkMajority(in, c, r.Mark)
	case next.Step < ha.MinorityDone:
		return checkRebuiltAreNoMajority(in, c, &next)
	}
	return nil
}

// checkAlone checks the preconditions for running one member in minority mode. No member with a
// live manager may have more WAL, and all other servers must be known to be stopped. The
// transaction must fail if another member's session changes.
func checkAlone(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	r, o := &c.Minority, &in.View.Obs
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == r.Survivor {
			continue
		}
		if !proven(c, m) {
			return fmt.Errorf("G2: %s runs in minority mode, but %s is not known to be stopped", r.Survivor, m.Name)
		}
		if rev, ok := cond(a, "/sessions/"+string(m.Name)); !ok || rev != m.SessionRev {
			return fmt.Errorf("G2: the transaction does not check that the session of %s is unchanged", m.Name)
		}
		more := m.Status.Timeline > o.Timeline || (m.Status.Timeline == o.Timeline && m.Status.Group.Index > o.Group.Index)
		if m.Alive() && m.Status.Data == ha.DataPresent && more && !r.Force {
			return fmt.Errorf("G2: %s has more WAL than the survivor %s", m.Name, r.Survivor)
		}
	}
	return nil
}

// checkRebuiltAreNoMajority checks that every majority includes the member running in minority
// mode. Otherwise the rebuilt members could acknowledge a write that this member does not have.
func checkRebuiltAreNoMajority(in *ha.Input, c *ha.Cluster, next *ha.Minority) error {
	if in.View.Obs.Group == nil {
		return nil
	}
	total, sum := 0, 0
	for _, n := range in.View.Obs.Group.Nodes {
		total += n.Weight
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == next.Survivor || (!slices.Contains(next.Rebuilt, m.Name) && next.Turn != m.Name) {
			continue
		}
		sum += m.Status.Group.Weight
	}
	if 2*sum > total {
		return fmt.Errorf("G4: members with %d of %d votes may run without %s, the member chosen for minority mode", sum, total, next.Survivor)
	}
	return nil
}

// checkGone checks that the minority-mode record is deleted only if the operation never started, or
// if all members are allowed to run again.
func checkGone(c *ha.Cluster) error {
	r := &c.Minority
	if r.Step == ha.MinorityHold && r.Before == nil {
		return nil
	}
	if r.Step != ha.MinorityDone {
		return fmt.Errorf("G5: the minority record is deleted too early, at step %s", r.Step)
	}
	for i := range c.Members {
		if m := &c.Members[i]; m.Name != r.Survivor && !slices.Contains(r.Rebuilt, m.Name) {
			return fmt.Errorf("G5: the minority record is deleted before %s has received a new copy of the data", m.Name)
		}
	}
	return nil
}
