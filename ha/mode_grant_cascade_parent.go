// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// CascadeMemory is what a cascade standby's manager remembers about its parent.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type CascadeMemory struct {
	Parent MemberID     `json:"parent,omitempty"` // the chosen parent
	Why    ParentReason `json:"why,omitempty"`
	Wall   int64        `json:"wall,omitempty"` // when the parent was chosen, on the View.Wall clock

	FaultSince  Instant  `json:"faultSince,omitempty"`  // when the parent's fault began
	Better      MemberID `json:"better,omitempty"`      // a better parent
	BetterSince Instant  `json:"betterSince,omitempty"` // when that member first became the better choice
	Unfed       Instant  `json:"unfed,omitempty"`       // start of the period in which a primary exists but no WAL arrives
	Shunned     MemberID `json:"shunned,omitempty"`     // a parent that sent no WAL
	ShunUntil   Instant  `json:"shunUntil,omitempty"`
}

// aheadOfRecords reports whether the server is on the timeline of a term that the cached records do
// not show yet. The member then does not report that it streams, so it is not chosen as a parent: it
// may be about to follow the holder in those records, which may now be a cascade standby (C2).
// Records that show this member on that timeline are newer than the promotion that created it.
func (d *decider) aheadOfRecords() bool {
	r, at := &d.c.Reign, d.in.View.Obs.Timeline
	beingPromoted := !r.Promoted && at <= d.c.timelineOf(r.Term)
	if at <= r.Timeline || beingPromoted || !d.c.numbered() {
		return false
	}
	me := d.c.Member(d.in.Self.Name)
	return me != nil && me.Status.Timeline < at
}

// parentChooser chooses a cascade standby's upstream.
type parentChooser struct {
	*round
	*CascadeMemory

	stream walStream
}

// parentTimeout returns how long a parent may be silent or have a transient fault.
func (pc *parentChooser) parentTimeout() time.Duration {
	return min(pc.set.ParentSettle, pc.set.RejoinAfter/4)
}

// shunFor is how long a parent that sent no WAL is avoided, as a multiple of parentTimeout.
const shunFor = 10

// parent chooses this cascade standby's upstream. It requires a fresh observation. The cached store
// records must also already show this member's current tags.
func (pc *parentChooser) parent() Upstream {
	o := &pc.in.View.Obs
	in := ParentInput{
		Cluster: pc.c, Settings: pc.set, Member: pc.in.Self.Name, Tags: pc.in.Self.Tags,
		Current: pc.Parent, Shunned: pc.Shunned, Patient: true,
	}
	if in.Current == "" && o.Role != RolePrimary {
		// Use the server's configured upstream, except on a former primary. There the setting dates
		// from before its promotion, and the old parent may still consider this server the primary.
		// Only a standby that streams from the new primary is sure to have seen the change.
		in.Current = o.Upstream
	}
	in.Streams = o.Streaming && o.Upstream == in.Current
	if pc.Shunned != "" {
		if pc.now >= pc.ShunUntil {
			pc.Shunned, in.Shunned = "", ""
		}
		pc.wakeAt(pc.ShunUntil)
	}
	choice := ChooseParent(&in)
	pc.noteNotReceiving()
	timersRun := pc.FaultSince != 0 || pc.Better != ""
	if choice.Fault != ParentFit || choice.Better != "" || !in.Streams || timersRun {
		pc.weighParent(&in, &choice)
		choice = ChooseParent(&in)
	}
	pc.noteParent(&in, &choice)
	return pc.upstreamOf(pc.c.Member(pc.Parent))
}

// weighParent applies three timers: how long the parent may have a transient fault, how long it may
// be silent, and how long a better parent must be stable before the member switches.
func (pc *parentChooser) weighParent(in *ParentInput, choice *ParentChoice) {
	timeout := pc.parentTimeout()
	since := func(t *Instant, is bool, limit time.Duration) bool {
		switch {
		case !is:
			*t = 0
			return false
		case *t == 0:
			*t = pc.now
		}
		pc.wakeAt(t.Add(limit))
		return pc.now >= t.Add(limit)
	}
	silent := !in.Streams && pc.in.View.Obs.Answers && pc.in.View.Obs.Upstream == in.Current && pc.stream.interruptedSince != 0
	if silent && choice.Fault == ParentFit && in.Current != "" {
		pc.wakeAt(pc.stream.interruptedSince.Add(timeout))
		if pc.now >= pc.stream.interruptedSince.Add(timeout) {
			pc.Shunned, pc.ShunUntil = in.Current, pc.now.Add(shunFor*timeout)
			in.Shunned, in.Patient = in.Current, false
			pc.wakeAt(pc.ShunUntil)
			pc.FaultSince = 0
			pc.Better = ""
			pc.BetterSince = 0
			return
		}
	}
	if in.Streams && pc.toPrimary(in) {
		// If no standby is fit, the reason may be that the primary is gone. A new primary will then
		// be elected, and the parent will most likely stream from it.
		timeout += pc.set.TTL + StoreSlack
	}
	in.Patient = !since(&pc.FaultSince, choice.Fault != ParentFit && choice.Fault != ParentIsPrimary, timeout) && in.Current != pc.Shunned
	if choice.Better != pc.Better {
		pc.Better, pc.BetterSince = choice.Better, 0
	}
	in.Settled = since(&pc.BetterSince, pc.Better != "", pc.set.ParentSettle)
}

// toPrimary reports whether the member would switch to the primary if it stopped waiting.
func (pc *parentChooser) toPrimary(in *ParentInput) bool {
	now := *in
	now.Patient = false
	return ChooseParent(&now).Reason == ParentPrimary
}

// noteNotReceiving tracks how long this member has gone without WAL while WAL was available. This
// includes time in which the upstream rejects each of the WAL receiver's connections.
func (pc *parentChooser) noteNotReceiving() {
	o, lead := &pc.in.View.Obs, pc.c.lead()
	receives := o.Streaming && !pc.stream.receivesNothing()
	canReceive := o.responds() && !o.Recovering && lead != nil && pc.c.Reign.Promoted
	hasNoParent := pc.Why == ParentNobody && pc.Shunned == ""
	switch {
	case receives || !canReceive || hasNoParent:
		pc.Unfed = 0
	case pc.Unfed == 0:
		pc.Unfed = pc.in.View.ObsBegan
	}
}

// notReceivingTooLong reports whether this member has gone too long without WAL from any parent. In
// that case its own data may be at fault, and must be checked.
func (pc *parentChooser) notReceivingTooLong() bool {
	return pc.Unfed != 0 && pc.reached(pc.Unfed.Add(pc.set.RejoinAfter))
}

// noteParent saves the chosen parent. If the parent has changed, it adds the change to the
// decision, together with the reason why each member was or was not eligible.
func (pc *parentChooser) noteParent(in *ParentInput, choice *ParentChoice) {
	if choice.Parent == pc.Parent && (choice.Reason == ParentKept || choice.Reason == pc.Why) {
		return
	}
	if choice.Parent != in.Current || choice.Reason == ParentNobody {
		made := *choice
		made.Others = in.Verdicts()
		pc.parentChoice = &made
	}
	pc.Parent = choice.Parent
	pc.Why = choice.Reason
	pc.Wall = pc.in.View.Wall
	pc.FaultSince = 0
	pc.Better = ""
	pc.BetterSince = 0
}

// onlyCascade is the message for operators when the cluster has no primary and the only remaining
// member is a non-promotable cascade standby.
const onlyCascade = noElection + "the only remaining member is a cascade standby that may not be promoted; use a forced failover to promote it anyway"

// onlyCascadeLeft returns onlyCascade if it applies to the member, and "" otherwise.
func onlyCascadeLeft(c *Cluster, name MemberID, t *Tags) string {
	if !t.onlyByForce() || c.GrantRev != 0 || c.Reign.Term == 0 || !staysOut(c, name, t) {
		return ""
	}
	mayLead := func(m *Member) bool {
		return m.Name != name && (m.stands(c) || (m.Alive() && m.Status.Tags.Promotable))
	}
	if c.has(mayLead) {
		return ""
	}
	return onlyCascade
}

func (pc *parentChooser) reset() { *pc.CascadeMemory = CascadeMemory{} }

// restartTimer restarts the measurement of the time without WAL.
func (pc *parentChooser) restartTimer() { pc.Unfed = 0 }
