// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"sort"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file defines a cluster's records in the store. All records except the history are under
// <cluster>/state/, which managers watch. The history is read on demand.

// Grant is the cluster's leader key: it names the member that may be primary. It is bound to the
// lease of the holder's session and expires with it.
type Grant struct {
	Holder   MemberID `json:"holder"`
	Term     Term     `json:"term"`
	Instance string   `json:"instance"`        // identifies the manager process that acquired the lock
	Claim    string   `json:"claim,omitempty"` // identifies the holder's data directory
}

// Reign is the record of the latest term: its primary, and how it ended. It outlives the grant.
type Reign struct {
	Term     Term     `json:"term"`
	Holder   MemberID `json:"holder"`
	Instance string   `json:"instance"`           // identifies the holder's manager process
	Promoted bool     `json:"promoted"`           // the server became writable in this term
	Last     LSN      `json:"last,omitempty"`     // last known position of the previous primary; after the promotion, capped at the WAL that the new primary received
	Timeline uint32   `json:"timeline,omitempty"` // timeline of the WAL written in this term
	Start    LSN      `json:"start"`              // start of that timeline; a member past this position on an older timeline has diverged

	// Parent is the timeline from which this term's timeline branched, at position Start; 0 if
	// unknown.
	Parent uint32 `json:"parent,omitempty"`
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
	// Loss is the election's assessment of the data that the promotion loses.
	Loss Loss `json:"loss,omitzero"`
	// Quorum is true if the holder keeps running when its lease expires. An expired session then
	// does not prove that the holder has stopped. The term ends only when enough synchronous
	// standbys have promised to accept no more WAL from the holder. The flag is stored before the
	// holder relies on it.
	Quorum bool `json:"quorum,omitempty"`

	// These fields are set when the grant was released, which happens only after the server has
	// stopped.
	Released bool     `json:"released,omitempty"`
	End      LSN      `json:"end,omitempty"`   // end of the WAL when the server stopped
	Exact    bool     `json:"exact,omitempty"` // End is exact because the shutdown was clean
	To       MemberID `json:"to,omitempty"`    // member that should take the grant next
	Failed   bool     `json:"failed,omitempty"`
	Lost     bool     `json:"lost,omitempty"`    // the holder's server crashed or hung, so other candidates win a tie against it
	Failure  Failure  `json:"failure,omitempty"` // why the grant was released, if the release was unplanned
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
	// one reign is recorded per DCF term, and Elected never decreases.
	Elected Term `json:"elected,omitempty"`

	// FailSafe is set while the holder may keep running without its lease (Settings.FailSafe). It
	// lists the members that may take the grant.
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
	// synchronous replication off. All writes that standbys confirmed precede this position, so only
	// a member that has reached it can be elected.
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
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
}

// Session binds a member's name to one run of its manager.
type Session struct {
	Instance string `json:"instance"`
	Claim    string `json:"claim,omitempty"`
}

// Tags say how a member may be used: whether it is promoted, preferred, or counted for
// synchronous commits.
type Tags struct {
	// Preferred marks a member that should be the primary; see failBack in docs/reference/cluster-settings.md.
	Preferred bool `json:"preferred,omitempty"`
	// Priority ranks otherwise equal candidates in an election: the highest wins. Default 0.
	Priority int `json:"priority,omitempty"`
	// NeverPromote prevents the member from being promoted, even if no other member is left. Only a
	// forced failover overrides this. The member serves as a synchronous standby only while too few
	// other standbys are available.
	NeverPromote bool `json:"neverPromote,omitempty"`
	// NeverSync excludes the member from the synchronous standbys.
	NeverSync bool `json:"neverSync,omitempty"`
	// Zone is the member's availability zone. Among otherwise equal candidates, one in the
	// former primary's zone wins.
	Zone string `json:"zone,omitempty"`

	// Cascade makes the member a cascade standby: it streams from another standby, never
	// confirms commits and does not vote in elections. It is promoted only if it is tagged
	// promotable, or by a forced failover that names it. If its upstream fails, it chooses another.
	//
	// See [ChooseParent].
	Cascade bool `json:"cascade,omitempty"`
	// Promotable allows a cascade standby to be promoted when no other member can be, or by a
	// switchover or failover that names it.
	Promotable bool `json:"promotable,omitempty"`
	// Parent is the preferred upstream of a cascade standby. It is used as long as it is healthy, and
	// must not itself be a cascade standby. Default: the best available standby.
	Parent MemberID `json:"parent,omitempty"`
}

// MemberStatus is what a manager reports about its member. It stays in the store after the manager
// exits; [Member.Alive] reports whether the manager is running.
type MemberStatus struct {
	Instance  string    `json:"instance"` // identifies the manager process that published the status
	Address   string    `json:"address"`
	Tags      Tags      `json:"tags,omitzero"`
	State     State     `json:"state"`
	Role      Role      `json:"role"`
	Data      DataState `json:"data"`
	Running   bool      `json:"running"`
	Writable  bool      `json:"writable"`
	Streaming bool      `json:"streaming"`
	Upstream  MemberID  `json:"upstream,omitempty"`
	SystemID  string    `json:"systemId,omitempty"`
	Timeline  uint32    `json:"timeline"`
	LSN       LSN       `json:"lsn"`
	Applied   LSN       `json:"applied"`
	// Short is nonzero if the server lost WAL in a restart, and holds the position that it had applied
	// before. Until the server is back at that position, the member withholds its final position from
	// elections that must preserve confirmed writes.
	Short LSN `json:"short,omitempty"`
	// Reached is the furthest position that the member has replayed as a standby. It is set only
	// while Applied does not show that position, as during a restart.
	Reached Reached `json:"reached,omitzero"`
	// ShortVotes is true if the member won an election with the position in Short but could not
	// replay its WAL that far. The member then reports that position as LSN and votes with it, but
	// cannot be promoted.
	ShortVotes bool `json:"shortVotes,omitempty"`
	// Suspect is the primary's term if this member has received nothing from that primary for
	// SuspectAfter, and 0 otherwise. It is used only in quorum mode.
	Suspect Term `json:"suspect,omitempty"`
	// Final is the term of the election for which this member has reported its final WAL position, or
	// 0. The position (Timeline and LSN) was read after the member saw that the grant was gone. In
	// quorum mode, setting Final is also a promise: the member accepts no more WAL from the old
	// primary unless it first withdraws the promise.
	Final Term `json:"final,omitempty"`
	// PendingRestart is true if a changed server setting requires a restart. Some settings must be
	// lowered on the primary first. A standby reports such a change only after the primary has applied
	// it.
	PendingRestart bool `json:"pendingRestart,omitempty"`
	// Capacity holds the limits of the running server. Configured holds the limits that will apply
	// after a restart, and is set only if they differ. Zero means unknown.
	Capacity   Capacity `json:"capacity,omitzero"`
	Configured Capacity `json:"configured,omitzero"`
	// LogicalSlots, Admits and ForeignTimeline are copied from the member's [Observation].
	Admits          string `json:"admits,omitempty"`
	LogicalSlots    string `json:"logicalSlots,omitempty"`
	ForeignTimeline uint32 `json:"foreignTimeline,omitempty"`
	// Backlog is the WAL that the server cannot remove yet.
	Backlog WALBacklog `json:"backlog,omitzero"`
	// Usage describes the server's WAL archiving, replication slots and connections.
	Usage ServerUsage `json:"usage,omitzero"`
	// Backups describes the backups that were taken on this member's host.
	Backups Backups `json:"backups,omitzero"`
	// EmbeddedStore is true if the members run the store themselves. Older releases do not report it.
	EmbeddedStore bool `json:"embeddedStore,omitempty"`
	// Copy is set while the data directory is being copied from another member.
	Copy CopyProgress `json:"copy,omitzero"`
	// ServerProduct is the database product that ServerVersion refers to: "PostgreSQL" or "openGauss".
	ServerProduct string `json:"serverProduct,omitempty"`
	// ServerVersion is the version of the running server, such as "18.1". It is empty while the server
	// does not respond.
	ServerVersion string `json:"serverVersion,omitempty"`
	// ManagerVersion is the version of gausskit that the manager runs. Older releases do not report it.
	ManagerVersion string `json:"managerVersion,omitempty"`
	// Reinit is true if the member's data is about to be discarded, so other members must not rely
	// on it.
	Reinit bool `json:"reinit,omitempty"`
	// Dry is true if the server has received no WAL from the primary for RejoinAfter. It confirms
	// no writes, so it is left out of the synchronous set if enough other standbys remain.
	Dry bool `json:"dry,omitempty"`
	// Restarting is true during a requested restart of the server.
	Restarting bool `json:"restarting,omitempty"`
	// WaitFor asks the standbys to wait this much longer than Settings.SuspectAfter before they
	// suspect the primary. A primary sets it while restarting a server that has exited, because a
	// failover would be no faster. It is cleared when the standbys stream again.
	WaitFor time.Duration `json:"waitFor,omitempty"`
	// Narrow is true on a primary that can acknowledge writes without a confirmation from another
	// zone, although Durability.Spread requires one.
	Narrow bool `json:"narrow,omitempty"`
	// LagTime measures the time from when this member was last caught up until the primary's last
	// report. It is reported together with Final. See Settings.MaxLagTime.
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Degraded is true on a primary that waits for fewer standbys than the settings require; SyncK is
	// the actual number. DegradedSince is when that began, in Unix nanoseconds by the primary's clock.
	// See Durability.Degrade.
	Degraded      bool  `json:"degraded,omitempty"`
	DegradedSince int64 `json:"degradedSince,omitempty"`
	SyncK         int   `json:"syncK,omitempty"` // confirmations that the current synchronous set requires
	// WritesFor is set by a primary in quorum mode. It is the longest time for which the primary may
	// still report that it takes writes after its standbys have elected a successor; see
	// [WritesUntil].
	WritesFor time.Duration `json:"writesFor,omitempty"`
	// SignLasts is set in quorum mode. As primary, this member reports that it takes writes for at
	// most this long after the last confirmation from its standbys. A successor cannot derive this
	// duration from its own settings, because an isolated primary may still be using older settings
	// with a longer duration.
	SignLasts time.Duration `json:"signLasts,omitempty"`
	// ShortSign replaces SignLasts as the time that a new primary waits, unless the failover was
	// forced. It is published together with WritesFor. Older managers ignore this field and wait
	// for the longer SignLasts.
	ShortSign time.Duration `json:"shortSign,omitempty"`
	// Parent is the standby that a cascade standby has chosen to stream from. The fields after it
	// record why and when it was chosen (Unix nanoseconds by the member's clock). Upstream is the
	// member that its server is actually configured to follow.
	Parent      MemberID     `json:"parent,omitempty"`
	ParentWhy   ParentReason `json:"parentWhy,omitempty"`
	ParentSince int64        `json:"parentSince,omitempty"`
	// Lags is true if this standby has been more than Settings.MaxLag behind the primary's reported
	// position for some time. No member should stream from it, and it is left out of the
	// synchronous set if enough other standbys remain.
	Lags bool `json:"lags,omitempty"`
	// Guarded is true while a watchdog will reset the member's machine if its manager does not stop
	// the server in time.
	Guarded bool `json:"guarded,omitempty"`
	// HasGuard is true if the member has a watchdog, armed or not.
	HasGuard bool `json:"hasGuard,omitempty"`
	// Peer is the address at which other managers reach this one, or empty if they cannot. See
	// Settings.FailSafe.
	Peer string `json:"peer,omitempty"`
	// Health is the result of the member's probes.
	Health Health `json:"health,omitzero"`
	// Unfit explains why the member's server cannot currently become primary.
	Unfit string `json:"unfit,omitempty"`
	// Storage is the member's attachment to the shared storage (ArbitrationStorage).
	Storage Attachment `json:"storage,omitzero"`
	// CanFollow is true if the manager can start the servers on shared storage as part of a standby
	// cluster. Halted identifies the request that made the manager stop those servers (see
	// Request.Agreed). They are neither running nor starting, and stay stopped until that request has
	// finished.
	CanFollow bool   `json:"canFollow,omitempty"`
	Halted    string `json:"halted,omitempty"`
	// CanHalt is true if the manager supports [OrderStop]. It confirms that request in Halted.
	CanHalt bool `json:"canHalt,omitempty"`
	// DataCheck is the result of the latest check of the member's data.
	DataCheck DataCheck `json:"dataCheck,omitzero"`
	// Group is the member's status in its DCF group (ArbitrationDCF).
	Group GroupStatus `json:"group,omitzero"`
	// Saves is true if the manager keeps a copy of the records on disk; see [RecordSaver]. Forked
	// is true if a store recovery has found diverged histories and this copy is on the [Fork].
	Saves  bool `json:"saves,omitempty"`
	Forked bool `json:"forked,omitempty"`
	// Untaken is true if the server still has another tool's configuration for a standby cluster; see
	// [Observation].Untaken.
	Untaken bool `json:"untaken,omitempty"`
	// QualifiedNames says that the member supports qualified standby names, such as
	// m2@gausskit, both as a standby and as a primary.
	QualifiedNames bool `json:"qualifiedNames,omitempty"`
	// Source describes the cluster that a main standby follows, or a primary's partner.
	Source  SourceStatus `json:"source,omitzero"`
	Problem string       `json:"problem,omitempty"`
	// Warnings are the member's active warnings. They do not affect elections.
	Warnings Warnings `json:"warnings,omitzero"`
}

// Member holds a member's records from the store.
type Member struct {
	Name    MemberID     `json:"name"`
	Status  MemberStatus `json:"status"`
	Known   bool         `json:"known"` // Status was published at least once
	Session Session      `json:"session,omitzero"`
	Lease   dcs.LeaseID  `json:"lease,omitempty"`

	Order    MemberOrder  `json:"order,omitzero"` // pending request for the member's manager
	OrderRev dcs.Revision `json:"orderRev,omitempty"`

	Downtime Downtime `json:"downtime,omitzero"`

	// Duplicate is the address of a second manager that has the member's name.
	Duplicate    string       `json:"duplicate,omitempty"`
	DuplicateRev dcs.Revision `json:"duplicateRev,omitempty"`

	// Shadow is what the manager would do, if it is in shadow mode.
	Shadow    ShadowRecord `json:"shadow,omitzero"`
	ShadowRev dcs.Revision `json:"shadowRev,omitempty"`

	StatusRev   dcs.Revision `json:"statusRev,omitempty"`
	SessionRev  dcs.Revision `json:"sessionRev,omitempty"`  // 0 if the member's manager is not running
	DowntimeRev dcs.Revision `json:"downtimeRev,omitempty"` // 0 if the member is not in downtime
}

// Alive reports whether the member's manager is running.
func (m *Member) Alive() bool { return m.SessionRev != 0 }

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
	// Avoid slices.BinarySearchFunc, which copies a member for each comparison.
	i := sort.Search(len(c.Members), func(i int) bool { return c.Members[i].Name >= name })
	if i == len(c.Members) || c.Members[i].Name != name {
		return nil
	}
	return &c.Members[i]
}

// Paused reports whether automatic role changes are suspended.
func (c *Cluster) Paused() bool { return c.PauseRev != 0 }

// statusIsCurrent reports whether the member's manager is running and has published a status since
// it last started.
func (m *Member) statusIsCurrent() bool { return m.Alive() && m.Status.Instance == m.Session.Instance }

// requested reports whether a request of this kind is pending.
func (c *Cluster) requested(kind RequestKind) bool {
	return c.RequestRev != 0 && c.Request.Kind == kind
}
