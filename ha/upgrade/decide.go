// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// This file makes the decisions of an upgrade, as pure functions of the records.

// action is the next thing that an agent does for a major upgrade.
type action string

const (
	actIdle     action = "idle"     // remove temporary files, and wait for the next upgrade
	actWait     action = "wait"     // read the store again soon
	actConvert  action = "convert"  // prepare, pause the cluster, and run pg_upgrade
	actCommit   action = "commit"   // make the converted database the cluster's
	actUndo     action = "undo"     // record that the upgrade will not be committed
	actFinish   action = "finish"   // replace the old files with the converted ones
	actDiscard  action = "discard"  // return to the old files
	actResume   action = "resume"   // end the upgrade's pause
	actAnalyze  action = "analyze"  // collect statistics
	actComplete action = "complete" // record that the upgrade is done
)

// decide returns the next action of member me and, for actUndo, the reason. local is that member's
// conversion, or nil; it must have been read before the records.
func decide(me ha.MemberID, r Record, c *ha.Cluster, local *ha.Conversion) (action, string) {
	converted := local != nil && local.To != ""
	switch {
	case converted && (local.Committed || local.To == c.Identity.SystemID):
		return actFinish, ""
	case local != nil && (r.Phase != Converting || r.Primary != me):
		return actDiscard, ""
	case r.Phase.Undoable():
		return decideUncommitted(me, r, c, local)
	case c.Pause.Upgrade:
		orphaned := c.Pause.Until == 0 // a store recovery has restored the pause without the upgrade's record
		if orphaned || !alive(c, c.Reign.Holder) || (c.Reign.Holder == me && mayResume(c)) {
			return actResume, ""
		}
	case !r.Phase.Active():
		return actIdle, ""
	case c.Grant.Holder != me:
	case r.Phase == Committed && takesWrites(c):
		return actAnalyze, ""
	case r.Phase == Analyzed && unsettled(c) == "" && dataPassed(c):
		return actComplete, ""
	}
	return actWait, ""
}

func decideUncommitted(me ha.MemberID, r Record, c *ha.Cluster, local *ha.Conversion) (action, string) {
	switch {
	case !alive(c, r.Primary):
		return actUndo, fmt.Sprintf("the manager of %s stopped", r.Primary)
	case c.Reign.Holder != r.Primary:
		return actUndo, fmt.Sprintf("%s became the primary", c.Reign.Holder)
	case r.Phase == Converting && !c.Pause.Upgrade:
		return actUndo, "an operator ended or replaced the upgrade's pause"
	case r.Primary != me:
		return actWait, ""
	case r.Phase == Preparing:
		return actConvert, ""
	case local == nil || local.To == "":
		return actUndo, fmt.Sprintf("the manager of %s was restarted during the conversion", me)
	case caughtUp(c, r, local.Checkpoint) < c.Settings.Durability.K:
		return actUndo, "too few standbys have all of the primary's WAL, so commits on the new version would wait for a full copy"
	}
	return actCommit, ""
}

// caughtUp counts the standbys that are allowed to confirm commits and keep their table files during
// the upgrade. Such a standby has received the primary's shutdown checkpoint.
func caughtUp(c *ha.Cluster, r Record, checkpoint ha.LSN) (n int) {
	for i := range c.Members {
		m := &c.Members[i]
		keepsFiles := m.Status.LSN > checkpoint && !slices.Contains(r.Copies, m.Name)
		if mayConfirm(c, m) && m.Name != c.Reign.Holder && keepsFiles {
			n++
		}
	}
	return n
}

func mayConfirm(c *ha.Cluster, m *ha.Member) bool {
	return current(c, m) && !m.Status.Tags.NeverSync && !m.Status.Tags.Cascade
}

// mayResume reports whether the pause can end without causing a failover.
func mayResume(c *ha.Cluster) bool {
	suspects := func(m ha.Member) bool { return current(c, &m) && m.Status.Suspect == c.Reign.Term }
	return writable(c) && !slices.ContainsFunc(c.Members, suspects)
}

func alive(c *ha.Cluster, name ha.MemberID) bool {
	m := c.Member(name)
	return m != nil && m.Alive()
}

// present reports whether a member takes part in an upgrade.
func present(m *ha.Member) bool { return m != nil && m.Alive() && !m.Down() }

// current reports whether a member is present and has the cluster's database.
func current(c *ha.Cluster, m *ha.Member) bool {
	return present(m) && m.Status.SystemID == c.Identity.SystemID
}

func writable(c *ha.Cluster) bool {
	m := c.Member(c.Grant.Holder)
	return current(c, m) && m.Status.Writable
}

// confirming counts the standbys that can confirm commits now.
func confirming(c *ha.Cluster) (n int) {
	for i := range c.Members {
		if m := &c.Members[i]; mayConfirm(c, m) && m.Status.Streaming {
			n++
		}
	}
	return n
}

func takesWrites(c *ha.Cluster) bool {
	return writable(c) && confirming(c) >= c.Settings.Durability.K
}

// unsettled says what a cluster is waiting for. It returns "" if there is a primary and all other
// members that take part in the upgrade follow it.
func unsettled(c *ha.Cluster) string {
	if !present(c.Member(c.Grant.Holder)) {
		return "the cluster has no primary"
	}
	for i := range c.Members {
		m := &c.Members[i]
		s := &m.Status
		ready := s.State == ha.StateStandby && (s.Streaming || c.Settings.Arbitration == ha.ArbitrationStorage)
		what := "is not streaming"
		if m.Name == c.Grant.Holder {
			ready, what = s.Writable || c.FollowingRev != 0, "does not accept writes"
		}
		if ready = ready && s.Running && !s.Restarting && current(c, m); present(m) && !ready {
			return fmt.Sprintf("%s %s (%s)", m.Name, what, cmp.Or(s.Problem, s.State.String()))
		}
	}
	return ""
}

// mayCommitAlone reports whether the primary can acknowledge a write that no standby has.
func mayCommitAlone(c *ha.Cluster) bool {
	return c.Settings.Durability.K == 0 || c.Settings.Durability.Degrade != 0
}

// heldMember returns a member whose last status shows a held rejoin, even if it is down now, or "".
func heldMember(c *ha.Cluster) ha.MemberID {
	for i := range c.Members {
		if _, held := c.Members[i].Status.Warnings.Get(ha.AlarmRejoinHeld); held {
			return c.Members[i].Name
		}
	}
	return ""
}

// majorObstacle returns why a major upgrade must not stop the primary now, or "".
func majorObstacle(c *ha.Cluster) string {
	switch k := c.Settings.Durability.K; {
	case c.FollowingRev != 0:
		return "this is a standby cluster; upgrade the cluster that it follows, and then create this one again"
	case c.PartnerRev != 0:
		return "the partner cluster could not follow the new version; it must be removed first, and created again afterwards"
	case knownDamage(c) != nil:
		return knownDamage(c).Error()
	case heldMember(c) != "":
		return fmt.Sprintf("%s keeps commits that the primary lacks, and the upgrade would discard them; resolve the alarm %s first",
			heldMember(c), ha.AlarmRejoinHeld)
	case c.Paused():
		return "the cluster is paused"
	case c.RequestRev != 0:
		return fmt.Sprintf("a %s is in progress", c.Request.Kind)
	case unsettled(c) == "" && confirming(c) < k:
		return fmt.Sprintf("too few standbys can confirm commits: durability.k is %d, but %d are available", k, confirming(c))
	}
	return unsettled(c)
}
