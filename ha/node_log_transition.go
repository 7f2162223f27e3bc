// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap/zapcore"
)

// transitionText describes one change of state.
type transitionText struct {
	silence time.Duration // how long the primary has not responded

	in  *Input
	d   *Decision
	c   *Cluster
	set Settings
}

// describe returns the log level and message for the state change. The level is Warn only when
// something has failed.
func (t *transitionText) describe() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	me, m := t.in.Self.Name, &t.d.Machine
	switch t.d.To {
	case StateElecting:
		return t.electionStart()
	case StatePromoting:
		return info, t.promotion()
	case StateDemoting:
		return t.demotion()
	case StateRebuilding:
		return t.rebuild()
	case StateStandby:
		return t.standby()
	case StatePrimary:
		if m.Resumed {
			return info, fmt.Sprintf("%s is running as primary (term %s)", me, m.Term)
		}
		return info, fmt.Sprintf("promoted %s to primary in %s (term %s)", me, rounded(m.Took.Phases.Promoted), m.Term)
	case StateFenced:
		return warn, "the data directory does not hold this cluster's database; the manager will not touch it"
	case StateStarting:
		if t.d.From == StateShadow {
			return info, "a take-over has begun: unless it is refused, gausskit manages this server from now on"
		}
		return info, "the data directory holds this cluster's database again"
	case StateShadow:
		return info, "running in shadow mode: the manager observes the server and changes nothing"
	case StateStopping:
		return info, "the manager is shutting down"
	case StateStopped:
		return info, "the manager has stopped"
	case StateLeading:
		return info, fmt.Sprintf("the database elected %s as its leader", me)
	case StateMinority:
		if t.c.Minority.Founding {
			return info, fmt.Sprintf("%s runs alone until a majority of the new group has a copy", me)
		}
		return warn, fmt.Sprintf("%s continues without a majority, as an operator requested", me)
	case StateHeld:
		if t.c.Pause.Stopped {
			return info, stoppedWithCluster
		}
		if t.c.MinorityRev != 0 && t.c.Minority.Founding {
			return info, "keeping the server stopped until its data has been copied from the member that founds the group"
		}
		if t.c.MinorityRev != 0 {
			return warn, "keeping the server stopped while another member runs without a majority"
		}
		return info, "keeping the server stopped, because its node is not in the DCF group"
	case StateJoining:
		if t.c.Pause.Stopped {
			return info, stoppedWithCluster
		}
		if t.d.From == StateStarting {
			return info, "joining the shared storage"
		}
		return warn, "the server has left the shared storage; rejoining"
	case StateMainStandby:
		return info, fmt.Sprintf("%s is now the main standby and replicates from cluster %s", me, t.c.Following.Cluster)
	}
	return info, t.d.Why
}

// electionStart says what happened to the primary.
func (t *transitionText) electionStart() (zapcore.Level, string) {
	const next = "; starting an election"
	r, who := &t.c.Reign, "primary "+string(t.c.Reign.Holder)
	switch {
	case r.Main:
		who = "main standby " + string(r.Holder)
	case !r.Promoted:
		who = "candidate " + string(r.Holder)
	}
	switch failure := t.c.holderFailure(); {
	case r.Term == 0:
		return zapcore.InfoLevel, "the cluster has no primary yet" + next
	case r.Holder == t.in.Self.Name:
		return zapcore.InfoLevel, "the cluster has no primary" + next
	case r.Released && failure != "":
		return zapcore.WarnLevel, who + " stepped down: " + failure + next
	case r.Released && r.Exact:
		return zapcore.InfoLevel, fmt.Sprintf("%s shut down cleanly at %s%s", who, r.End, next)
	case r.Released:
		return zapcore.WarnLevel, who + " stepped down without a clean shutdown" + next
	case t.d.Machine.Sign == 0 || t.c.recovering():
		return zapcore.WarnLevel, who + " is unavailable: " + failure + next
	}
	silence := rounded(t.silence)
	if needsPromises(t.c) {
		return zapcore.WarnLevel, fmt.Sprintf("%s has not responded for %s (seen by %s)%s", who, silence, t.observers(), next)
	}
	return zapcore.WarnLevel, fmt.Sprintf("the lease of %s has expired, and its server last responded %s ago%s", who, silence, next)
}

// observers lists the standbys that suspect the primary, including this one.
func (t *transitionText) observers() string {
	names := []string{string(t.in.Self.Name)}
	for i := range t.c.Members {
		if m := &t.c.Members[i]; m.suspects(t.c) && m.Name != t.c.Reign.Holder {
			names = append(names, string(m.Name))
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func (t *transitionText) promotion() string {
	me := t.in.Self.Name
	m := &t.d.Machine
	r := &t.c.Reign
	former, reported := r.predecessor(), r.Last
	if r.Term < m.Term { // the cached records are older than this member's term
		former, reported = t.c.lastPrimary(), lastKnown(t.c)
	}
	switch {
	case t.d.From == StateMainStandby:
		return fmt.Sprintf("promoting %s: the cluster no longer follows another one (term %s)", me, m.Term)
	case t.d.From == StateStarting && former == "", t.d.From == StateStarting && m.Adopted != 0:
		return fmt.Sprintf("adopting the running server as primary (term %s)", m.Term)
	case m.Resumed || former == me:
		return fmt.Sprintf("%s was the last primary and resumes that role (term %s)", me, m.Term)
	case former == "":
		return fmt.Sprintf("promoting %s as the first primary (term %s)", me, m.Term)
	}
	return fmt.Sprintf("promoting %s at %s to replace %s, %s behind its last reported position (term %s)",
		me, m.Took.LSN, former, m.Took.LSN.Behind(reported), m.Term)
}

// demotion explains why the manager is stopping a server that may be writable.
func (t *transitionText) demotion() (zapcore.Level, string) {
	m, action := &t.d.Machine, "stepping down as primary: "
	if t.d.From == StatePromoting {
		action = "abandoning the promotion: "
	}
	switch t.d.Trigger {
	case TriggerClosing:
		return zapcore.InfoLevel, action + "the manager is shutting down"
	case TriggerHeld:
		return zapcore.InfoLevel, action + "the whole cluster is being stopped"
	case TriggerHandOver:
		if m.HandTo == "" {
			return zapcore.InfoLevel, action + "an operator's request requires it"
		}
		return zapcore.InfoLevel, action + "handing over to " + string(m.HandTo)
	case TriggerWritable:
		if !t.in.View.ObsKnown {
			return zapcore.WarnLevel, "stopping the server: it cannot be observed, and might accept writes without the leader lock"
		}
		return zapcore.WarnLevel, "stopping the server: it is running as a primary, but this member does not hold the leader lock"
	}
	return zapcore.WarnLevel, action + t.demotionCause()
}

func (t *transitionText) demotionCause() string {
	m, r := &t.d.Machine, &t.c.Reign
	switch t.d.Trigger {
	case TriggerDeadline:
		return strings.TrimSuffix("the lease was not renewed in time: "+t.in.View.StoreProblem, ": ")
	case TriggerGrantLost:
		if r.Holder != "" && r.Holder != t.in.Self.Name {
			return fmt.Sprintf("%s was elected for term %s", r.Holder, r.Term)
		}
		return "the leader lock is no longer in the store"
	case TriggerForeign:
		return "the data directory now holds another database"
	case TriggerSuperseded:
		return "the partner cluster was promoted"
	case TriggerUnfit:
		return cmp.Or(m.FailWhy, t.d.Why)
	case TriggerPromotionFailed:
		if !m.PromoFail && !m.NeedsRejoin && t.in.Now >= max(t.in.Machine.Since, m.AppliedAt).Add(t.set.PromoteLimit) {
			return fmt.Sprintf("it made no progress for %s (promoteLimit)", t.set.PromoteLimit)
		}
		return cmp.Or(m.Veto, m.Problem, "it failed")
	case TriggerServerLost:
		return t.serverFailure()
	}
	return t.d.Why
}

func (t *transitionText) serverFailure() string {
	switch m := &t.d.Machine; {
	case m.SilentSince != 0:
		return fmt.Sprintf("the server has not responded for %s", rounded(t.in.Now.Sub(m.SilentSince)))
	case m.DownSince != 0:
		return strings.TrimSuffix(fmt.Sprintf("the server has been down for %s: %s", rounded(t.in.Now.Sub(m.DownSince)), m.FailWhy), ": ")
	case m.NeedsRejoin:
		return "the server cannot start with its data"
	}
	return "the server is unexpectedly running as a standby"
}

// rebuild says why the data must be rejoined. The engine logs which method it then uses.
func (t *transitionText) rebuild() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	o := &t.in.View.Obs
	m := &t.d.Machine
	r := &t.c.Reign
	me := t.c.Member(t.in.Self.Name)
	requested := me != nil && me.OrderRev != 0
	switch {
	case t.d.From == StateHeld:
		return info, "the data will be copied from the member that runs without a majority"
	case o.Data == DataNone:
		return info, "the data directory is empty; the data will be copied from the primary"
	case requested && (me.Status.Reinit || m.Publishing.Reinit || me.Order.Force):
		return info, "reinit was requested; the data will be replaced by a copy from the primary"
	case o.Data == DataBroken:
		return warn, strings.TrimSuffix("the data directory is unusable and must be copied again: "+o.Problem, ": ")
	case o.SystemID != "" && o.SystemID != t.c.Identity.SystemID:
		return info, "the data directory holds another database, which will be replaced by a copy from the primary"
	case r.excludes(o):
		return warn, fmt.Sprintf("this member has WAL up to %s, but primary %s started timeline %d at %s; rejoining", o.LSN, r.Holder, r.Timeline, r.Start)
	case !o.Running && o.Role == RolePrimary:
		return info, fmt.Sprintf("this member was a primary and must compare its WAL with that of %s; rejoining", r.Holder)
	case !m.NeedsRejoin && t.in.Machine.DrySince != 0:
		return warn, fmt.Sprintf("the server has not received WAL for %s; rejoining primary %s", rounded(t.in.Now.Sub(t.in.Machine.DrySince)), r.Holder)
	}
	return warn, fmt.Sprintf("the server cannot follow primary %s with its current data; rejoining", r.Holder)
}

// standby says how the member became a standby.
func (t *transitionText) standby() (zapcore.Level, string) {
	const info = zapcore.InfoLevel
	m, r := &t.d.Machine, &t.c.Reign
	switch t.d.Trigger {
	case TriggerReleased:
		if m.EndLSN != 0 && t.in.View.StoreProblem != "" {
			return zapcore.WarnLevel, fmt.Sprintf("stepped down without the store: the server is stopped, and its WAL ends at %s; "+
				"the other members treat this as a failure, which can lose commits if durability.k is 0", m.EndLSN)
		}
		if m.EndLSN != 0 {
			return info, fmt.Sprintf("stepped down: the server is stopped, and its WAL ends at %s", m.EndLSN)
		}
		return info, "stepped down: this member does not accept writes"
	case TriggerRejoined:
		return info, "continuing as a standby; waiting for WAL"
	case TriggerDeposed:
		return zapcore.WarnLevel, "this member is no longer the database's leader"
	case TriggerMajority:
		return info, "the DCF group has a majority again"
	case TriggerGrantLost:
		if t.c.Pause.Stopped {
			return info, stoppedWithCluster
		}
		return zapcore.WarnLevel, "this member is no longer the main standby"
	case TriggerGrantElsewhere:
	default:
		return info, "the data directory holds this cluster's database; starting in the standby role"
	}
	switch {
	case r.Term > t.in.Machine.Doubt:
		return info, fmt.Sprintf("%s won the election for term %s", r.Holder, r.Term)
	case t.c.Paused():
		return info, "leaving the election, because the cluster is paused"
	case needsPromises(t.c) || t.c.GrantRev != 0:
		return info, fmt.Sprintf("the election ended without a winner; %s keeps term %s", r.Holder, r.Term)
	}
	return info, "leaving the election"
}

const stoppedWithCluster = "keeping the server stopped until gausskit start"
