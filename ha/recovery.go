// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/internal/display"

// A store that is empty, new or restored from a snapshot does not show which member last
// acknowledged writes. Members refill it from their saved copies of the records
// (recovery_refill.go), but any copy may be stale. The store is therefore in recovery until the
// next term begins. This file decides when that term may begin; docs/internals/safety.md explains why it is
// safe.

// Recovery describes the most recent time that a member restored the cluster's records to the store
// from its saved copy.
type Recovery struct {
	By   MemberID `json:"by"`
	Wall int64    `json:"wall"` // time of the recovery, in Unix nanoseconds by the recovering member's clock
	// Term and Instance identify the [Reign] that the recovery wrote to the store. The recovery lasts
	// until that record is replaced. Term is 0 if the copy was saved before the first term, or if a
	// standby without saved records found the store empty.
	Term     Term   `json:"term"`
	Instance string `json:"instance,omitempty"`
	// Count is the number of recoveries before this one, and Revision is the store's revision when
	// the member saved its copy. If several copies have the same term, these two fields determine
	// which is newest.
	Count    int   `json:"count,omitempty"`
	Revision int64 `json:"revision,omitempty"`
	// Restored is true if the recovery found records in the store that may be outdated, and false if
	// it found none.
	Restored bool `json:"restored,omitempty"`
	// Held is true if the leader lock of the recovered term was already present in the store's
	// outdated records.
	Held bool `json:"held,omitempty"`
	Fork Fork `json:"fork,omitzero"`
	// Settled is the newest term that was started after a recovery, either by an election or by an
	// operator. Saved records of earlier terms are obsolete.
	Settled Term `json:"settled,omitempty"`
}

// Fork describes a primary that was elected based on outdated records, before any member had
// detected that they were outdated. This primary is missing the real primary's writes.
type Fork struct {
	Primary  MemberID `json:"primary"`
	Timeline uint32   `json:"timeline"`
	Start    LSN      `json:"start"`
	// Asynchronous is true when the wrongly chosen primary could acknowledge writes without a
	// standby.
	Asynchronous bool `json:"asynchronous,omitempty"`
	// SameStart is true if the real primary and the wrongly chosen one began the same timeline at the
	// same position. Their timeline histories are then identical.
	SameStart bool `json:"sameStart,omitempty"`
	// Acknowledged is true if the records show that this side confirmed writes that the other lacks.
	Acknowledged bool `json:"acknowledged,omitempty"`
	// Lineage is this side's [Reign].Lineage, and Rival is the other side's. Both are empty if the
	// fork was detected without them.
	Lineage string `json:"lineage,omitempty"`
	Rival   string `json:"rival,omitempty"`
}

// forcedTermGap is the number of terms that a forced failover skips if absent members may have seen
// later terms. Timeline numbers are derived from terms, so the gap keeps both terms and timelines
// unique.
const forcedTermGap = 100

// recovering reports whether a member has restored the store's records from its saved copy, and no
// primary has been chosen since.
func (c *Cluster) recovering() bool {
	return c.RecoveryRev != 0 && c.Reign.Term == c.Recovery.Term && c.Reign.Instance == c.Recovery.Instance
}

// awaitsPrimaryData reports whether a standby without saved records began the recovery. The store
// then has no list of the members, so only a primary's data or an operator can end the recovery.
func (c *Cluster) awaitsPrimaryData() bool {
	return c.recovering() && c.Reign.Term == 0 && c.Recovery.Revision == 0
}

// reported reports whether a member has published its status since the store's records were
// restored. A member publishes only after it has added the information from its own saved records.
func (c *Cluster) reported(m *Member) bool {
	return m.Alive() && m.StatusRev > c.RecoveryRev && m.Status.Instance == m.Session.Instance
}

// allReported reports whether the records are at least as new as every member's saved copy, and no
// server accepts writes except the last primary's.
func (c *Cluster) allReported() bool {
	return !c.has(func(m *Member) bool { return !c.reported(m) || c.rivalsHolder(m) })
}

// mayHideLease reports whether a member may accept writes under a lease that the store has lost. A
// missing session then proves nothing, and the saved records may not name the last primary.
func (c *Cluster) mayHideLease() bool { return c.recovering() && !c.Reign.Quorum && !c.allReported() }

func (c *Cluster) rivalsHolder(m *Member) bool {
	return m.Status.Writable && m.Name != c.Reign.Holder && c.hasDatabase(m)
}

func (c *Cluster) hasDatabase(m *Member) bool {
	return m.Status.Data == DataPresent && m.Status.SystemID == c.Identity.SystemID
}

// elects reports whether the members choose a primary by comparing their WAL.
func (c *Cluster) elects() bool {
	return c.Settings.Arbitration.managersElect() && c.FollowingRev == 0
}

// awaited lists the members that a recovery is waiting for.
func (c *Cluster) awaited() []MemberID {
	return c.namesOf(func(m *Member) bool { return !c.reported(m) || c.rivalsHolder(m) || c.owesPosition(m) })
}

// owesPosition reports whether an election during a recovery needs a member's final position. The
// saved synchronous set may be stale, so the election needs every voter's position unless the last
// primary has reported its own. If the store was restored, that primary may have been restored too.
func (c *Cluster) owesPosition(m *Member) bool {
	e, r := elector{c: c}, &c.Reign
	if !c.elects() || !c.hasDatabase(m) || e.final(m) {
		return false
	}
	if m.staysOut(c) || m.abstains(c) || c.othersCover(m) {
		return false
	}
	last := c.Member(r.Holder)
	if last == nil || !r.Promoted || !e.final(last) {
		return true
	}
	canVote := m.Status.Short == 0 && !m.Down()
	return c.shortOfSaved(last) || m.Status.Timeline > last.Status.Timeline || (c.Recovery.Restored && canVote)
}

// othersCover reports whether the other members' positions replace that of a member which has lost WAL, and therefore
// never reports one. Whatever the synchronous set was, a confirmed write is on two members, so it is on one of the others.
// The last primary may have acknowledged writes alone, and with a restored store the others may have lost WAL too.
func (c *Cluster) othersCover(m *Member) bool {
	e, s := elector{c: c}, &m.Status
	withholdsVote := s.Short != 0 && !s.ShortVotes && confirming(c.Rules)
	if !withholdsVote || c.Recovery.Restored || c.lastPrimary() == m.Name {
		return false
	}
	top, had := e.top(), position{max(s.Timeline, s.Reached.Timeline), max(s.LSN, s.Short)}
	isCovered := func(other *Member) bool {
		answered := e.final(other) || other.staysOut(c) || other.abstains(c)
		return answered && c.hasDatabase(other) && other.position().compare(top) <= 0
	}
	return had.compare(top) <= 0 && !c.has(func(other *Member) bool { return other.Name != m.Name && !isCovered(other) })
}

// shortOfSaved reports whether a member lacks WAL that the saved records say it should have,
// as after a restore of its data from a backup.
func (c *Cluster) shortOfSaved(m *Member) bool {
	r := &c.Reign
	return m.Status.Timeline < r.Timeline || (m.Name == r.Holder && m.position().compare(position{r.Timeline, r.Last}) < 0)
}

// forked reports whether a member's data comes from the wrongly elected primary; see [Fork].
func (c *Cluster) forked(m *Member) bool {
	f := &c.Recovery.Fork
	if f.Primary == "" || !c.recovering() {
		return false
	}
	onTimeline := m.Status.Timeline == f.Timeline && f.Timeline > c.Reign.Timeline
	return m.Name == f.Primary || m.Status.Forked || onTimeline
}

// contested reports whether both sides of a fork may have acknowledged writes. Only an
// operator can decide which side's writes to discard.
func (c *Cluster) contested() bool {
	f := &c.Recovery.Fork
	if f.Primary == "" || !c.recovering() || c.Reign.Chosen {
		return c.Reign.Chosen
	}
	return f.Asynchronous || f.Acknowledged || c.has(func(m *Member) bool { return m.Name != f.Primary && c.forked(m) })
}

// unproven reports whether a store recovery has yet to establish which member has all acknowledged
// writes.
func (c *Cluster) unproven() bool {
	if !c.recovering() {
		return c.contested()
	}
	return c.awaitsPrimaryData() || c.contested() || len(c.awaited()) > 0 || c.mayMissPrimary()
}

// awaitsFounder reports whether the first election must wait for the founder, the member that
// supplied the cluster's pre-existing database. The founder has a primary's data directory, so it
// may have more WAL than any other member, or may accept writes.
func (e elector) awaitsFounder() bool {
	founder := e.c.Member(e.c.Identity.By)
	if e.c.Reign.Term != 0 || !e.c.Identity.Used || founder == nil {
		return false
	}
	return !e.final(founder) && !founder.staysOut(e.c) && (!founder.Known || founder.Status.Data == DataPresent)
}

// lossUnproven reports whether the records are insufficient to prove that a promotion loses no
// data.
func (c *Cluster) lossUnproven(chosen *Member) bool {
	if !c.recovering() {
		return false
	}
	last := c.Member(c.Reign.Holder)
	lastLostWAL := c.Recovery.Restored && last != nil && (elector{c: c}).final(last) && last.position().compare(chosen.position()) < 0
	doubtful := c.shortOfSaved(chosen) || c.forked(chosen) || lastLostWAL
	return c.unproven() || doubtful || c.halfLackData() || c.has(c.isBlank) // a blank host may have led unseen
}

// halfLackData reports whether at least half of the members have no copy of the database. If they
// replace lost hosts, those hosts may have had a primary that no saved record shows.
func (c *Cluster) halfLackData() bool { return 2*c.count(c.hasDatabase) <= len(c.Members) }

// mayMissPrimary reports whether the members without data could have had a later primary. A host that
// starts without its volume reports just as a blank replacement does, and neither knows what it had.
// The records of absent standbys also lack what the last primary did: new members, or lower durability.
func (c *Cluster) mayMissPrimary() bool {
	last := c.Member(c.Reign.Holder)
	lastIsBlank := last != nil && c.isBlank(last)
	doubtful := 2*len(c.withoutData()) >= len(c.Members) || lastIsBlank || len(c.withOtherDatabase()) > 0
	return c.elects() && c.Reign.Term != 0 && doubtful
}

// withOtherDatabase lists the members whose database may have replaced the one that the records name.
func (c *Cluster) withOtherDatabase() []MemberID {
	return c.namesOf(func(m *Member) bool {
		return oneOf(m.Status.State, StateStarting, StateFenced) && !oneOf(m.Status.SystemID, "", c.Identity.SystemID, c.Identity.GivenUp)
	})
}

// isBlank reports whether a member may lack its volume. One whose copy was interrupted has its volume,
// and has contributed its saved records.
func (c *Cluster) isBlank(m *Member) bool { return !c.hasDatabase(m) && m.Status.Data != DataBroken }

// withoutData lists the blank members.
func (c *Cluster) withoutData() []MemberID { return c.namesOf(c.isBlank) }

// nextTerm returns the term number for the next primary.
func (c *Cluster) nextTerm(force bool) Term {
	if force && c.unproven() {
		return c.Reign.Term + forcedTermGap
	}
	return c.Reign.Term + 1
}

// mayResume reports whether this member's server, still running as primary during a store recovery,
// may continue into the next term without a restart.
func (sr *storeRecovery) mayResume() bool {
	c, o := sr.c, &sr.in.View.Obs
	if !sr.lastPrimaryRuns() {
		return false
	}
	if c.has(func(m *Member) bool { return c.hasDatabase(m) && m.Status.Timeline > o.Timeline && !c.forked(m) }) {
		return false
	}
	// If K standbys are still streaming, no successor can have been elected: an election requires
	// standbys to detach until fewer than K remain.
	confirmed := c.Reign.Quorum && o.Sync.K > 0 && enoughStream(o)
	// This manager was primary in the same store until the store was restored a moment ago.
	uninterrupted := c.Recovery.Held && sr.in.Self.Continues
	return confirmed || uninterrupted || c.allReported()
}

// lastPrimaryRuns reports whether this member is the last primary in the records, and its
// server still accepts writes.
func (sr *storeRecovery) lastPrimaryRuns() bool {
	r := &sr.c.Reign
	if sr.c.contested() || (sr.c.Recovery.Fork.Lineage != "" && sr.c.onFork(sr.savedRecords())) {
		return false // both sides of a fork can name the same member as their primary
	}
	return r.Holder == sr.in.Self.Name && !r.Released && sr.in.View.Obs.Writable && !sr.c.forcedOn(sr.c.Request.To)
}

// outlastsRecovery reports whether a primary may keep running during a store recovery, even though
// it cannot start the next term yet. That is safe in quorum mode, because the primary cannot
// acknowledge writes once a successor has been elected.
func (sr *storeRecovery) outlastsRecovery() bool {
	commitsWait := sr.c.Reign.Quorum && sr.in.View.Obs.Sync.K > 0
	return sr.c.recovering() && sr.lastPrimaryRuns() && commitsWait && !sr.c.allReported()
}

// keepsUpstream reports whether this standby may keep streaming from the last primary during a
// store recovery. A standby that has detached stays detached: it may have voted for a successor
// that appears in no saved record.
func (sr *storeRecovery) keepsUpstream() bool {
	if !sr.c.recovering() {
		return sr.state != StateStandby || !sr.mayHaveLostFork()
	}
	return sr.in.View.Obs.Upstream == sr.c.Reign.Holder && !sr.c.contested()
}

// awaitsMembers reports whether a recovery is waiting for members. Meanwhile, a standby cluster does
// not choose its main standby, and stopped servers in a DCF group or on shared storage do not start.
func (c *Cluster) awaitsMembers() bool {
	if !c.recovering() || c.forcedOn(c.Request.To) {
		return false
	}
	return c.has(func(m *Member) bool { return !c.reported(m) })
}

// recoveryAlarm returns the alarm text that explains what a store recovery is waiting for and what
// an operator can do. It returns "" if no recovery is in progress.
func (c *Cluster) recoveryAlarm() string {
	switch {
	case c.Reign.Chosen && c.GrantRev == 0:
		return choiceFailedText(c.Reign.Holder)
	case !c.recovering():
		return ""
	case c.awaitsPrimaryData():
		return noPrimaryDataText(c.Recovery.By)
	case c.contested():
		return c.conflictAlarm()
	}
	awaited := c.awaited()
	switch {
	case len(awaited) == 0 && c.mayMissPrimary():
		return missingDataText(c.Identity.SystemID, display.Names(c.withOtherDatabase()), display.Names(c.withoutData()))
	case len(awaited) == 0:
		return ""
	}
	return c.recoveryWaitText(awaited)
}

// planRecovery adds to the plan the consequences of a failover during a store recovery.
func (p *Plan) planRecovery(c *Cluster) {
	if !c.unproven() {
		return
	}
	if !p.Order.Force || (c.contested() && p.Order.To == "") {
		p.Refused = c.recoveryAlarm()
		return
	}
	if c.contested() {
		p.risk("acknowledged writes that %s lacks are discarded from the other members, which save their WAL first", p.Target)
	}
	p.risk("the store has lost its records, so it is unknown how many acknowledged writes %s lacks; "+
		"make sure that no other member is primary, here or through another store", p.Target)
}
