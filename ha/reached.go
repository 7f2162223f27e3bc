// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// A server can restart with less WAL than it had, because a disk snapshot was restored, the disk
// lied about a flush, or the server has a bug. It has lost writes that it confirmed, so its
// position may be before writes that were acknowledged. An election must not count this server's
// position, and must not promote the server based on the position that it had earlier.

// Reached is the furthest position that a standby has applied. Unlike the end of the received WAL,
// this position is always the end of a complete record, so a restarted server can reach it from its
// local WAL.
type Reached struct {
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
	// Short is true if the server was later seen at a WAL position before LSN. It stays true until
	// the server reaches LSN again or its data is replaced.
	Short bool `json:"short,omitempty"`
	// Asked is true once the engine has been asked to check again for local WAL.
	Asked bool `json:"asked,omitempty"`
	// Elected is true if the member won an election but its promotion did not replay all WAL. In that
	// case, LSN holds the position reported in the election instead of an applied position, and Void
	// is the timeline that the failed promotion may have created.
	Elected bool   `json:"elected,omitempty"`
	Void    uint32 `json:"void,omitempty"`
}

// noteReached tracks the furthest WAL position that the server has applied. It starts over when the
// data is replaced.
func (d *decider) noteReached() {
	o, was := &d.in.View.Obs, &d.m.Reached
	if me := d.c.Member(d.in.Self.Name); *was == (Reached{}) && me != nil && me.Status.Instance != d.in.Self.Instance && me.Status.Short != 0 {
		*was = Reached{Timeline: me.Status.Timeline, LSN: me.Status.Short, Short: true, Elected: me.Status.ShortVotes, Void: d.c.Reign.Void} // detected by an earlier run of this manager
	}
	if *was == (Reached{}) {
		*was = d.publishedReached()
	}
	switch {
	case !d.fresh(), was.Elected && d.m.State != StatePrimary && was.stillShort(o):
	case d.m.State == StateRebuilding, o.Data != DataPresent, o.Role == RolePrimary && (o.Running || !d.recalls()):
		*was = Reached{}
	case o.Role == RolePrimary && o.Clean:
		was.Short = (position{o.Timeline, o.LSN}).compare(position{was.Timeline, was.LSN}) < 0
	case o.Answers && !o.Recovering:
		if o.Timeline > was.Timeline || o.Applied >= was.LSN {
			*was = Reached{Timeline: o.Timeline, LSN: o.Applied}
		} else {
			was.Short = true
		}
	}
}

// short detects a standby that has lost WAL. It returns the position that the standby had reached
// before the loss, or 0 if no WAL was lost.
func (d *decider) short() LSN {
	if d.m.Reached.Short {
		return d.m.Reached.LSN
	}
	return d.shortAsPrimary()
}

// publishedReached returns the position that an earlier run of this manager published. A host that
// was restored from a snapshot has no other memory of the WAL that it had.
func (d *decider) publishedReached() Reached {
	me := d.c.Member(d.in.Self.Name)
	if d.m.State != StateStarting || me == nil || !d.c.numbered() {
		return Reached{}
	}
	if s := &me.Status; s.State == StateRebuilding || s.Reinit || s.Instance == d.in.Self.Instance {
		return Reached{}
	}
	at := d.c.replayed(me)
	return Reached{Timeline: at.timeline, LSN: at.lsn}
}

// replayed returns the furthest position that a member's status shows it to have replayed as a
// standby, or the zero position.
func (c *Cluster) replayed(m *Member) position {
	switch s := &m.Status; {
	case s.SystemID != "" && s.SystemID != c.Identity.SystemID:
	case s.Reached.LSN != 0:
		return position{s.Reached.Timeline, s.Reached.LSN}
	case c.hasDatabase(m) && s.Role != RolePrimary && s.Applied != 0:
		return position{s.Timeline, s.Applied}
	}
	return position{}
}

// unshownReached returns the value for MemberStatus.Reached. Without it, a restart would erase from
// the store the evidence of the writes that this member has confirmed.
func (d *decider) unshownReached() Reached {
	was, o := &d.m.Reached, &d.in.View.Obs
	shown := d.in.View.ObsKnown && o.Timeline >= was.Timeline && o.Applied >= was.LSN
	if shown || was.Elected || !d.in.Self.CanSave || !d.c.numbered() {
		return Reached{}
	}
	return Reached{Timeline: was.Timeline, LSN: was.LSN}
}

// recalls reports whether the remembered position applies to a stopped primary's data. It does unless
// this member became primary after it had reached that position.
func (d *decider) recalls() bool {
	was := &d.m.Reached
	return *was != (Reached{}) && d.c.numbered() && d.in.View.Obs.Timeline < was.Timeline
}

// shortAsPrimary detects that the last primary has lost WAL of its own term. It returns a position
// that the member must have had, or 0.
func (d *decider) shortAsPrimary() LSN {
	r, o := &d.c.Reign, &d.in.View.Obs
	if d.m.State != StateElecting || r.Holder != d.in.Self.Name || !r.Promoted || !o.knowsEndOfWAL() {
		return 0
	}
	if !d.c.numbered() || d.c.recovering() || o.Timeline == 0 {
		return 0
	}
	had := position{r.Timeline, max(d.c.confirmed(), r.Start)}
	if (position{o.Timeline, o.LSN}).compare(had) >= 0 {
		return 0
	}
	return had.lsn
}

func (o *Observation) knowsEndOfWAL() bool {
	return (o.responds() && !o.Recovering) || (!o.Running && o.Clean)
}

// lacksWhatItHad reports whether this member has lost WAL, and therefore must not vote with its WAL
// position or be promoted. There are two exceptions: asynchronous replication, where only MaxLag
// matters, and a forced promotion, where the operator has been shown the loss.
func (d *decider) lacksWhatItHad() bool {
	matters := confirming(d.c.Rules) || d.shortAsPrimary() != 0 // the end of a primary's WAL proves a failover lossless
	return d.short() != 0 && matters && !d.c.forcedOn(d.in.Self.Name)
}

// knowsWhatItConfirmed reports whether the position in this member's status is at or after every
// write that the member has confirmed. Only then may the member vote with that position.
func (d *decider) knowsWhatItConfirmed() bool { return !d.lacksWhatItHad() || d.m.Reached.Elected }

// shortProblem returns the message that tells operators about this member's missing WAL.
func shortProblem(had LSN) string {
	return fmt.Sprintf("its server restarted with less WAL than before, when it had replayed up to %v; it is excluded from elections until it has followed a primary", had)
}
