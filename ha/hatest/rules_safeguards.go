// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// checkSafeguards checks how a decision uses the node's watchdog, probes and fencing device.
func checkSafeguards(in *ha.Input, d *ha.Decision) error {
	for _, check := range [...]func(*ha.Input, *ha.Decision) error{checkGuard, checkHealth, checkFence} {
		if err := check(in, d); err != nil {
			return err
		}
	}
	return nil
}

// checkGuard checks one decision against the watchdog rules W1 and W2. It uses the decision's
// actions, not the state that the node remembers.
func checkGuard(in *ha.Input, d *ha.Decision) error {
	m := &d.Machine
	required, armed := in.Self.NeedsWatchdog, m.Guard == ha.GuardArmed && !m.GuardDoubt
	if required && d.To == ha.StatePrimary && !armed {
		return fmt.Errorf("W2: the member is primary while the required watchdog is %v", m.Guard)
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		toWrite := a.Kind == ha.ActPromote || (a.Kind == ha.ActStart && a.Mode == ha.StartPrimary)
		mayWrite := d.To == ha.StatePromoting || d.To == ha.StatePrimary || (d.To == ha.StateDemoting && !m.Stopped)
		leased := mayWrite && (!m.Quorum || d.To != ha.StatePrimary)
		switch {
		case toWrite && required && !armed:
			return fmt.Errorf("W2: action %v is issued while the required watchdog is %v", a.Kind, m.Guard)
		case toWrite && in.Self.HasWatchdog && !armed && m.ArmAt == 0 && !m.Quorum && !standbysDecide(in, m):
			return fmt.Errorf("W2: action %v is issued before any attempt to arm the watchdog", a.Kind)
		case !in.Self.HasWatchdog && a.Kind.Lane() == ha.LaneGuard:
			return fmt.Errorf("W2: action %v is issued without a watchdog", a.Kind)
		case a.Kind == ha.ActArm && in.Now.Add(a.Limit+a.TTL) > m.FireBy():
			return fmt.Errorf("W1: the watchdog may be armed as late as %v with timeout %v, but it must fire by %v", in.Now.Add(a.Limit), a.TTL, m.FireBy())
		case a.Kind == ha.ActFeed && leased && in.Now.Add(a.Limit+m.GuardSpan) > m.FireBy():
			return fmt.Errorf("W1: the watchdog may be reset as late as %v with timeout %v, but it must fire by %v", in.Now.Add(a.Limit), m.GuardSpan, m.FireBy())
		case a.Kind == ha.ActLease && d.To == ha.StateDemoting && !m.Stopped:
			return fmt.Errorf("W1: the manager opens a new session, without the leader lock, while its server may still be writable")
		case a.Kind == ha.ActDisarm && (leased || (mayWrite && required)):
			return fmt.Errorf("W2: the watchdog is disarmed while it is still needed, in state %v", d.To)
		}
	}
	return nil
}

// standbysDecide reports whether the records show that this node's term is in quorum mode, in which
// only the standbys can depose the primary.
func standbysDecide(in *ha.Input, m *ha.Machine) bool {
	r := &in.View.Cluster.Reign
	return r.Quorum && !r.Released && r.Term == m.Term && r.Holder == in.Self.Name
}

// checkHealth checks one decision against the probe rules P1 and P2.
func checkHealth(in *ha.Input, d *ha.Decision) error {
	c, h := in.View.Cluster, &in.View.Health
	forced := c != nil && c.RequestRev != 0 && c.Request.Kind == ha.RequestFailover && c.Request.Force
	for _, a := range d.Actions {
		if a.Kind != ha.ActAcquire || d.Election == nil || forced {
			continue
		}
		if h.Unfit != "" {
			return fmt.Errorf("P1: the member takes the leader lock although %s", h.Unfit)
		}
		if why := in.View.Obs.Unfit; why != "" {
			return fmt.Errorf("P1: the member takes the leader lock although its server could not become primary: %s", why)
		}
		for i := range c.Members {
			if m := &c.Members[i]; m.Name != in.Self.Name && m.Alive() && m.Status.Health.Objects != "" {
				return fmt.Errorf("P1: the member takes the leader lock although %s vetoes it", m.Name)
			}
		}
	}
	if d.From == ha.StatePrimary && d.Trigger == ha.TriggerUnfit && !in.Self.NeedsWatchdog {
		if h.Lost == "" {
			return fmt.Errorf("P2: the primary steps down because of a probe that has not failed: %+v", h)
		}
		if why := whyNoSuccessor(in, c); why != "" {
			return fmt.Errorf("P2: the primary steps down although no member can take over: %s", why)
		}
	}
	return nil
}

// whyNoSuccessor explains why none of the other members can become primary, ignoring transient
// reasons. It returns "" if at least one member is eligible.
func whyNoSuccessor(in *ha.Input, c *ha.Cluster) string {
	var all []string
	for i := range c.Members {
		m := &c.Members[i]
		s, why := &m.Status, ""
		switch {
		case m.Name == in.Self.Name:
			continue
		case m.SessionRev == 0:
			why = "has no node to promote it"
		case m.DowntimeRev != 0:
			why = "is being worked on"
		case s.Tags.NeverPromote, s.Tags.Cascade && !s.Tags.Promotable:
			why = "is not to be promoted"
		case s.Health.Unfit != "", s.Unfit != "":
			why = "says that it cannot: " + s.Health.Unfit + s.Unfit
		case s.State != ha.StateStandby, s.Data != ha.DataPresent, !s.Running:
			why = "has no server that could"
		case in.View.Obs.Answers && !within(&in.View.Obs, m.Name, c.Settings.WithDefaults().MaxLag):
			why = "does not have the log"
		}
		if why == "" {
			return ""
		}
		all = append(all, string(m.Name)+" "+why)
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// within reports whether a member streams from a server with at most the given lag.
func within(o *ha.Observation, name ha.MemberID, most ha.Bytes) bool {
	return slices.ContainsFunc(o.Receivers, func(r ha.Receiver) bool {
		return r.Member == name && r.Streaming && uint64(r.Flushed)+uint64(most) >= uint64(o.LSN)
	})
}

// checkFence checks one decision against the fencing rule L1.
func checkFence(in *ha.Input, d *ha.Decision) error {
	c := in.View.Cluster
	if c == nil || c.SettingsRev == 0 || c.Settings.Fencing == ha.FenceNone {
		return nil
	}
	level := c.Reign.Fenced
	if n := len(c.Reign.ToFence); n > 0 && d.Machine.Fences >= n {
		level = max(level, in.Self.Fence)
	}
	enough := c.Reign.Term == d.Machine.Term && level >= c.Settings.Fencing
	if d.From == ha.StatePromoting && d.To == ha.StatePrimary && !enough {
		return fmt.Errorf("L1: the member stays primary with fencing level %v, but %v is required", level, c.Settings.Fencing)
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		switch {
		case a.Kind == ha.ActPromote && !enough:
			return fmt.Errorf("L1: the member is promoted with fencing level %v, but %v is required", level, c.Settings.Fencing)
		case a.Kind == ha.ActFence && (in.Self.Fence == ha.FenceNone || a.To == ""):
			return fmt.Errorf("L1: the manager wrongly fences %q", a.To)
		case a.Kind != ha.ActAcquire || c.Reign.Promoted || d.Election == nil:
			continue
		}
		op, _ := put(a, "/state/reign")
		next := decode[ha.Reign](op)
		// If a term's holder was never promoted, the next term inherits the list of members to
		// fence.
		for _, old := range c.Reign.ToFence {
			if old != in.Self.Name && !slices.Contains(next.ToFence, old) {
				return fmt.Errorf("L1: the manager fails to fence %s: %+v", old, next)
			}
		}
	}
	return nil
}
