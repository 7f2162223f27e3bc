// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/internal/lineage"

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
	// Received is the end of the WAL that the standby had flushed, if that is after LSN. It can lie
	// inside a record, so only the engine can check it; see StartSpec.Confirmed.
	Received LSN `json:"received,omitempty"`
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

func reachedAt(timeline uint32, applied, received LSN) Reached {
	if received <= applied {
		received = 0
	}
	return Reached{Timeline: timeline, LSN: applied, Received: received}
}

func (r Reached) end() position { return position{r.Timeline, max(r.LSN, r.Received)} }

// walPosition detects that the server has less WAL than it once had.
type walPosition struct {
	*round
	*Reached

	server observer

	lock      *leaderLockState
	promotion *promotionState
}

// learn tracks the furthest WAL position that the server has applied. It usually starts over when
// the data is replaced.
func (wp *walPosition) learn() {
	o := &wp.in.View.Obs
	if me := wp.c.Member(wp.in.Self.Name); *wp.Reached == (Reached{}) && me != nil && me.Status.Instance != wp.in.Self.Instance && me.Status.Short != 0 {
		*wp.Reached = Reached{
			Timeline: max(me.Status.Timeline, me.Status.Reached.Timeline),
			LSN:      me.Status.Short,
			Short:    true,
			Elected:  me.Status.ShortVotes,
			Void:     wp.c.Reign.Void,
		} // detected by an earlier run of this manager
	}
	// While this manager waits for its name, the manager that has the name keeps confirming writes.
	if p := wp.publishedReached(); *wp.Reached == (Reached{}) || (!wp.Short && p.end().compare(wp.end()) > 0) {
		*wp.Reached = p
	}
	switch {
	case !wp.server.fresh(), wp.Elected && wp.state != StatePrimary && wp.stillShort(o):
	case (wp.state == StateRebuilding || o.Data != DataPresent) && wp.outlastsCopy():
	case wp.state == StateRebuilding, o.Data != DataPresent, o.Role == RolePrimary && (o.Running || !wp.recalls()):
		*wp.Reached = Reached{}
	case o.Role == RolePrimary && o.Clean:
		wp.Short = (position{o.Timeline, o.LSN}).compare(position{wp.Timeline, wp.LSN}) < 0
	case o.Answers && !o.Recovering:
		if applied := wp.own(o.Applied); wp.passedBy(position{o.Timeline, applied}) {
			*wp.Reached = reachedAt(o.Timeline, applied, wp.own(o.LSN))
		} else {
			wp.Short = true
		}
	}
}

// passedBy reports whether a server at a position has the remembered WAL. The WAL of an earlier timeline
// can extend past the switch, as on a replaced host of a former primary, so it counts only up to the switch.
func (wp *walPosition) passedBy(at position) bool {
	forked := at.timeline < wp.Timeline && wp.c.numbered() && lineage.Parse(wp.c.Reign.Lineage).Shared(at.timeline, wp.end().lsn) < wp.end().lsn
	return at.timeline > wp.Timeline || (at.lsn >= wp.LSN && !forked)
}

// own excludes from a position of the server the WAL that only an archive has provided. It does so only
// if the member's status can show the result; see unshownReached.
func (wp *walPosition) own(at LSN) LSN {
	if end := wp.in.View.Obs.OwnEnd; end != 0 && wp.in.Self.CanSave && wp.c.numbered() {
		return min(at, end)
	}
	return at
}

// onlyArchiveHad reports whether the end of the chosen member's WAL came from an archive, and was in no
// voter's own WAL. The voters may then have been restored from snapshots, and have confirmed later writes.
func (e elector) onlyArchiveHad(chosen *Member) bool {
	archived := func(m *Member) bool { return m.Status.Reached.LSN != 0 && m.Status.Applied > m.Status.Reached.LSN }
	vouches := func(m *Member) bool {
		return e.final(m) && !archived(m) && m.position().compare(chosen.position()) >= 0
	}
	r := &e.c.Reign
	endsAsReleased := r.Released && r.Exact && chosen.Status.LSN <= r.End
	return archived(chosen) && !endsAsReleased && !e.c.has(vouches)
}

// outlastsCopy reports whether replaced data must reach the remembered position again. The rules may
// still count on the writes that this member confirmed, and a copy can come from an old backup.
func (wp *walPosition) outlastsCopy() bool {
	r, me := &wp.c.Reign, wp.c.Member(wp.in.Self.Name)
	sameHistory := wp.c.numbered() && r.Promoted && wp.Timeline == r.Timeline
	return sameHistory && !wp.Elected && me != nil && !me.Status.Reinit
}

// short detects a standby that has lost WAL. It returns the position that the standby had reached
// before the loss, or 0 if no WAL was lost.
func (wp *walPosition) short() LSN {
	if wp.Short {
		return wp.LSN
	}
	return max(wp.shortAsPrimary(), wp.in.View.Obs.ConfirmedByOther)
}

// noteRechecked records that the engine was asked to look for the missing WAL again.
func (wp *walPosition) noteRechecked() { wp.Asked = wp.Short }

// publishedReached returns the position that an earlier run of this manager published. A host that
// was restored from a snapshot has no other memory of the WAL that it had.
func (wp *walPosition) publishedReached() Reached {
	me := wp.c.Member(wp.in.Self.Name)
	if wp.state != StateStarting || me == nil || !wp.c.numbered() {
		return Reached{}
	}
	if !me.Known && counted(wp.c.Rules, me.Name) && !wp.c.recovering() { // after a forced removal, it may have confirmed anything
		return Reached{Timeline: wp.c.Reign.Timeline, LSN: lastKnown(wp.c)}
	}
	if s := &me.Status; (s.State == StateRebuilding && s.Reached.LSN == 0) || s.Reinit || s.Instance == wp.in.Self.Instance {
		return Reached{}
	}
	at, received := wp.c.replayed(me), me.Status.LSN
	if at.lsn == 0 || me.Status.Reached.LSN != 0 {
		received = me.Status.Reached.Received
	}
	return reachedAt(at.timeline, at.lsn, received)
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
func (wp *walPosition) unshownReached() Reached {
	o := &wp.in.View.Obs
	passed := o.Timeline >= wp.Timeline && o.Applied >= wp.LSN && o.LSN >= wp.Received
	aboutToBeReplaced := wp.state == StateRebuilding && wp.outlastsCopy() // the next run does not trust the server's position
	shown := wp.in.View.ObsKnown && passed && o.OwnEnd == 0 && !aboutToBeReplaced
	if shown || wp.Elected || !wp.in.Self.CanSave || !wp.c.numbered() {
		return Reached{}
	}
	return Reached{Timeline: wp.Timeline, LSN: wp.LSN, Received: wp.Received}
}

// recalls reports whether the remembered position applies to a stopped primary's data. It does unless
// this member became primary after it had reached that position.
func (wp *walPosition) recalls() bool {
	at := wp.in.View.Obs.Timeline
	refused := wp.Short && !wp.Elected && at == wp.Timeline // see noteLostWAL
	return *wp.Reached != (Reached{}) && wp.c.numbered() && (at < wp.Timeline || refused)
}

// shortAsPrimary detects that the last primary has lost WAL of its own term. It returns a position
// that the member must have had, or 0.
func (wp *walPosition) shortAsPrimary() LSN {
	r, o := &wp.c.Reign, &wp.in.View.Obs
	mustBePromoted := wp.state == StatePromoting && o.Role == RoleStandby // a backup was unpacked into its data directory
	wasLastPrimary := r.Holder == wp.in.Self.Name && r.Promoted
	if (wp.state != StateElecting && !mustBePromoted) || !wasLastPrimary || !o.knowsEndOfWAL() {
		return 0
	}
	if !wp.c.numbered() || wp.c.recovering() || o.Timeline == 0 {
		return 0
	}
	had := position{r.Timeline, max(wp.c.confirmed(), r.Start)}
	if (position{o.Timeline, wp.own(o.LSN)}).compare(had) >= 0 {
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
func (wp *walPosition) lacksWhatItHad() bool {
	matters := confirming(wp.c.Rules) || wp.shortAsPrimary() != 0 // the end of a primary's WAL proves a failover lossless
	return wp.short() != 0 && matters && !wp.c.forcedOn(wp.in.Self.Name)
}

// knowsWhatItConfirmed reports whether the position in this member's status is at or after every
// write that the member has confirmed. Only then may the member vote with that position.
func (wp *walPosition) knowsWhatItConfirmed() bool { return !wp.lacksWhatItHad() || wp.Elected }
