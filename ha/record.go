// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"sort"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// The records of a cluster in the store. All but history stand below
// <cluster>/state/, which managers watch; history is read when asked for.

// Grant says who may be primary. It is bound to the lease of its holder's
// session and gone with it.
type Grant struct {
	Holder   MemberID `json:"holder"`
	Term     Term     `json:"term"`
	Instance string   `json:"instance"`        // run of the manager that took it
	Claim    string   `json:"claim,omitempty"` // data directory it took it for
}

// Reign is the record of the newest term: who is or was primary in it, and how it
// ended. It outlives the grant.
type Reign struct {
	Term     Term     `json:"term"`
	Holder   MemberID `json:"holder"`
	Instance string   `json:"instance"`           // run of the holder's manager
	Promoted bool     `json:"promoted"`           // the server became writable in this term
	Last     LSN      `json:"last,omitempty"`     // last known position of the primary before this term; of its WAL that a promotion took over, once there was one
	Timeline uint32   `json:"timeline,omitempty"` // of the WAL written in this term
	Start    LSN      `json:"start"`              // where that timeline begins: a member beyond it on an older one has diverged

	// Parent is the timeline that Timeline branched off at Start; 0 if unknown.
	Parent uint32 `json:"parent,omitempty"`
	// Received is the end of the incomplete record that followed Start on Parent, if there was
	// one. A member that has no more than that has not diverged.
	Received LSN `json:"received,omitempty"`
	// Void is the timeline that a short promotion may have begun since Timeline began. A member
	// on it lacks acknowledged writes, although its number is higher.
	Void uint32 `json:"void,omitempty"`
	// Adopted says that the timeline was another manager's, so nobody knows
	// which older ones it goes on from, and where: only members that are on it
	// are known to have its WAL.
	Adopted bool `json:"adopted,omitempty"`
	// Loss is the verdict of the election on what the promotion loses.
	Loss Loss `json:"loss,omitzero"`
	// Quorum says that the holder does not stop when its lease runs out, so
	// that the end of a session proves nothing: only the promises of enough of
	// its synchronous standbys end the reign. It is on record before the holder
	// relies on it.
	Quorum bool `json:"quorum,omitempty"`

	// Set when the grant was given back, and only after the server was stopped.
	Released bool     `json:"released,omitempty"`
	End      LSN      `json:"end,omitempty"`   // end of the WAL at the stop
	Exact    bool     `json:"exact,omitempty"` // End is exact: the stop was orderly
	To       MemberID `json:"to,omitempty"`    // who should take the grant next
	Failed   bool     `json:"failed,omitempty"`
	Lost     bool     `json:"lost,omitempty"`    // the server had crashed or hung: among equals another member goes first
	Failure  Failure  `json:"failure,omitempty"` // why it was given back, when nobody wanted that
	Problem  string   `json:"problem,omitempty"` // why the holder's server did not restart, or which probe or watchdog failed
	// Hush is for how long an earlier primary may still have called itself the one for
	// writes when this was put on record.
	Hush time.Duration `json:"hush,omitempty"`

	// Fenced is how the former primary was known to write nothing any more when
	// this term's was promoted. ToFence are those of whom that was all that was
	// known when the term began, until the promotion is on record.
	Fenced  FenceLevel `json:"fenced,omitempty"`
	ToFence []MemberID `json:"toFence,omitempty"`

	// Elected is, with ArbitrationDCF, the term in which the group elected the
	// holder: each has one reign at most, and no older one follows a newer.
	Elected Term `json:"elected,omitempty"`

	// FailSafe is set while the holder may go on without its lease (Settings.FailSafe): it
	// says who may take the grant.
	FailSafe *FailSafe `json:"failSafe,omitempty"`
	// Barrier stands beside it, for managers of older releases: they read it as Failure,
	// and cannot.
	Barrier string `json:"Failure,omitempty"`

	// Main says that the holder was the main standby of a standby cluster: no
	// server accepted writes in this term.
	Main bool `json:"main,omitempty"`

	Former MemberID `json:"former,omitempty"` // holder of the term before
	// Predecessor is who was primary last when the term began, where that was not Former:
	// its promotion had failed. Managers of the first release leave it out.
	Predecessor MemberID `json:"predecessor,omitempty"`

	Cause string `json:"cause,omitempty"` // why the term began
	Actor string `json:"actor,omitempty"` // who asked for it
	Why   string `json:"why,omitempty"`   // the reason given with the request; without one, how the former primary failed
	// Behind is how far the promoted WAL was behind the last known position
	// of the former primary: what may be lost when replication is asynchronous.
	// The primary tells its position once in a heartbeat, so it is a lower
	// bound: what was written since then is not in it.
	Behind Bytes `json:"behind,omitempty"`
	Wall   int64 `json:"wall,omitempty"` // when the term began, Unix nanoseconds by its holder's clock
}

// lastPrimary is who was primary last, as far as the record tells: the holder, or, where
// its own promotion failed, its predecessor. In a standby cluster the main standby takes the
// primary's place. Empty when there was none.
func (r *Reign) lastPrimary() MemberID {
	switch {
	case r.Promoted, r.Main:
		return r.Holder
	case r.Timeline == 0:
		return "" // no promotion was ever put on record
	}
	return r.predecessor()
}

// lastPrimary also knows of a promotion that is not on record, where the holder has told that
// its server is on the timeline of its term: no other can have begun that one.
func (c *Cluster) lastPrimary() MemberID {
	r := &c.Reign
	if h, own := c.Member(r.Holder), c.timelineOf(r.Term); h != nil && own != 0 && h.Status.Timeline == own {
		return r.Holder
	}
	return r.lastPrimary()
}

// ledLast reports whether a member is known to have been primary last. That no promotion is on
// record does not say that there was none: a holder may have lost the store a moment after.
func (c *Cluster) ledLast(name MemberID) bool {
	r := &c.Reign
	if c.ledUnrecorded(name) {
		return true
	}
	if c.lastPrimary() != name {
		return false
	}
	h := c.Member(r.Holder)
	return r.Holder == name || h == nil || (r.Released || h.Alive()) && h.Status.Timeline <= r.Timeline
}

// predecessor is who was primary last when the term began: the holder of the term before,
// unless the record names another. One of the first release never does.
func (r *Reign) predecessor() MemberID { return cmp.Or(r.Predecessor, r.Former) }

// Identity says which database the cluster holds. SystemID is empty while
// the member By makes it; then the record is bound to By's session.
type Identity struct {
	SystemID string   `json:"systemId,omitempty"`
	By       MemberID `json:"by"`
	// Timeline is the newest that the database had on any member when the
	// cluster got it. Each promotion adds its term to it, so that no two
	// promotions choose the same timeline, and none an older one.
	Timeline uint32 `json:"timeline,omitempty"`
	// Used says that By brought a primary's data, which clients may have written to. The first
	// election waits for that member.
	Used bool `json:"used,omitempty"`
	// GivenUp is the database that the cluster had before an order let it follow a cluster
	// with another one. Members that still have it replace it.
	GivenUp string `json:"givenUp,omitempty"`
}

// SyncRule is a synchronous set that was in force under a primary, so that an
// election must honour it: every acknowledged write is on the primary and on
// K of Members. With K of 0 replication was asynchronous for a while: writes
// may be on the primary alone. No rules at all say that it was so all the time.
type SyncRule struct {
	Primary MemberID   `json:"primary"`
	K       int        `json:"k"`
	Members []MemberID `json:"members"`
	// Timeline and LSN are set, with K of 0, where the settings have ended synchronous
	// replication: all that standbys had confirmed lies before, so only a member that has come
	// so far is elected.
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"`
}

// Pause stops all automatic changes of roles, with a reason.
type Pause struct {
	Reason string `json:"reason"`
	By     string `json:"by"`
	Wall   int64  `json:"wall"`
	// Until is when it ends by itself, Unix nanoseconds; 0 for never. Any manager
	// ends it; one whose clock is wrong ends it early or late.
	Until int64 `json:"until,omitempty"`
	// Automatic: automation has paused itself after too many failovers.
	Automatic bool `json:"automatic,omitempty"`
}

// Session binds a member's name to one run of its manager.
type Session struct {
	Instance string `json:"instance"`
	Claim    string `json:"claim,omitempty"`
}

// Tags say how a member may be used: whether it is promoted, preferred, or counted for
// synchronous commits.
type Tags struct {
	// Preferred marks a member that should be the primary; see failBack in docs/settings.md.
	Preferred bool `json:"preferred,omitempty"`
	// Priority ranks otherwise equal candidates in an election: the highest wins. Default 0.
	Priority int `json:"priority,omitempty"`
	// NeverPromote excludes the member from promotion, even if no other member is left, except
	// by a forced failover. It confirms commits only while too few other standbys can.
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
	// Parent is the standby that a cascade standby streams from while that standby is healthy.
	// It must not itself be a cascade standby. Default: the best available standby.
	Parent MemberID `json:"parent,omitempty"`
}

// MemberStatus is what a manager reports about its member. It stays in the store when
// the manager has ended; [Member.Alive] says whether it is running.
type MemberStatus struct {
	Instance  string    `json:"instance"` // run of the manager that tells this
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
	// Short is how far this member's server had applied the WAL before it came back with
	// less, and 0 as long as it lacks nothing that it had. Until it has that much again it
	// fixes no position for an election in which confirmed writes count.
	Short LSN `json:"short,omitempty"`
	// ShortVotes says that Short is the position with which the member won an election, and
	// which it could not replay. It reports that position as LSN, votes with it, and is unfit.
	ShortVotes bool `json:"shortVotes,omitempty"`
	// Suspect is, in quorum mode, the term of the primary that this member suspects: it
	// has heard nothing from that server for SuspectAfter. 0 for none.
	Suspect Term `json:"suspect,omitempty"`
	// Final is the term of the election for which Timeline and LSN are final: read after
	// this member saw that the grant was gone. 0 for none. In quorum mode it is a promise:
	// the member receives no more WAL from the old holder, unless it takes the promise
	// back first.
	Final Term `json:"final,omitempty"`
	// PendingRestart: a changed setting of the server waits for a restart. A lower
	// value that a standby cannot have before its primary does not count until then.
	PendingRestart bool `json:"pendingRestart,omitempty"`
	// Capacity is what the member's server has room for, and Configured what it would
	// have after a restart, where that is something else. Zero is not known.
	Capacity   Capacity `json:"capacity,omitzero"`
	Configured Capacity `json:"configured,omitzero"`
	// LogicalSlots and ForeignTimeline are those of the member's [Observation].
	LogicalSlots    string `json:"logicalSlots,omitempty"`
	ForeignTimeline uint32 `json:"foreignTimeline,omitempty"`
	// Reinit: the member's data is about to be thrown away, so that nobody may
	// count on it.
	Reinit bool `json:"reinit,omitempty"`
	// Dry: its server has taken no WAL from the primary for RejoinAfter. It
	// confirms nothing, so the synchronous set does without it as long as enough
	// others are left.
	Dry bool `json:"dry,omitempty"`
	// Restarting: its server is being restarted in place, on order.
	Restarting bool `json:"restarting,omitempty"`
	// WaitFor is said by a primary whose server has ended and is started again in
	// place, until its standbys stream again: for how long beyond
	// Settings.SuspectAfter they do well to wait for it, because another primary
	// would not be there earlier.
	WaitFor time.Duration `json:"waitFor,omitempty"`
	// Narrow says, on a primary, that writes may be confirmed in its own zone only,
	// although Durability.Spread asks for another.
	Narrow bool `json:"narrow,omitempty"`
	// LagTime is, with Final, how long before the primary's last word this
	// member last had all that it had told; see Settings.MaxLagTime.
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Degraded says, on a primary, that writes are confirmed by SyncK standbys and
	// not by as many as the settings ask for, since DegradedSince (Unix
	// nanoseconds by the primary's clock); see Durability.Degrade.
	Degraded      bool  `json:"degraded,omitempty"`
	DegradedSince int64 `json:"degradedSince,omitempty"`
	SyncK         int   `json:"syncK,omitempty"` // of the synchronous set in force
	// WritesFor is told by a primary whose standbys decide: for how long at most it goes on
	// to call itself the one for writes when they have elected another; see [WritesUntil].
	WritesFor time.Duration `json:"writesFor,omitempty"`
	// SignLasts is told where standbys decide: for how long at most this member, as primary,
	// calls itself the one for writes after its standbys last vouched for it. Its settings
	// stay as they are while it is cut off, and a successor may have shorter ones.
	SignLasts time.Duration `json:"signLasts,omitempty"`
	// Parent is whom a cascade standby has chosen to stream from, why, and since
	// when (Unix nanoseconds by its own clock). Upstream says whom its server is
	// set to follow.
	Parent      MemberID     `json:"parent,omitempty"`
	ParentWhy   ParentReason `json:"parentWhy,omitempty"`
	ParentSince int64        `json:"parentSince,omitempty"`
	// Lags says that this standby has for some time been further behind what the
	// primary has told than Settings.MaxLag: nobody should stream from it, and the
	// synchronous set does without it as long as enough others are left.
	Lags bool `json:"lags,omitempty"`
	// Guarded says that a watchdog resets the member's machine when its manager
	// does not stop a server in time.
	Guarded bool `json:"guarded,omitempty"`
	// HasGuard says that there is a watchdog to do so, armed or not.
	HasGuard bool `json:"hasGuard,omitempty"`
	// Peer is where other managers reach this one; empty when they cannot. See
	// Settings.FailSafe.
	Peer string `json:"peer,omitempty"`
	// Health is what the member's probes say.
	Health Health `json:"health,omitzero"`
	// Unfit is why the member's server could not become primary now.
	Unfit string `json:"unfit,omitempty"`
	// Storage is the member's place at the shared storage (ArbitrationStorage).
	Storage Attachment `json:"storage,omitzero"`
	// CanFollow says that the member's manager could start the servers of a shared storage as
	// those of a standby cluster. Halted is the order for which it has stopped them, see
	// Request.Agreed: none runs, none is on its way, and none is started before that order has
	// ended.
	CanFollow bool   `json:"canFollow,omitempty"`
	Halted    string `json:"halted,omitempty"`
	// Group is the member's place in its group (ArbitrationDCF).
	Group GroupStatus `json:"group,omitzero"`
	// Saves says that the manager keeps a copy of the records on disk; see [RecordSaver]. Forked
	// says that its copy is of the [Fork] that a recovery has found.
	Saves  bool `json:"saves,omitempty"`
	Forked bool `json:"forked,omitempty"`
	// Untaken is [Observation].Untaken.
	Untaken bool `json:"untaken,omitempty"`
	// QualifiedNames says that the member supports qualified standby names, such as
	// m2@gausskit, both as a standby and as a primary.
	QualifiedNames bool `json:"qualifiedNames,omitempty"`
	// Source is, of a main standby, the cluster that it follows, and of a primary its
	// partner.
	Source  SourceStatus `json:"source,omitzero"`
	Problem string       `json:"problem,omitempty"`
	// Warnings are the member's active warnings. They do not affect elections.
	Warnings Warnings `json:"warnings,omitzero"`
}

// Member is a member as the store shows it.
type Member struct {
	Name    MemberID     `json:"name"`
	Status  MemberStatus `json:"status"`
	Known   bool         `json:"known"` // Status was published at least once
	Session Session      `json:"session,omitzero"`
	Lease   dcs.LeaseID  `json:"lease,omitempty"`

	Order    MemberOrder  `json:"order,omitzero"` // waits for the member's manager
	OrderRev dcs.Revision `json:"orderRev,omitempty"`

	Downtime Downtime `json:"downtime,omitzero"`

	// Shadow is what a manager that looks only would do.
	Shadow    ShadowRecord `json:"shadow,omitzero"`
	ShadowRev dcs.Revision `json:"shadowRev,omitempty"`

	StatusRev   dcs.Revision `json:"statusRev,omitempty"`
	SessionRev  dcs.Revision `json:"sessionRev,omitempty"`  // 0: its manager is not running
	DowntimeRev dcs.Revision `json:"downtimeRev,omitempty"` // 0: it is not in downtime
}

// Alive reports whether the member's manager is running.
func (m *Member) Alive() bool { return m.SessionRev != 0 }

// Cluster is all records of a cluster at one revision, with the revision at
// which each was last changed; 0 says that the record does not exist.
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

	Changes    []SettingsChange `json:"changes,omitempty"` // of the settings, oldest first
	ChangesRev dcs.Revision     `json:"changesRev,omitempty"`
	Scheduled  Request          `json:"scheduled,omitzero"`  // a switchover that waits for its time
	Failovers  []Failover       `json:"failovers,omitempty"` // the newest, oldest first
	Approval   Approval         `json:"approval,omitzero"`
	TakeOver   TakeOver         `json:"takeOver,omitzero"`
	Minority   Minority         `json:"minority,omitzero"`
	DSS        Resource         `json:"dss,omitzero"` // who shares the storage, with ArbitrationStorage:
	DMS        Resource         `json:"dms,omitzero"` // its servers, and the database's
	Regroup    Regroup          `json:"regroup,omitzero"`
	Following  Following        `json:"following,omitzero"` // of a standby cluster
	Partner    Partner          `json:"partner,omitzero"`   // of any other

	Recovery    Recovery     `json:"recovery,omitzero"`
	RecoveryRev dcs.Revision `json:"recoveryRev,omitempty"`
	// Forgotten has the database's system identifier for each time that [Admin.Forget] has
	// deleted a cluster of this name. Records that members saved before that are void.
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

// Member returns the member of a name, or nil.
func (c *Cluster) Member(name MemberID) *Member {
	// Not slices.BinarySearchFunc: it copies a member for each comparison.
	i := sort.Search(len(c.Members), func(i int) bool { return c.Members[i].Name >= name })
	if i == len(c.Members) || c.Members[i].Name != name {
		return nil
	}
	return &c.Members[i]
}

// Paused reports whether the cluster is paused: nothing changes roles by itself.
func (c *Cluster) Paused() bool { return c.PauseRev != 0 }
