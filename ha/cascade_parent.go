// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// CascadeMemory is what a cascade standby's manager remembers about its parent.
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

// cascades reports whether this member is a cascade standby now.
func (d *decider) cascades() bool { return d.in.Self.Tags.Cascade && !d.c.countsOn(d.in.Self.Name) }

// staysOut reports whether this member stays out of elections (C3).
func (d *decider) staysOut() bool { return staysOut(d.c, d.in.Self.Name, &d.in.Self.Tags) }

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

// parentTimeout returns how long a parent may be silent or have a transient fault.
func (d grantArbiter) parentTimeout() time.Duration {
	return min(d.set.ParentSettle, d.set.RejoinAfter/4)
}

// shunFor is how long a parent that sent no WAL is avoided, as a multiple of parentTimeout.
const shunFor = 10

// parent chooses this cascade standby's upstream. It requires a fresh observation. The cached store
// records must also already show this member's current tags.
func (d grantArbiter) parent() Upstream {
	m, o := &d.m.Cascade, &d.in.View.Obs
	in := ParentInput{
		Cluster: d.c, Settings: d.set, Member: d.in.Self.Name, Tags: d.in.Self.Tags,
		Current: m.Parent, Shunned: m.Shunned, Patient: true,
	}
	if in.Current == "" && o.Role != RolePrimary {
		// Use the server's configured upstream, except on a former primary. There the setting dates
		// from before its promotion, and the old parent may still consider this server the primary.
		// Only a standby that streams from the new primary is sure to have seen the change.
		in.Current = o.Upstream
	}
	in.Streams = o.Streaming && o.Upstream == in.Current
	if m.Shunned != "" {
		if d.now >= m.ShunUntil {
			m.Shunned, in.Shunned = "", ""
		}
		d.at(m.ShunUntil)
	}
	choice := ChooseParent(&in)
	d.noteNotReceiving()
	timersRun := m.FaultSince != 0 || m.Better != ""
	if choice.Fault != ParentFit || choice.Better != "" || !in.Streams || timersRun {
		d.weighParent(&in, &choice)
		choice = ChooseParent(&in)
	}
	d.noteParent(&in, &choice)
	return d.upstream(d.c.Member(m.Parent))
}

// weighParent applies three timers: how long the parent may have a transient fault, how long it may
// be silent, and how long a better parent must be stable before the member switches.
func (d grantArbiter) weighParent(in *ParentInput, choice *ParentChoice) {
	m, timeout := &d.m.Cascade, d.parentTimeout()
	since := func(t *Instant, is bool, limit time.Duration) bool {
		switch {
		case !is:
			*t = 0
			return false
		case *t == 0:
			*t = d.now
		}
		d.at(t.Add(limit))
		return d.now >= t.Add(limit)
	}
	silent := !in.Streams && d.in.View.Obs.Answers && d.in.View.Obs.Upstream == in.Current && d.m.DrySince != 0
	if silent && choice.Fault == ParentFit && in.Current != "" {
		d.at(d.m.DrySince.Add(timeout))
		if d.now >= d.m.DrySince.Add(timeout) {
			m.Shunned, m.ShunUntil = in.Current, d.now.Add(shunFor*timeout)
			in.Shunned, in.Patient = in.Current, false
			d.at(m.ShunUntil)
			m.FaultSince, m.Better, m.BetterSince = 0, "", 0
			return
		}
	}
	if in.Streams && d.toPrimary(in) {
		// If no standby is fit, the reason may be that the primary is gone. A new primary will then
		// be elected, and the parent will most likely stream from it.
		timeout += d.set.TTL + StoreSlack
	}
	in.Patient = !since(&m.FaultSince, choice.Fault != ParentFit && choice.Fault != ParentIsPrimary, timeout) && in.Current != m.Shunned
	if choice.Better != m.Better {
		m.Better, m.BetterSince = choice.Better, 0
	}
	in.Settled = since(&m.BetterSince, m.Better != "", d.set.ParentSettle)
}

// toPrimary reports whether the member would switch to the primary if it stopped waiting.
func (d grantArbiter) toPrimary(in *ParentInput) bool {
	now := *in
	now.Patient = false
	return ChooseParent(&now).Reason == ParentPrimary
}

// noteNotReceiving tracks how long this member has gone without WAL while WAL was available. This
// includes time in which the upstream rejects each of the WAL receiver's connections.
func (d grantArbiter) noteNotReceiving() {
	m, o, lead := &d.m.Cascade, &d.in.View.Obs, d.c.lead()
	receives := o.Streaming && !d.streamsNothing()
	canReceive := o.responds() && !o.Recovering && lead != nil && d.c.Reign.Promoted
	hasNoParent := m.Why == ParentNobody && m.Shunned == ""
	switch {
	case receives || !canReceive || hasNoParent:
		m.Unfed = 0
	case m.Unfed == 0:
		m.Unfed = d.in.View.ObsBegan
	}
}

// notReceivingTooLong reports whether this member has gone too long without WAL from any parent. In
// that case its own data may be at fault, and must be checked.
func (d grantArbiter) notReceivingTooLong() bool {
	m := &d.m.Cascade
	return m.Unfed != 0 && d.reached(m.Unfed.Add(d.set.RejoinAfter))
}

// noteParent saves the chosen parent. If the parent has changed, it adds the change to the
// decision, together with the reason why each member was or was not eligible.
func (d grantArbiter) noteParent(in *ParentInput, choice *ParentChoice) {
	m := &d.m.Cascade
	if choice.Parent == m.Parent && (choice.Reason == ParentKept || choice.Reason == m.Why) {
		return
	}
	if choice.Parent != in.Current || choice.Reason == ParentNobody {
		made := *choice
		made.Others = in.Verdicts()
		d.parentChoice = &made
	}
	m.Parent, m.Why, m.Wall = choice.Parent, choice.Reason, d.in.View.Wall
	m.FaultSince, m.Better, m.BetterSince = 0, "", 0
}

// onlyCascade is the message for operators when the cluster has no primary and the only remaining
// member is a non-promotable cascade standby.
const onlyCascade = noElection + "the only remaining member is a cascade standby that may not be promoted; use a forced failover to promote it anyway"

// onlyCascadeLeft returns onlyCascade if it applies to the member, and "" otherwise.
func onlyCascadeLeft(c *Cluster, name MemberID, t *Tags) string {
	if !t.onlyByForce() || c.GrantRev != 0 || c.Reign.Term == 0 || !staysOut(c, name, t) {
		return ""
	}
	for i := range c.Members {
		if m := &c.Members[i]; m.Name != name && (m.stands(c) || (m.Alive() && m.Status.Tags.Promotable)) {
			return ""
		}
	}
	return onlyCascade
}
