// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Instant is a moment on a manager's monotonic clock, counted from the manager's
// start. Instants of two managers cannot be compared.
type Instant time.Duration

// Add returns the instant t+d.
func (t Instant) Add(d time.Duration) Instant { return t + Instant(d) }

// Sub returns the time from u to t.
func (t Instant) Sub(u Instant) time.Duration { return time.Duration(t - u) }

// String returns the time since the manager's start.
func (t Instant) String() string { return time.Duration(t).String() }

// never is an instant that is never reached.
const never Instant = 1<<63 - 1

// Self describes a manager. It is fixed when the manager's run starts.
type Self struct {
	Cluster  string   `json:"cluster"`
	Name     MemberID `json:"name"`
	Address  string   `json:"address"`
	Instance string   `json:"instance"` // identifies this run of the manager
	Claim    string   `json:"claim,omitempty"`
	Tags     Tags     `json:"tags,omitzero"`

	CanInit       bool `json:"canInit,omitempty"`    // engine is an Initialiser and may create a database
	CanSetSync    bool `json:"canSetSync,omitempty"` // engine is a SyncSetter
	CanSetAside   bool `json:"canSetAside,omitempty"`
	CanCheckpoint bool `json:"canCheckpoint,omitempty"` // engine is a Checkpointer
	CanAsk        bool `json:"canAsk,omitempty"`        // engine is a PeerAsker
	CanElect      bool `json:"canElect,omitempty"`      // engine is a GroupMember
	CanShare      bool `json:"canShare,omitempty"`      // engine is a StorageMember
	CanFollow     bool `json:"canFollow,omitempty"`     // engine is a StorageFollower
	HasHook       bool `json:"hasHook,omitempty"`       // a Hook is configured
	Shadow        bool `json:"shadow,omitempty"`        // only observe until the take-over
	EmbeddedStore bool `json:"embeddedStore,omitempty"` // the store stops with the managers
	KeepServer    bool `json:"keepServer,omitempty"`    // leave a standby's server running at shutdown

	Fence         FenceLevel `json:"fence,omitempty"`         // level that the user's Fencer guarantees
	HasWatchdog   bool       `json:"hasWatchdog,omitempty"`   // a watchdog is configured
	NeedsWatchdog bool       `json:"needsWatchdog,omitempty"` // the server must not be writable without a watchdog

	Defaults Settings `json:"defaults"` // used until the cluster has settings

	Peer string `json:"peer,omitempty"` // this manager's address; set only if the manager can request pledges

	CanSeek bool    `json:"canSeek,omitempty"` // engine is a SourceFinder
	Source  *Source `json:"source,omitempty"`  // the cluster to replicate from if this cluster is newly created
	CanTake bool    `json:"canTake,omitempty"` // the engine implements ServerTaker, and its method returns true

	CanAskRefusal bool `json:"canAskRefusal,omitempty"` // engine is a RefusalAsker
	CanCheck      bool `json:"canCheck,omitempty"`      // engine is a RestartChecker
	CanQualify    bool `json:"canQualify,omitempty"`    // the engine implements NameQualifier, and its method returns true

	Version string `json:"version,omitempty"` // the version of gausskit

	Note Note `json:"note,omitzero"` // the note that the previous manager process saved

	// Monitors turns on the warnings about blocked writes and forgotten pauses. A [Node]
	// sets it. It is false in records from earlier releases, so they replay unchanged.
	Monitors bool `json:"monitors,omitempty"`

	CustomPolicy bool `json:"customPolicy,omitempty"` // Config.Policy is set

	CanHalt bool `json:"canHalt,omitempty"` // the manager supports OrderStop; false in records from earlier releases
	// CanHaltAnyMode extends CanHalt to DCF, shared storage and standby clusters.
	CanHaltAnyMode bool `json:"canHaltAnyMode,omitempty"`

	CanSave   bool     `json:"canSave,omitempty"`   // engine is a RecordSaver
	Saved     *Cluster `json:"saved,omitempty"`     // the records most recently saved by an earlier run; never modified
	Continues bool     `json:"continues,omitempty"` // the previous run ended because the store reverted to older records
}

// View is everything that a decision may read, apart from the manager's own memory.
type View struct {
	Obs      Observation `json:"obs"`
	ObsBegan Instant     `json:"obsBegan"` // when the observation was requested
	ObsKnown bool        `json:"obsKnown"`

	Cluster      *Cluster `json:"cluster,omitempty"` // latest records; nil until they are first read
	StoreProblem string   `json:"storeProblem,omitempty"`

	Health Health `json:"health,omitzero"` // result of the probes

	Warnings Warnings `json:"warnings,omitzero"` // raised by the program with [Node.Warn]

	StoreVoters StoreVoters `json:"storeVoters,omitzero"` // see [Node.SetStoreVoters]
	StoreHosts  StoreHosts  `json:"storeHosts,omitzero"`  // see [Node.SetStoreHosts]
	Work        Work        `json:"work,omitzero"`        // see [Node.BeginWork]

	HasClients bool `json:"hasClients,omitempty"` // clients take part in planned changes; see ActDrain

	Closing bool `json:"closing,omitempty"` // the program has asked the manager to shut down
	Leaving bool `json:"leaving,omitempty"` // the program has also asked to leave the server running; see [Decision].Leaving
	// Wall is the wall-clock time in Unix nanoseconds, for timestamps in records. It is used only for
	// events that can safely happen early or late if the clock is wrong: the end of a pause, downtime
	// or cool-down, the failover window, schedules, and FailBack's daily window.
	Wall int64 `json:"wall"`
	// WallUntrusted suspends expiry and schedules; see [Config].TrustsClock.
	WallUntrusted bool `json:"wallUntrusted,omitempty"`
}

// Result is the result of an action.
type Result uint8

// The results of actions.
const (
	ResultDone      Result = iota + 1
	ResultRefused          // the action was rejected, and would be rejected again if retried unchanged
	ResultFailed           // the action failed and did not take effect
	ResultUncertain        // may have taken effect, or still may
)

var resultNames = [...]string{"", "done", "refused", "failed", "uncertain"} // read-only

// String returns the result in lower case.
func (r Result) String() string { return enum.StoredName(r, resultNames[:]) }

// MarshalText returns the same text as String.
func (r Result) MarshalText() ([]byte, error) { return enum.Marshal(r, resultNames[:]) }

// UnmarshalText parses the text that String returns.
func (r *Result) UnmarshalText(text []byte) error { return enum.Unmarshal(r, resultNames[:], text) }

// Fault classifies the error of an action for use in decisions.
type Fault uint8

// The faults.
const (
	FaultNone        Fault = iota
	FaultConflict          // a condition of a transaction did not hold
	FaultLeaseGone         // the lease has expired
	FaultUnavailable       // the store did not answer
	FaultNeedsRejoin       // the data must be rewound or copied before it can follow
	FaultVeto              // the user's hook vetoed the action
	FaultOther
	FaultNote // the engine could not save Action.Note

	FaultShortPromotion // see ErrShortPromotion, and ErrLostWAL for a start
	FaultDataAtRisk     // see ErrDataAtRisk
)

// read-only
var faultNames = [...]string{"none", "conflict", "lease gone", "unavailable", "needs rejoin", "veto", "other", "note", "short promotion", "data at risk"}

// String returns the fault in lower case.
func (f Fault) String() string { return enum.StoredName(f, faultNames[:]) }

// MarshalText returns the same text as String.
func (f Fault) MarshalText() ([]byte, error) { return enum.Marshal(f, faultNames[:]) }

// UnmarshalText parses the text that String returns.
func (f *Fault) UnmarshalText(text []byte) error { return enum.Unmarshal(f, faultNames[:], text) }

// Outcome describes a finished action.
type Outcome struct {
	ID     uint64     `json:"id"`
	Kind   ActionKind `json:"kind"`
	Began  Instant    `json:"began"` // timestamp from just before the request was sent
	Ended  Instant    `json:"ended"`
	Result Result     `json:"result"`
	Fault  Fault      `json:"fault,omitempty"`
	Detail string     `json:"detail,omitempty"`
	// ProblemCode identifies the cause of FaultDataAtRisk, if it is known.
	ProblemCode string `json:"problemCode,omitempty"`

	Lease    dcs.LeaseID  `json:"lease,omitempty"`    // result of ActLease
	Revision dcs.Revision `json:"revision,omitempty"` // revision at which a transaction committed, or that ActConfirm read

	Span time.Duration `json:"span,omitempty"` // for ActArm: the device's timeout

	Peers []Peer `json:"peers,omitempty"` // for ActSeek: the servers that responded

	Pledged []Successor `json:"pledged,omitempty"` // for ActPledge: the members that pledged, even if others did not

	Shared bool `json:"shared,omitempty"` // result of an ActAsk that checks for a refusal; see [RefusalAsker]
	// Admitted is true if an ActAsk action tested whether the server rejects this member's login, and
	// the login succeeded; see [ErrAdmitted].
	Admitted bool `json:"admitted,omitempty"`
	// PortClosed is true if ActAsk failed because the host refused the TCP connection.
	PortClosed bool `json:"portClosed,omitempty"`
}

// Action is one operation that a decision requests. The caller of [Decide] executes it on the lane
// for that kind of action, with Limit as the timeout. The caller then reports an [Outcome] that
// carries the action's ID.
type Action struct {
	ID    uint64        `json:"id"`
	Kind  ActionKind    `json:"kind"`
	Limit time.Duration `json:"limit"`

	Term Term      `json:"term,omitempty"`
	Stop StopMode  `json:"stop,omitempty"`
	Mode StartMode `json:"mode,omitempty"`
	// Postpone makes ActDrain refuse the change instead of ending a long transaction.
	Postpone bool `json:"postpone,omitempty"`
	// Following is true if the server being started on shared storage belongs to a standby cluster.
	Following bool          `json:"following,omitempty"`
	Upstream  Upstream      `json:"upstream,omitzero"`
	Timeline  uint32        `json:"timeline,omitempty"` // timeline for a promotion; for a start, see [StartSpec]
	Copy      bool          `json:"copy,omitempty"`     // for a rejoin: discard the data
	GivenUp   string        `json:"givenUp,omitempty"`  // for a rejoin; see [RejoinSpec]
	SetAside  bool          `json:"setAside,omitempty"` // for a rejoin: call [DataMover] first
	RunMode   RunMode       `json:"runMode,omitempty"`  // run mode to set on a DCF node
	Votes     int           `json:"votes,omitempty"`    // number of votes to set together with RunMode
	Host      int           `json:"host,omitempty"`     // number of the instance whose host is fenced at the storage
	Change    GroupChange   `json:"change,omitzero"`    // membership change to apply to a DCF group
	Sync      SyncSet       `json:"sync,omitzero"`
	Hook      HookPhase     `json:"hook,omitempty"`
	To        MemberID      `json:"to,omitempty"`
	Lease     dcs.LeaseID   `json:"lease,omitempty"`
	TTL       time.Duration `json:"ttl,omitempty"`
	Txn       dcs.Txn       `json:"txn,omitzero"`
	Seek      []string      `json:"seek,omitempty"` // addresses of the other cluster's servers

	Ask []PledgeRequest `json:"ask,omitempty"` // the pledge requests to send, one per member

	LSN     LSN  `json:"lsn,omitempty"`     // for a promotion: as in [PromoteSpec]; for a start: [StartSpec].Confirmed
	Protect bool `json:"protect,omitempty"` // forbids a rejoin to discard acknowledged transactions

	Refusal bool `json:"refusal,omitempty"` // for ActAsk: check whether the primary's server rejects this member

	Note *Note `json:"note,omitempty"` // saved for the next run before the transaction is sent; if saving fails, nothing is sent
}

// Flight is an action in progress.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type Flight struct {
	ID    uint64        `json:"id,omitempty"` // 0: the lane is free
	Kind  ActionKind    `json:"kind,omitempty"`
	Begun Instant       `json:"begun,omitempty"`
	Limit time.Duration `json:"limit,omitempty"`
}

// Machine is a manager's memory between two decisions. Treat it as opaque: start with the zero value,
// pass each Decision.Machine to the next call of [Decide], and read it through [StatusOf],
// [WritesUntil] and its methods. Its fields are exported so that a [Record] can be stored. It is a
// plain value, so a copy behaves exactly like the original.
type Machine struct {
	State State   `json:"state"`
	Since Instant `json:"since"`
	Seq   uint64  `json:"seq"` // ID of the latest action

	// The session consists of this manager's lease and the member name that is bound to the lease.
	Lease       dcs.LeaseID   `json:"lease,omitempty"`
	LeaseTTL    time.Duration `json:"leaseTtl,omitempty"` // TTL with which the lease was created; later settings do not change it
	LeaseMargin time.Duration `json:"leaseMargin,omitempty"`
	AskedTTL    time.Duration `json:"askedTtl,omitempty"` // TTL of the lease that is being created
	AskedMargin time.Duration `json:"askedMargin,omitempty"`
	LeaseSent   Instant       `json:"leaseSent,omitempty"` // when the last successful renewal was sent
	RenewAt     Instant       `json:"renewAt,omitempty"`
	RenewSent   Instant       `json:"renewSent,omitempty"`  // when the last renewal was sent, successful or not
	SessionRev  dcs.Revision  `json:"sessionRev,omitempty"` // 0 if the member name is not bound to the lease

	NameTaken Instant `json:"nameTaken,omitempty"` // when another manager was first seen to hold the member name

	// The leader lock, while this member holds it.
	GrantRev   dcs.Revision `json:"grantRev,omitempty"`
	Term       Term         `json:"term,omitempty"`
	Taking     Term         `json:"taking,omitempty"`    // term of an acquisition in progress
	Confirmed  bool         `json:"confirmed,omitempty"` // the leader lock was read after it was taken
	ConfirmAt  Instant      `json:"confirmAt,omitempty"` // when the read that confirms the leader lock was sent
	Hooked     HookPhase    `json:"hooked,omitempty"`    // phase that the hook has approved
	Promoted   bool         `json:"promoted,omitempty"`  // the engine's promotion is done
	PromoFail  bool         `json:"promoFail,omitempty"`
	Touched    bool         `json:"touched,omitempty"`    // the server may have been started or promoted under this leader lock
	Tries      int          `json:"tries,omitempty"`      // promotion attempts in this term
	Veto       string       `json:"veto,omitempty"`       // the hook's reason for vetoing the last promotion
	Vetoes     int          `json:"vetoes,omitempty"`     // consecutive vetoes
	Applied    LSN          `json:"applied,omitempty"`    // replay position during a promotion
	AppliedAt  Instant      `json:"appliedAt,omitempty"`  // when Applied last advanced
	Reached    Reached      `json:"reached,omitzero"`     // furthest WAL position that the server reached as a standby
	Failure    Failure      `json:"failure,omitempty"`    // the failure that ends the term
	FailWhy    string       `json:"failWhy,omitempty"`    // why the server could not be restarted
	Start      LSN          `json:"start,omitempty"`      // end of the WAL before the promotion
	Behind     Bytes        `json:"behind,omitempty"`     // amount of WAL that the promotion may lose
	Took       Taking       `json:"took,omitzero"`        // timings for the term's history record
	Resumed    bool         `json:"resumed,omitempty"`    // this manager adopted the leader lock or server of its earlier run
	TookAt     Instant      `json:"tookAt,omitempty"`     // when the acquisition of the leader lock was confirmed
	OwnAt      Instant      `json:"ownAt,omitempty"`      // the store confirmed that this manager held the leader lock at or after this time
	AskedOwn   bool         `json:"askedOwn,omitempty"`   // the status write in progress succeeds only if this member still holds the leader lock
	ReignRev   dcs.Revision `json:"reignRev,omitempty"`   // set once the promotion is recorded
	Quorum     bool         `json:"quorum,omitempty"`     // the stored term is in quorum mode, so it does not depend on the lease
	AskedQuo   bool         `json:"askedQuo,omitempty"`   // the value of Quorum that is being written to the store
	SyncAt     Instant      `json:"syncAt,omitempty"`     // unused
	SyncLSN    LSN          `json:"syncLsn,omitempty"`    // end of the WAL when the active synchronous set last changed
	AskedAsync bool         `json:"askedAsync,omitempty"` // the last request to the server was for asynchronous replication
	Loose      bool         `json:"loose,omitempty"`      // a request to make replication asynchronous got no response and may still take effect
	RulesAsked dcs.Revision `json:"rulesAsked,omitempty"` // revision that the last write of the rules expected to find in the store
	SyncDoubt  bool         `json:"syncDoubt,omitempty"`  // the active set may differ from the one that the server shows
	RulesDoubt bool         `json:"rulesDoubt,omitempty"` // the last change of the rules got no response

	// These fields are inputs of WritesUntil. After the leader lock is taken, an earlier primary may
	// still report that it takes writes. HushFor is the length of that period, and Hush is its end.
	// WritesFor is the shortest claim to take writes that this manager's stored status may contain,
	// or 0 if the status has no claim. VouchedAt is when the standbys last confirmed this primary.
	// AnsweredAt is the start of the last observation in which the server was writable.
	HushFor    time.Duration `json:"hushFor,omitempty"`
	Hush       Instant       `json:"hush,omitempty"`
	WritesFor  time.Duration `json:"writesFor,omitempty"`
	VouchedAt  Instant       `json:"vouchedAt,omitempty"`
	AnsweredAt Instant       `json:"answeredAt,omitempty"`

	Successor SuccessorMemory `json:"successor,omitzero"`
	Saved     SaveMemory      `json:"saved,omitzero"`

	Job Job `json:"job,omitzero"` // a request to this member

	Hold HoldMemory `json:"hold,omitzero"`

	// Shadow holds the state of a manager in shadow mode, and is never modified in place. Adopted is the
	// time when the manager took over a server that another program had configured. Adopted is cleared
	// once the manager has configured the server's synchronous standbys.
	Shadow  *Shadow `json:"shadow,omitempty"`
	Adopted Instant `json:"adopted,omitempty"`
	NoteWhy string  `json:"noteWhy,omitempty"` // why the note for a take-over could not be saved

	// Degraded mode, see Durability.Degrade.
	LackSince    Instant `json:"lackSince,omitempty"`    // since when too few standbys have been keeping up
	Degraded     bool    `json:"degraded,omitempty"`     // writes are confirmed by DegradedK standbys instead of K
	DegradedK    int     `json:"degradedK,omitempty"`    // number of standbys that commits wait for while degraded; 0 means none
	DegradedWall int64   `json:"degradedWall,omitempty"` // when degraded mode began, on the View.Wall clock

	DownSince   Instant  `json:"downSince,omitempty"`   // when the primary's server was seen down; 0 if up
	SilentSince Instant  `json:"silentSince,omitempty"` // when the primary's server stopped responding
	FellAt      Instant  `json:"fellAt,omitempty"`      // when the server exited unexpectedly; cleared when its standbys stream again
	ToldDown    bool     `json:"toldDown,omitempty"`    // unused
	HandTo      MemberID `json:"handTo,omitempty"`      // switchover target
	HandID      string   `json:"handId,omitempty"`      // request in progress
	HandSince   Instant  `json:"handSince,omitempty"`
	HandReady   bool     `json:"handReady,omitempty"` // checkpoint done

	Drain DrainMemory `json:"drain,omitzero"`

	// Demoting and stopping.
	StopMode StopMode     `json:"stopMode,omitempty"`
	StopAt   Instant      `json:"stopAt,omitempty"`  // earliest time for the next attempt
	Stopped  bool         `json:"stopped,omitempty"` // the engine reports that the server is not running
	GaveBack bool         `json:"gaveBack,omitempty"`
	GaveRev  dcs.Revision `json:"gaveRev,omitempty"` // revision at which the leader lock was released
	EndLSN   LSN          `json:"endLsn,omitempty"`
	EndExact bool         `json:"endExact,omitempty"`
	Lost     bool         `json:"lost,omitempty"` // demoting because the server was lost
	Revoked  bool         `json:"revoked,omitempty"`

	TakeAt   Instant `json:"takeAt,omitempty"`   // earliest time to take the leader lock again after a failed promotion
	Fences   int     `json:"fences,omitempty"`   // number of members in Reign.ToFence fenced so far in this promotion
	FenceWhy string  `json:"fenceWhy,omitempty"` // why fencing failed

	// The watchdog.
	Guard     GuardState    `json:"guard,omitempty"`
	GuardSpan time.Duration `json:"guardSpan,omitempty"` // the device's timeout
	FedAt     Instant       `json:"fedAt,omitempty"`     // start of the last successful feed
	FeedAt    Instant       `json:"feedAt,omitempty"`    // earliest retry after a failed feed
	ArmAt     Instant       `json:"armAt,omitempty"`     // earliest retry after a failed arming
	ArmTries  int           `json:"armTries,omitempty"`  // consecutive failures to arm
	GuardWhy  string        `json:"guardWhy,omitempty"`  // why the watchdog cannot be used
	// GuardDoubt is true while a request to disarm is unconfirmed.
	GuardDoubt bool `json:"guardDoubt,omitempty"`
	Parting    bool `json:"parting,omitempty"` // the watchdog was last set for a manager exit that leaves the server running

	// Standby and rejoin.
	FreeSince   Instant      `json:"freeSince,omitempty"` // when this manager saw that the leader lock was free and the old primary had stopped
	FreeTerm    Term         `json:"freeTerm,omitempty"`  // the term to be assigned, which follows the term that ended
	FreeMark    dcs.Revision `json:"freeMark,omitempty"`  // revision of the pause, request or approval that the wait depends on
	Able        int          `json:"able,omitempty"`      // number of eligible candidates; 0 while the election waits
	AbleSince   Instant      `json:"ableSince,omitempty"` // when that number last rose
	NeedsRejoin bool         `json:"needsRejoin,omitempty"`
	Rejoined    bool         `json:"rejoined,omitempty"`
	RejoinFrom  MemberID     `json:"rejoinFrom,omitempty"`
	DrySince    Instant      `json:"drySince,omitempty"`   // when WAL stopped arriving
	ReadAt      Instant      `json:"readAt,omitempty"`     // latest observation in which the server was still reading its own WAL, or had no DCF leader
	Returns     bool         `json:"returns,omitempty"`    // the server was stopped by the shutdown of an earlier manager process
	DryLSN      LSN          `json:"dryLsn,omitempty"`     // end of a standby's WAL
	StillSince  Instant      `json:"stillSince,omitempty"` // when DryLSN was first observed
	Heard       Instant      `json:"heard,omitempty"`      // last sign of life from the upstream
	Awaited     Term         `json:"awaited,omitempty"`    // term whose leader was observed before its promotion completed
	Watched     bool         `json:"watched,omitempty"`    // see Observation.Watched
	Asked       Term         `json:"asked,omitempty"`      // term of the primary that was last pinged
	AskAt       Instant      `json:"askAt,omitempty"`      // earliest time for the next ping
	Seen        Instant      `json:"seen,omitempty"`       // when the latest successful ping was sent
	PortClosed  Instant      `json:"portClosed,omitempty"` // send time of the latest ping; set only if the host refused the connection
	SeenTerm    Term         `json:"seenTerm,omitempty"`   // term of the primary that Seen refers to
	Shared      bool         `json:"shared,omitempty"`     // this member's login is rejected both by the primary and by the local server
	Admitted    bool         `json:"admitted,omitempty"`   // the primary accepted the login of the latest successful ping
	Sign        Instant      `json:"sign,omitempty"`       // last sign of life from the upstream's server
	ToldRev     dcs.Revision `json:"toldRev,omitempty"`    // revision of the primary's latest status
	ToldAt      Instant      `json:"toldAt,omitempty"`     // when ToldRev was seen
	EvenAt      Instant      `json:"evenAt,omitempty"`     // when this member last had all WAL that the primary reported
	FitSince    Instant      `json:"fitSince,omitempty"`   // when a fail-back became possible
	FitMember   MemberID     `json:"fitMember,omitempty"`  // the member that a fail-back would make primary
	Back        Instant      `json:"back,omitempty"`       // when the primary's server was reported up again; -1 while it is down
	Detached    bool         `json:"detached,omitempty"`   // the last successful change of upstream was a detach
	Bare        bool         `json:"bare,omitempty"`       // the server is being started without an upstream
	Doubt       Term         `json:"doubt,omitempty"`      // term that the election is meant to end
	Promised    Term         `json:"promised,omitempty"`   // latest term for which the stored status may hold a promise
	FirstSeen   Instant      `json:"firstSeen,omitempty"`
	BlindSince  Instant      `json:"blindSince,omitempty"` // when a new run first failed to observe a server that may be writable
	WasStandby  bool         `json:"wasStandby,omitempty"` // the last status of an earlier run showed a standby

	Cascade CascadeMemory `json:"cascade,omitzero"` // a cascade standby's choice of parent

	NeedLoad  bool         `json:"needLoad,omitempty"`  // the cached records are known to be stale
	Wrote     dcs.Revision `json:"wrote,omitempty"`     // revision of this manager's latest write, which the cached records may lack
	Loaded    bool         `json:"loaded,omitempty"`    // records were read since the session began
	ObsAfter  Instant      `json:"obsAfter,omitempty"`  // observations that began before this time are obsolete
	ObserveAt Instant      `json:"observeAt,omitempty"` // time of the next observation
	EngineAt  Instant      `json:"engineAt,omitempty"`  // earliest time for the next engine action
	StoreAt   Instant      `json:"storeAt,omitempty"`   // earliest time for the next transaction
	Conflicts Instant      `json:"conflicts,omitempty"` // when past transaction conflicts stop adding to the retry delay
	Fails     int          `json:"fails,omitempty"`     // consecutive failed engine actions

	Published    MemberStatus `json:"published"`
	Publishing   MemberStatus `json:"publishing"`
	PublishedAt  Instant      `json:"publishedAt,omitempty"`
	PublishedRev dcs.Revision `json:"publishedRev,omitempty"` // revision of the published status
	Problem      string       `json:"problem,omitempty"`
	ProblemCode  string       `json:"problemCode,omitempty"` // the kind of Problem; empty in records from earlier releases

	Group   GroupMemory   `json:"group,omitzero"`   // used only with ArbitrationDCF
	Storage StorageMemory `json:"storage,omitzero"` // used only with ArbitrationStorage
	Source  SourceMemory  `json:"source,omitzero"`  // what is known about the source or partner cluster
	Links   LinkMemory    `json:"links,omitzero"`
	Pledge  PledgeMemory  `json:"pledge,omitzero"` // pledges given and received

	Warnings WarningMemory `json:"warnings,omitzero"`

	Flights [numLanes]Flight `json:"flights"`
}

// Deadline returns the time by which the holder of the leader lock must stop its server from accepting
// writes. The deadline is measured from when the last successful renewal was sent, because the
// store cannot have received that renewal any earlier. Deadline uses the TTL and margin with which
// the lease was created. Pledges count as a renewal; see Settings.FailSafe.
func (m *Machine) Deadline() Instant { return m.writeRight().deadline() }

// Input is everything a decision depends on.
type Input struct {
	Now      Instant   `json:"now"`
	Self     *Self     `json:"self"`
	Machine  Machine   `json:"machine"`
	View     View      `json:"view"`
	Outcomes []Outcome `json:"outcomes,omitempty"`
	Poked    bool      `json:"poked,omitempty"` // the engine signalled a change; observe again

	Pledge *PledgeRequest `json:"pledge,omitempty"` // a primary's request for a pledge

	// Policy ranks eligible candidates; nil means [DefaultPolicy]. It must be a pure function, and
	// the same on all members.
	Policy Policy `json:"-"`
}

// Decision is the output of [Decide]: the new Machine, the actions to execute, and the time of the
// next call if nothing else happens. A [Record] holds a decision and its input.
type Decision struct {
	Machine Machine  `json:"machine"`
	From    State    `json:"from"`
	Trigger Trigger  `json:"trigger"`
	To      State    `json:"to"`
	Why     string   `json:"why"`
	Actions []Action `json:"actions,omitempty"`
	Wake    Instant  `json:"wake"`

	// Election holds the verdict on each member. It is nil if no election was evaluated.
	Election *Election `json:"election,omitempty"`

	// Parent is this cascade standby's new parent and the reason for the choice. It is nil if the
	// parent has not changed.
	Parent *ParentChoice `json:"parent,omitempty"`
	// Would holds the decision that a manager in shadow mode would have made, and the input of that
	// decision. It is set only when the manager starts a new journal entry for an intended action.
	Would *Record `json:"would,omitempty"`

	// Save asks the caller to write View.Cluster to disk, and to pass it to later runs as
	// Self.Saved.
	Save bool `json:"save,omitempty"`

	// Leaving is the response to the request in View.Leaving. It says whether the manager may now exit
	// without stopping its server.
	Leaving Leaving `json:"leaving,omitempty"`
	// Pledge is the response to the pledge request in Input.Pledge.
	Pledge *PledgeAnswer `json:"pledge,omitempty"`
}

// Changed reports whether the decision changes the state or the parent, or has an action other than
// routine renewals, observations and status updates.
func (d *Decision) Changed() bool {
	if d.From != d.To || d.Parent != nil {
		return true
	}
	for i := range d.Actions {
		if uint64(housekeeping)&(1<<d.Actions[i].Kind) == 0 {
			return true
		}
	}
	return false
}
