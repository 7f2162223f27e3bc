// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"time"
)

// round is the part of a decision that all components share: the input, the node's state, the
// actions in progress, and the output. It gives no access to the memory of any component.
type round struct {
	in  *Input // components read Self and View, never Machine
	now Instant
	c   *Cluster
	set Settings

	roundState

	actions  []Action
	wake     Instant
	election *Election // nil unless this decision has evaluated an election
	would    *Record   // in shadow mode: the simulated decision that began the current journal entry

	parentChoice *ParentChoice
}

type roundState struct {
	state       State
	since       Instant
	lastAction  uint64
	flights     [numLanes]Flight
	problem     string
	problemCode string
}

// setState records that the node enters a state now.
func (rd *round) setState(s State) { rd.state, rd.since = s, rd.now }

// wakeAt schedules another call of Decide at time t. It ignores times that are not in the future,
// because they have already been handled and would cause a busy loop.
func (rd *round) wakeAt(t Instant) {
	if rd.now < t && t < rd.wake {
		rd.wake = t
	}
}

// reached reports whether t has been reached. If not, it schedules a decision at t on the caller's
// behalf.
func (rd *round) reached(t Instant) bool {
	rd.wakeAt(t)
	return rd.now >= t
}

// passed reports whether the wall clock has reached wall + late. If not, it schedules a decision
// for that time. No time passes on a clock that is not trusted.
func (rd *round) passed(wall int64, late time.Duration) bool {
	if rd.in.View.WallUntrusted {
		return false
	}
	left := time.Duration(wall-rd.in.View.Wall) + late
	return left <= 0 || (left <= MaxLimit && rd.reached(rd.now.Add(left)))
}

// lasts reports whether a condition has held for the given duration. A later observation must
// confirm this. Elapsed time alone is not enough, because the manager itself may have been frozen.
func (rd *round) lasts(since Instant, limit time.Duration) bool {
	return since != 0 && rd.reached(since.Add(limit)) && rd.in.View.ObsBegan >= since.Add(limit/2)
}

// observedSince returns the time at which a condition became true, or 0 if it is false now. The
// since argument is the previous result, and the holds argument is the condition's value in the
// latest observation.
func (rd *round) observedSince(since Instant, holds bool) Instant {
	if !holds {
		return 0
	}
	return cmp.Or(since, rd.in.View.ObsBegan)
}

// decideAgain requests another decision immediately, because this one has enabled the next step.
func (rd *round) decideAgain() { rd.wake = min(rd.wake, rd.now+1) }

// reviewState requests another decision if this one has entered its state, whose triggers it has not checked yet.
// Otherwise it has checked them, and another decision would only repeat this one.
func (rd *round) reviewState() {
	if rd.since == rd.now {
		rd.decideAgain()
	}
}

// idle reports whether a lane can take an action.
func (rd *round) idle(l Lane) bool { return rd.flights[l].ID == 0 }

// inProgress reports whether an action of this kind is in progress.
func (rd *round) inProgress(k ActionKind) bool {
	f := &rd.flights[k.Lane()]
	return f.ID != 0 && f.Kind == k
}

// order starts an action. Its lane must be idle, and its kind must be allowed in the current state.
// The tests check the kind on every simulated decision.
func (rd *round) order(a Action) {
	rd.lastAction++
	a.ID = rd.lastAction
	rd.flights[a.Kind.Lane()] = Flight{ID: a.ID, Kind: a.Kind, Begun: rd.now, Limit: a.Limit}
	if rd.actions == nil {
		rd.actions = make([]Action, 0, 2) // a typical decision has ActRenew and ActObserve
	}
	rd.actions = append(rd.actions, a)
}

func (rd *round) freeLane(l Lane) { rd.flights[l] = Flight{} }

func (rd *round) keys() Keys { return KeysOf(rd.in.Self.Cluster) }

// isStandbyCluster reports whether this cluster is the standby cluster of another.
func (rd *round) isStandbyCluster() bool { return rd.c.FollowingRev != 0 }

// takesOver reports whether the records allow a take-over and the engine supports it.
func (rd *round) takesOver() bool {
	return rd.in.Self.CanTake && (rd.isStandbyCluster() || (rd.c.PartnerRev != 0 && rd.c.Reign.Promoted))
}

// adopting reports whether this node must take the cluster over, by adopting its running primary and
// beginning term 1.
func (rd *round) adopting() bool {
	return rd.c.TakeOverRev != 0 && rd.c.Reign.Term == 0 && rd.c.TakeOver.Primary == rd.in.Self.Name
}

// cascades reports whether this member is a cascade standby now.
func (rd *round) cascades() bool { return rd.in.Self.Tags.Cascade && !rd.c.countsOn(rd.in.Self.Name) }

// staysOut reports whether this member stays out of elections (C3).
func (rd *round) staysOut() bool { return staysOut(rd.c, rd.in.Self.Name, &rd.in.Self.Tags) }

// inDowntime reports whether this member is under maintenance.
func (rd *round) inDowntime() bool {
	me := rd.c.Member(rd.in.Self.Name)
	return me != nil && me.Down()
}

// changeRequested reports whether an operator's request to change the primary is pending, or was
// pending when the grant was released.
func (rd *round) changeRequested() bool {
	r := &rd.c.Reign
	return rd.c.RequestRev != 0 || (r.Released && r.To != "")
}

// holderServes reports whether the holder's manager is running and reports a writable server, and
// none of its probes disagrees.
func (rd *round) holderServes() bool {
	r := &rd.c.Reign
	old := rd.c.Member(r.Holder)
	if old == nil || !old.Alive() {
		return false
	}
	s := &old.Status
	healthy := s.Health.Lost == "" && s.Health.Unfit == ""
	return s.Instance == r.Instance && s.State == StatePrimary && s.Writable && healthy
}

func (rd *round) upstreamOf(m *Member) Upstream {
	if m == nil || !m.Known {
		return Upstream{}
	}
	up := Upstream{Member: m.Name, Address: m.Status.Address, TakeOver: rd.takesOver()}
	up.Qualified = rd.in.Self.CanQualify && m.Status.QualifiedNames
	if rd.c.Reign.Quorum {
		up.Patience = rd.set.SuspectAfter
	}
	return up
}

// newAnswer builds the answer to a request in the current term.
func (rd *round) newAnswer(id string, code AnswerCode, why string) Answer {
	return Answer{ID: id, Code: code, Why: why, Term: rd.c.Reign.Term, Primary: rd.c.Grant.Holder}
}

// oneOf reports whether v is one of the given values.
func oneOf[T comparable](v T, values ...T) bool { return slices.Contains(values, v) }

// convert returns the result of f for each element, or nil for an empty list.
func convert[A, B any](list []A, f func(A) B) []B {
	out := slices.Grow([]B(nil), len(list))
	for _, x := range list {
		out = append(out, f(x))
	}
	return out
}
