// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file defines a cluster's records in the store. All records except the history are under
// <cluster>/state/, which managers watch. The history is read on demand.

// Grant is the cluster's leader lock: it names the member that may be primary. It is bound to the
// lease of the holder's session and expires with it.
type Grant struct {
	Holder   MemberID `json:"holder"`
	Term     Term     `json:"term"`
	Instance string   `json:"instance"`        // identifies the manager process that acquired the lock
	Claim    string   `json:"claim,omitempty"` // identifies the holder's data directory
}

// Reign is the record of the latest term: its primary, and how it ended. It outlives the leader lock.
type Reign struct {
	Term     Term     `json:"term"`
	Holder   MemberID `json:"holder"`
	Instance string   `json:"instance"` // identifies the holder's manager process
	Promoted bool     `json:"promoted"` // the server became writable in this term
	// last known position of the previous primary; after the promotion, capped at the WAL that the new primary received
	Last     LSN    `json:"last,omitempty"`
	Timeline uint32 `json:"timeline,omitempty"` // timeline of the WAL written in this term
	Start    LSN    `json:"start"`              // start of that timeline; a member past this position on an older timeline has diverged

	// Parent is the timeline from which this term's timeline branched, at position Start; 0 if
	// unknown.
	Parent uint32 `json:"parent,omitempty"`
	// Origin identifies the timeline by its number and its start in the primary's history file, if known.
	Origin string `json:"origin,omitempty"`
	// Received is set if the parent timeline had an incomplete record after position Start, and marks
	// where that record ends. A member whose WAL ends at or before this position has not diverged.
	Received LSN `json:"received,omitempty"`
	// Void identifies an abandoned timeline that is newer than Timeline. Such a timeline can exist
	// if a member was promoted with too little WAL. A member on it lacks acknowledged writes,
	// despite the higher timeline number.
	Void uint32 `json:"void,omitempty"`
	// Adopted is true if another HA tool created the timeline. The timeline's ancestors and branch
	// points are then unknown, so a member is known to have this term's WAL only if it is on the same
	// timeline.
	Adopted bool `json:"adopted,omitempty"`
	// Lineage lists the latest points at which a primary began to write WAL. It shows whether one copy
	// of the records descends from another. The format is internal. Older releases leave it empty.
	Lineage string `json:"lineage,omitempty"`
	// Confirmed is how far standbys had replayed the previous primary's WAL when the term began,
	// counting as many standbys as a commit needed. During a store recovery it is how far they had
	// replayed the last primary's WAL when the records were saved.
	Confirmed LSN `json:"confirmed,omitempty"`
	// Chosen is true from an operator's choice between the sides of a [Fork] until the holder's promotion
	// is recorded. Meanwhile only another forced failover can elect a member.
	Chosen bool `json:"chosen,omitempty"`
	// Loss is the election's assessment of the data that the promotion loses.
	Loss Loss `json:"loss,omitzero"`
	// LossReason says why the election could not rule out a loss. Older releases leave it empty. In
	// [Admin.History] it remains when the former primary has since proven the promotion safe.
	LossReason LossReason `json:"lossReason,omitempty"`
	// Quorum is true if the holder keeps running when its lease expires. An expired session then
	// does not prove that the holder has stopped. The term ends only when enough synchronous
	// standbys have promised to accept no more WAL from the holder. The flag is stored before the
	// holder relies on it.
	Quorum bool `json:"quorum,omitempty"`

	// These fields are set when the leader lock was released, which happens only after the server has
	// stopped.
	Released bool     `json:"released,omitempty"`
	End      LSN      `json:"end,omitempty"`   // end of the WAL when the server stopped
	Exact    bool     `json:"exact,omitempty"` // End is exact because the shutdown was clean
	To       MemberID `json:"to,omitempty"`    // member that should take the leader lock next
	Failed   bool     `json:"failed,omitempty"`
	Lost     bool     `json:"lost,omitempty"`    // the holder's server crashed or hung, so other candidates win a tie against it
	Failure  Failure  `json:"failure,omitempty"` // why the leader lock was released, if the release was unplanned
	Problem  string   `json:"problem,omitempty"` // details of the failure: the server's restart error, or the failed probe or watchdog
	// Shutdown is the time from the request to stop the server until the release.
	Shutdown time.Duration `json:"shutdown,omitempty"`
	// Hush is the period during which an earlier primary may still report that it takes writes. It
	// starts when this record is written.
	Hush time.Duration `json:"hush,omitempty"`

	// Fenced is the evidence that the former primary had stopped writing when this term's primary
	// was promoted. ToFence lists the members that still had to be fenced when the term began; it is
	// kept until the promotion is recorded.
	Fenced  FenceLevel `json:"fenced,omitempty"`
	ToFence []MemberID `json:"toFence,omitempty"`

	// Elected is the DCF group's term in which the holder was elected (ArbitrationDCF only). At most
	// one term of the cluster is recorded per DCF term, and Elected never decreases.
	Elected Term `json:"elected,omitempty"`
	// Unconfirmed is true while the holder may have acknowledged commits that the majority of its DCF group lacks
	// (ArbitrationDCF only). The loss of the next term is then unknown. Older releases leave it unset.
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	// FailSafe is set while the holder may keep running without its lease (Settings.FailSafe). It
	// lists the members that may take the leader lock.
	FailSafe *FailSafe `json:"failSafe,omitempty"`
	// Barrier is set together with FailSafe to lock out managers of older releases. They try to decode
	// its value into the Failure field, get an error, and so cannot use the record.
	Barrier string `json:"Failure,omitempty"`

	// Main is true if the holder was the main standby of a standby cluster, so no server accepted
	// writes in this term.
	Main bool `json:"main,omitempty"`

	Former MemberID `json:"former,omitempty"` // holder of the previous term
	// Predecessor is the last primary before this term. It is set only if that member is not Former,
	// which happens when Former's promotion failed. Managers of the first release omit it.
	Predecessor MemberID `json:"predecessor,omitempty"`

	Cause string `json:"cause,omitempty"` // why the term began
	Actor string `json:"actor,omitempty"` // author of the request
	Why   string `json:"why,omitempty"`   // the reason given in the request, or else how the former primary failed
	// Behind is how far the promoted member's WAL was behind the former primary's last known
	// position. With asynchronous replication that WAL may be lost. It is a lower bound, because
	// the primary publishes its position only once per heartbeat.
	Behind Bytes `json:"behind,omitempty"`
	Wall   int64 `json:"wall,omitempty"` // when the term began, Unix nanoseconds by its holder's clock
}

// lastPrimary returns the last primary according to the record: the holder, or its predecessor if
// the holder's promotion failed. In a standby cluster the main standby counts as the primary. It
// returns "" if there has been none.
func (r *Reign) lastPrimary() MemberID {
	switch {
	case r.Promoted, r.Main:
		return r.Holder
	case r.Timeline == 0:
		return "" // no promotion was ever recorded
	}
	return r.predecessor()
}

// lastPrimary is like Reign.lastPrimary, but also detects an unrecorded promotion: if the holder
// reports the timeline of its own term, it was promoted, because no other member can create that
// timeline.
func (c *Cluster) lastPrimary() MemberID {
	r := &c.Reign
	if h, own := c.Member(r.Holder), c.timelineOf(r.Term); h != nil && own != 0 && h.Status.Timeline == own {
		return r.Holder
	}
	return r.lastPrimary()
}

// ledLast reports whether a member is known to be the last primary. A promotion may have happened
// without being recorded, because the holder may have lost contact with the store just after
// promoting.
func (c *Cluster) ledLast(name MemberID) bool {
	r := &c.Reign
	if c.ledUnrecorded(name) {
		return true
	}
	if c.lastPrimary() != name {
		return false
	}
	h := c.Member(r.Holder)
	if r.Holder == name || h == nil {
		return true
	}
	return (r.Released || h.Alive()) && h.Status.Timeline <= r.Timeline
}

// predecessor returns the last primary before this term: the previous holder, unless the record
// names another. Records written by the first release never name a separate predecessor.
func (r *Reign) predecessor() MemberID { return cmp.Or(r.Predecessor, r.Former) }

// Identity identifies the cluster's database. While the member named in By is creating the database,
// SystemID is empty and the record is bound to that member's session.
type Identity struct {
	SystemID string   `json:"systemId,omitempty"`
	By       MemberID `json:"by"`
	// Timeline is the highest timeline on any member when the cluster adopted the database. A
	// promotion's timeline is this value plus the promotion's term, so timelines are unique and
	// increasing.
	Timeline uint32 `json:"timeline,omitempty"`
	// Used is true if the member named in By started with a primary's data, which clients may have
	// written to. The first election waits for that member.
	Used bool `json:"used,omitempty"`
	// GivenUp identifies the cluster's previous database, which was abandoned when the cluster was
	// told to follow a source with a different database. Members that still have the old database
	// replace it.
	GivenUp string `json:"givenUp,omitempty"`
	// Upgraded is the time of the major upgrade that converted the database in GivenUp to this one, in
	// Unix nanoseconds. It is 0 if this database was not created by an upgrade. If it is set and GivenUp
	// is empty, that upgrade was reverted.
	Upgraded int64 `json:"upgraded,omitempty"`
}

// SyncRule is a synchronous set that was in effect under a primary, and that an election must
// honour: every acknowledged write is stored on the primary and on at least K of the listed
// members. K is 0 if replication was asynchronous for a while, so writes may exist only on the
// primary. If there are no rules, replication was asynchronous throughout.
type SyncRule struct {
	Primary MemberID   `json:"primary"`
	K       int        `json:"k"`
	Members []MemberID `json:"members"`
	// Timeline and LSN are set in an asynchronous rule (K is 0) when the settings have turned
	// synchronous replication off, and in the first primary's rule until its standbys have caught up.
	// Earlier acknowledged writes precede this position, so only a member that has reached it is elected.
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
	// Degraded is set in an asynchronous rule if the primary committed alone because of
	// Durability.Degrade. No member is then promoted unless it is known to have those writes, even if
	// the settings have changed since.
	Degraded bool `json:"degraded,omitempty"`
}

// Pause suspends all automatic role changes.
type Pause struct {
	Reason string `json:"reason"`
	By     string `json:"by"`
	Wall   int64  `json:"wall"`
	// Until is when the pause expires, in Unix nanoseconds, or 0 for never. Any manager may end the
	// pause based on its own clock, so clock errors can end the pause early or late.
	Until int64 `json:"until,omitempty"`
	// Automatic is true if the managers paused the cluster after too many failovers.
	Automatic bool `json:"automatic,omitempty"`
	// Upgrade is true if a major upgrade paused the cluster. The upgrade also ends the pause.
	Upgrade bool `json:"upgrade,omitempty"`
	// Stopped is true while the managers must keep all servers stopped; see [OrderStop]. Starting
	// replaces it after an [OrderStart], until the primary ends the pause. If Kept is true, the
	// cluster was paused before the stop, and stays paused after the start.
	Stopped  bool `json:"stopped,omitempty"`
	Starting bool `json:"starting,omitempty"`
	Kept     bool `json:"kept,omitempty"`
	// Restore is true while "gausskit restore" keeps the cluster stopped. That command also starts it.
	Restore bool `json:"restore,omitempty"`
}

// Cluster holds all records of a cluster at one revision. Each Rev field is the revision of the
// record's last change, or 0 if the record does not exist.
type Cluster struct {
	Revision dcs.Revision `json:"revision"`

	Settings Settings   `json:"settings,omitzero"`
	Identity Identity   `json:"identity,omitzero"`
	Grant    Grant      `json:"grant,omitzero"`
	Reign    Reign      `json:"reign,omitzero"`
	Rules    []SyncRule `json:"rules,omitempty"`
	Pause    Pause      `json:"pause,omitzero"`
	Request  Request    `json:"request,omitzero"`
	Answers  []Answer   `json:"answers,omitempty"`
	Members  []Member   `json:"members,omitempty"` // sorted by name

	Changes    []SettingsChange `json:"changes,omitempty"` // changes to the settings, oldest first
	ChangesRev dcs.Revision     `json:"changesRev,omitempty"`
	Scheduled  Request          `json:"scheduled,omitzero"`  // scheduled switchover
	Failovers  []Failover       `json:"failovers,omitempty"` // recent failovers, oldest first
	Approval   Approval         `json:"approval,omitzero"`
	TakeOver   TakeOver         `json:"takeOver,omitzero"`
	Minority   Minority         `json:"minority,omitzero"`
	DSS        Resource         `json:"dss,omitzero"` // state of the DSS servers; used only with ArbitrationStorage
	DMS        Resource         `json:"dms,omitzero"` // state of the database servers; used only with ArbitrationStorage
	Regroup    Regroup          `json:"regroup,omitzero"`
	Following  Following        `json:"following,omitzero"` // set in a standby cluster
	Partner    Partner          `json:"partner,omitzero"`   // set in a primary cluster that has a partner

	Recovery    Recovery     `json:"recovery,omitzero"`
	RecoveryRev dcs.Revision `json:"recoveryRev,omitempty"`
	// Revoked lists the servers of a former partner; see [Admin.RevokeAccess].
	Revoked    []string     `json:"revoked,omitempty"`
	RevokedRev dcs.Revision `json:"revokedRev,omitempty"`
	// Accepted lists the accepted alarms; see [Admin.AcceptAlarm].
	Accepted    []Acceptance `json:"accepted,omitempty"`
	AcceptedRev dcs.Revision `json:"acceptedRev,omitempty"`
	// Forgotten lists the system identifiers of earlier clusters with the same name that
	// [Admin.Forget] has deleted. Records that members saved before the deletion are ignored.
	Forgotten    []string     `json:"forgotten,omitempty"`
	ForgottenRev dcs.Revision `json:"forgottenRev,omitempty"`

	SettingsRev dcs.Revision `json:"settingsRev,omitempty"`
	IdentityRev dcs.Revision `json:"identityRev,omitempty"`
	GrantRev    dcs.Revision `json:"grantRev,omitempty"`
	ReignRev    dcs.Revision `json:"reignRev,omitempty"`
	RulesRev    dcs.Revision `json:"rulesRev,omitempty"`
	PauseRev    dcs.Revision `json:"pauseRev,omitempty"`
	RequestRev  dcs.Revision `json:"requestRev,omitempty"`
	AnswersRev  dcs.Revision `json:"answersRev,omitempty"`

	ScheduledRev dcs.Revision `json:"scheduledRev,omitempty"`
	FailoversRev dcs.Revision `json:"failoversRev,omitempty"`
	ApprovalRev  dcs.Revision `json:"approvalRev,omitempty"`
	TakeOverRev  dcs.Revision `json:"takeOverRev,omitempty"`
	MinorityRev  dcs.Revision `json:"minorityRev,omitempty"`
	DSSRev       dcs.Revision `json:"dssRev,omitempty"`
	DMSRev       dcs.Revision `json:"dmsRev,omitempty"`
	RegroupRev   dcs.Revision `json:"regroupRev,omitempty"`
	FollowingRev dcs.Revision `json:"followingRev,omitempty"`
	PartnerRev   dcs.Revision `json:"partnerRev,omitempty"`
}

// Member returns the member with the given name, or nil.
func (c *Cluster) Member(name MemberID) *Member {
	// A cluster has so few members that this is faster than a binary search.
	for i := range c.Members {
		if m := &c.Members[i]; m.Name == name {
			return m
		}
	}
	return nil
}

// namesOf lists the members that satisfy f.
func (c *Cluster) namesOf(f func(*Member) bool) (names []MemberID) {
	for i := range c.Members {
		if m := &c.Members[i]; f(m) {
			names = append(names, m.Name)
		}
	}
	return names
}

// count returns the number of members that satisfy f.
func (c *Cluster) count(f func(*Member) bool) (n int) {
	for i := range c.Members {
		if f(&c.Members[i]) {
			n++
		}
	}
	return n
}

// find returns the first member that satisfies f, or nil.
func (c *Cluster) find(f func(*Member) bool) *Member {
	for i := range c.Members {
		if m := &c.Members[i]; f(m) {
			return m
		}
	}
	return nil
}

// nameOf returns the name of the first member that satisfies f, or "".
func (c *Cluster) nameOf(f func(*Member) bool) MemberID { return cmp.Or(c.find(f), &noMember).Name }

// has reports whether any member satisfies f.
func (c *Cluster) has(f func(*Member) bool) bool { return c.find(f) != nil }

// Paused reports whether automatic role changes are suspended.
func (c *Cluster) Paused() bool { return c.PauseRev != 0 }

// statusIsCurrent reports whether the member's manager is running and has published a status since
// it last started.
func (m *Member) statusIsCurrent() bool { return m.Alive() && m.Status.Instance == m.Session.Instance }

// requested reports whether a request of this kind is pending.
func (c *Cluster) requested(kind RequestKind) bool {
	return c.RequestRev != 0 && c.Request.Kind == kind
}
