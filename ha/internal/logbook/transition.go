// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/chart"
)

// transition describes one change of state.
type transition struct {
	*Decision
	member  string
	silence time.Duration // how long the primary has not responded
}

// describe returns the log level and message for the state change. The level is Warn only when
// something has failed.
func (t *transition) describe() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	me := t.member
	switch t.To {
	case chart.StateElecting:
		return t.electionStart()
	case chart.StatePromoting:
		return info, t.promotion()
	case chart.StateDemoting:
		return t.demotion()
	case chart.StateRebuilding:
		return t.rebuild()
	case chart.StateStandby:
		return t.standby()
	case chart.StatePrimary:
		if t.Resumed {
			return info, fmt.Sprintf("%s is running as primary (term %d)", me, t.Term)
		}
		return info, fmt.Sprintf("promoted %s to primary in %s (term %d)", me, rounded(t.PromotionTook), t.Term)
	case chart.StateFenced:
		return warn, "the data directory does not hold this cluster's database; the manager will not touch it"
	case chart.StateStarting:
		if t.From == chart.StateShadow {
			return info, "leaving shadow mode: gausskit now manages this server"
		}
		return info, "the data directory holds this cluster's database again"
	case chart.StateShadow:
		return info, "running in shadow mode: the manager observes the server and changes nothing"
	case chart.StateStopping:
		return info, "the manager is shutting down"
	case chart.StateStopped:
		return info, "the manager has stopped"
	case chart.StateLeading:
		return info, fmt.Sprintf("the database elected %s as its leader", me)
	case chart.StateMinority:
		return warn, fmt.Sprintf("%s continues without a majority, as an operator requested", me)
	case chart.StateHeld:
		if t.Records.Minority {
			return warn, "keeping the server stopped while another member runs without a majority"
		}
		return info, "keeping the server stopped, because its node is not in the DCF group"
	case chart.StateJoining:
		if t.From == chart.StateStarting {
			return info, "joining the shared storage"
		}
		return warn, "the server has left the shared storage; rejoining"
	case chart.StateMainStandby:
		return info, fmt.Sprintf("%s is now the main standby and replicates from cluster %s", me, t.Records.Source)
	}
	return info, t.Why
}

// electionStart says what happened to the primary.
func (t *transition) electionStart() (zapcore.Level, string) {
	const next = "; starting an election"
	r, who := &t.Records, "primary "+t.Records.Holder
	switch {
	case r.Main:
		who = "main standby " + r.Holder
	case !r.Promoted:
		who = "candidate " + r.Holder
	}
	switch failure := r.Failure; {
	case r.Term == 0:
		return zapcore.InfoLevel, "the cluster has no primary yet" + next
	case r.Holder == t.member:
		return zapcore.InfoLevel, "the cluster has no primary" + next
	case r.Released && failure != "":
		return zapcore.WarnLevel, who + " stepped down: " + failure + next
	case r.Released && r.Exact:
		return zapcore.InfoLevel, fmt.Sprintf("%s shut down cleanly at %s%s", who, r.End, next)
	case r.Released:
		return zapcore.WarnLevel, who + " stepped down without a clean shutdown" + next
	case t.PrimaryAliveAt == 0 || r.Recovered:
		return zapcore.WarnLevel, who + " is unavailable: " + failure + next
	}
	silence := rounded(t.silence)
	if r.NeedsVotes {
		return zapcore.WarnLevel, fmt.Sprintf("%s has not responded for %s (seen by %s)%s", who, silence, t.observers(), next)
	}
	return zapcore.WarnLevel, fmt.Sprintf("the lease of %s has expired, and its server last responded %s ago%s", who, silence, next)
}

// observers lists the standbys that suspect the primary, including this one.
func (t *transition) observers() string {
	names := append([]string{t.member}, t.Suspecting...)
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func (t *transition) promotion() string {
	me, r := t.member, &t.Records
	former, reported := r.Predecessor, r.Last
	if r.Term < t.Term { // the cached records are older than this member's term
		former, reported = r.LastPrimary, r.Reported
	}
	switch {
	case t.From == chart.StateMainStandby:
		return fmt.Sprintf("promoting %s: the cluster no longer follows another one (term %d)", me, t.Term)
	case t.From == chart.StateStarting && former == "", t.From == chart.StateStarting && t.Adopted:
		return fmt.Sprintf("adopting the running server as primary (term %d)", t.Term)
	case t.Resumed || former == me:
		return fmt.Sprintf("%s was the last primary and resumes that role (term %d)", me, t.Term)
	case former == "":
		return fmt.Sprintf("promoting %s as the first primary (term %d)", me, t.Term)
	}
	return fmt.Sprintf("promoting %s at %s to replace %s, %s behind its last reported position (term %d)", me, t.ElectedAt, former, t.ElectedAt.Behind(reported), t.Term)
}

// demotion explains why the manager is stopping a server that may be writable.
func (t *transition) demotion() (zapcore.Level, string) {
	action := "stepping down as primary: "
	if t.From == chart.StatePromoting {
		action = "abandoning the promotion: "
	}
	switch t.Trigger {
	case chart.TriggerClosing:
		return zapcore.InfoLevel, action + "the manager is shutting down"
	case chart.TriggerHeld:
		return zapcore.InfoLevel, action + "the whole cluster is being stopped"
	case chart.TriggerHandOver:
		if t.HandTo == "" {
			return zapcore.InfoLevel, action + "an operator's request requires it"
		}
		return zapcore.InfoLevel, action + "handing over to " + t.HandTo
	case chart.TriggerWritable:
		if !t.Server.Known {
			return zapcore.WarnLevel, "stopping the server: it cannot be observed, and might accept writes without the leader lock"
		}
		return zapcore.WarnLevel, "stopping the server: it is running as a primary, but this member does not hold the leader lock"
	}
	return zapcore.WarnLevel, action + t.demotionCause()
}

func (t *transition) demotionCause() string {
	r := &t.Records
	switch t.Trigger {
	case chart.TriggerDeadline:
		return strings.TrimSuffix("the lease was not renewed in time: "+t.StoreProblem, ": ")
	case chart.TriggerGrantLost:
		if r.Holder != "" && r.Holder != t.member {
			return fmt.Sprintf("%s was elected for term %d", r.Holder, r.Term)
		}
		return "the leader lock is no longer in the store"
	case chart.TriggerForeign:
		return "the data directory now holds another database"
	case chart.TriggerSuperseded:
		return "the partner cluster was promoted"
	case chart.TriggerUnfit:
		return cmp.Or(t.FailWhy, t.Why)
	case chart.TriggerPromotionFailed:
		if t.PromotionStalled {
			return fmt.Sprintf("it made no progress for %s (promoteLimit)", t.PromoteLimit)
		}
		return cmp.Or(t.PromotionProblem, "it failed")
	case chart.TriggerServerLost:
		return t.serverFailure()
	}
	return t.Why
}

func (t *transition) serverFailure() string {
	switch {
	case t.SilentSince != 0:
		return fmt.Sprintf("the server has not responded for %s", rounded(t.Now-t.SilentSince))
	case t.DownSince != 0:
		return strings.TrimSuffix(fmt.Sprintf("the server has been down for %s: %s", rounded(t.Now-t.DownSince), t.FailWhy), ": ")
	case t.NeedsRejoin:
		return "the server cannot start with its data"
	}
	return "the server is unexpectedly running as a standby"
}

// rebuild says why the data must be rejoined. The engine logs which method it then uses.
func (t *transition) rebuild() (zapcore.Level, string) {
	const info, warn = zapcore.InfoLevel, zapcore.WarnLevel
	o, r := &t.Server, &t.Records
	switch {
	case t.From == chart.StateHeld:
		return info, "the data will be copied from the member that runs without a majority"
	case o.NoData:
		return info, "the data directory is empty; the data will be copied from the primary"
	case t.Reinit:
		return info, "reinit was requested; the data will be replaced by a copy from the primary"
	case o.BrokenData:
		return warn, strings.TrimSuffix("the data directory is unusable and must be copied again: "+o.Problem, ": ")
	case o.SystemID != "" && o.SystemID != r.SystemID:
		return info, "the data directory holds another database, which will be replaced by a copy from the primary"
	case o.Timeline != 0 && o.Timeline < r.Timeline && o.LSN > max(r.Start, r.Received):
		return warn, fmt.Sprintf("this member has WAL up to %s, but primary %s started timeline %d at %s; rejoining", o.LSN, r.Holder, r.Timeline, r.Start)
	case !o.Running && o.IsPrimary:
		return info, fmt.Sprintf("this member was a primary and must compare its WAL with that of %s; rejoining", r.Holder)
	case !t.NeedsRejoin && t.DrySince != 0:
		return warn, fmt.Sprintf("the server has not received WAL for %s; rejoining primary %s", rounded(t.Now-t.DrySince), r.Holder)
	}
	return warn, fmt.Sprintf("the server cannot follow primary %s with its current data; rejoining", r.Holder)
}

// standby says how the member became a standby.
func (t *transition) standby() (zapcore.Level, string) {
	const info = zapcore.InfoLevel
	r := &t.Records
	switch t.Trigger {
	case chart.TriggerReleased:
		if t.EndLSN != 0 && t.StoreProblem != "" {
			return zapcore.WarnLevel, fmt.Sprintf("stepped down without the store: the server is stopped, and its WAL ends at %s; "+
				"the other members treat this as a failure, which can lose commits if durability.k is 0", t.EndLSN)
		}
		if t.EndLSN != 0 {
			return info, fmt.Sprintf("stepped down: the server is stopped, and its WAL ends at %s", t.EndLSN)
		}
		return info, "stepped down: this member does not accept writes"
	case chart.TriggerRejoined:
		return info, "rejoined the cluster as a standby"
	case chart.TriggerDeposed:
		return zapcore.WarnLevel, "this member is no longer the database's leader"
	case chart.TriggerMajority:
		return info, "the DCF group has a majority again"
	case chart.TriggerGrantLost:
		return zapcore.WarnLevel, "this member is no longer the main standby"
	case chart.TriggerGrantElsewhere:
	default:
		return info, "the data directory holds this cluster's database; starting in the standby role"
	}
	switch {
	case r.Term > t.ElectionTerm:
		return info, fmt.Sprintf("%s won the election for term %d", r.Holder, r.Term)
	case r.Paused:
		return info, "leaving the election, because the cluster is paused"
	case r.NeedsVotes || r.Locked:
		return info, fmt.Sprintf("the election ended without a winner; %s keeps term %d", r.Holder, r.Term)
	}
	return info, "leaving the election"
}

func rounded(d time.Duration) time.Duration { return d.Round(10 * time.Millisecond) }
