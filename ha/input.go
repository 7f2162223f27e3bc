// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Instant is a moment on a node's monotonic clock, counted from the node's
// start. Instants of two nodes cannot be compared.
type Instant time.Duration

// Add returns the instant d later.
func (t Instant) Add(d time.Duration) Instant { return t + Instant(d) }

// Sub returns the time from u to t.
func (t Instant) Sub(u Instant) time.Duration { return time.Duration(t - u) }

// String writes the time since the node's start.
func (t Instant) String() string { return time.Duration(t).String() }

// never is an instant that no node lives to see.
const never Instant = 1<<63 - 1

// Self is what a node knows of itself from its start, and what never changes.
type Self struct {
	Cluster  string   `json:"cluster"`
	Name     MemberID `json:"name"`
	Address  string   `json:"address"`
	Instance string   `json:"instance"` // names this run of the node
	Claim    string   `json:"claim,omitempty"`
	Tags     Tags     `json:"tags,omitzero"`

	CanInit       bool `json:"canInit,omitempty"`    // engine is an Initialiser and a new cluster may be made
	CanSetSync    bool `json:"canSetSync,omitempty"` // engine is a SyncSetter
	CanSetAside   bool `json:"canSetAside,omitempty"`
	CanCheckpoint bool `json:"canCheckpoint,omitempty"` // engine is a Checkpointer
	CanAsk        bool `json:"canAsk,omitempty"`        // engine is a PeerAsker
	CanElect      bool `json:"canElect,omitempty"`      // engine is a GroupMember
	CanShare      bool `json:"canShare,omitempty"`      // engine is a StorageMember
	CanFollow     bool `json:"canFollow,omitempty"`     // engine is a StorageFollower
	HasHook       bool `json:"hasHook,omitempty"`       // the program wants to be asked
	Shadow        bool `json:"shadow,omitempty"`        // look only, until somebody takes the cluster over
	KeepServer    bool `json:"keepServer,omitempty"`    // leave a standby's server running at the end

	Fence         FenceLevel `json:"fence,omitempty"`         // what the user's fencing device proves
	HasWatchdog   bool       `json:"hasWatchdog,omitempty"`   // there is a device to use
	NeedsWatchdog bool       `json:"needsWatchdog,omitempty"` // and no server may be writable without it

	Defaults Settings `json:"defaults"` // in force until the cluster has settings

	Peer string `json:"peer,omitempty"` // where other managers reach this one, which can ask them, too

	CanSeek bool    `json:"canSeek,omitempty"` // engine is a SourceFinder
	Source  *Source `json:"source,omitempty"`  // a new cluster follows it
	CanTake bool    `json:"canTake,omitempty"` // engine is a ServerTaker, and says so

	CanAskRefusal bool `json:"canAskRefusal,omitempty"` // engine is a RefusalAsker
	CanCheck      bool `json:"canCheck,omitempty"`      // engine is a RestartChecker
	CanQualify    bool `json:"canQualify,omitempty"`    // engine is a NameQualifier, and says so

	Note Note `json:"note,omitzero"` // of the run before

	// Monitors turns on the warnings about blocked writes and forgotten pauses. A [Node]
	// sets it. Records of earlier releases lack it, and so replay unchanged.
	Monitors bool `json:"monitors,omitempty"`

	CanSave   bool     `json:"canSave,omitempty"`   // engine is a RecordSaver
	Saved     *Cluster `json:"saved,omitempty"`     // the records that earlier runs saved last; never changed
	Continues bool     `json:"continues,omitempty"` // the run before ended because the store went back
}

// View is everything a decision may look at besides the node's own memory.
type View struct {
	Obs      Observation `json:"obs"`
	ObsBegan Instant     `json:"obsBegan"` // when the observation was asked for
	ObsKnown bool        `json:"obsKnown"`

	Cluster      *Cluster `json:"cluster,omitempty"` // newest records; nil before the first
	StoreProblem string   `json:"storeProblem,omitempty"`

	Health Health `json:"health,omitzero"` // what the probes say

	Warnings Warnings `json:"warnings,omitzero"` // raised by the program with [Node.Warn]

	Closing bool `json:"closing,omitempty"` // the program asked the node to end
	Leaving bool `json:"leaving,omitempty"` // and to leave its server as it is, see [Decision].Leaving
	// Wall is Unix nanoseconds, for records that people read. It decides only
	// what a wrong clock may make early or late: the end of a pause, a downtime
	// or a cool-down, the window of failovers, the time of a schedule, and
	// FailBack's daily window.
	Wall int64 `json:"wall"`
}

// Result is what became of an action.
type Result uint8

// The results of actions.
const (
	ResultDone      Result = iota + 1
	ResultRefused          // not done, and it makes no sense to try again unchanged
	ResultFailed           // not done
	ResultUncertain        // may have been done, or may still be
)

var resultNames = [...]string{"", "done", "refused", "failed", "uncertain"} // read-only

// String gives the result in lower case.
func (r Result) String() string { return nameOf(r, resultNames[:]) }

// MarshalText gives the form of String.
func (r Result) MarshalText() ([]byte, error) { return marshalName(r, resultNames[:]) }

// UnmarshalText reads the form of String.
func (r *Result) UnmarshalText(text []byte) error { return unmarshalName(r, resultNames[:], text) }

// Fault is the part of an action's error that decisions depend on.
type Fault uint8

// The faults.
const (
	FaultNone        Fault = iota
	FaultConflict          // a condition of a transaction did not hold
	FaultLeaseGone         // the lease has ended
	FaultUnavailable       // the store did not answer
	FaultNeedsRejoin       // the data cannot follow as it is
	FaultVeto              // the user's hook said no
	FaultOther
	FaultNote // the engine has not kept Action.Note

	FaultShortPromotion // see ErrShortPromotion
	FaultDataAtRisk     // see ErrDataAtRisk
)

var faultNames = [...]string{"none", "conflict", "lease gone", "unavailable", "needs rejoin", "veto", "other", "note", "short promotion", "data at risk"} // read-only

// String gives the fault in lower case.
func (f Fault) String() string { return nameOf(f, faultNames[:]) }

// MarshalText gives the form of String.
func (f Fault) MarshalText() ([]byte, error) { return marshalName(f, faultNames[:]) }

// UnmarshalText reads the form of String.
func (f *Fault) UnmarshalText(text []byte) error { return unmarshalName(f, faultNames[:], text) }

// Outcome is the end of an action.
type Outcome struct {
	ID     uint64     `json:"id"`
	Kind   ActionKind `json:"kind"`
	Began  Instant    `json:"began"` // before the request left
	Ended  Instant    `json:"ended"`
	Result Result     `json:"result"`
	Fault  Fault      `json:"fault,omitempty"`
	Detail string     `json:"detail,omitempty"`

	Lease    dcs.LeaseID  `json:"lease,omitempty"`    // of ActLease
	Revision dcs.Revision `json:"revision,omitempty"` // of a transaction

	Span time.Duration `json:"span,omitempty"` // of ActArm: what the device was set to

	Peers []Peer `json:"peers,omitempty"` // of ActSeek: who has answered

	Pledged []Successor `json:"pledged,omitempty"` // of ActPledge: who has, also when others have not

	Shared bool `json:"shared,omitempty"` // of ActAsk for a refusal: see [RefusalAsker]
	// Admitted says, of the same question, that the server accepted the login: see [ErrAdmitted].
	Admitted bool `json:"admitted,omitempty"`
}

// Action is one deed that a decision orders. The shell carries it out on the
// lane of its kind, within Limit, and reports an [Outcome] with its ID.
type Action struct {
	ID    uint64        `json:"id"`
	Kind  ActionKind    `json:"kind"`
	Limit time.Duration `json:"limit"`

	Term Term      `json:"term,omitempty"`
	Stop StopMode  `json:"stop,omitempty"`
	Mode StartMode `json:"mode,omitempty"`
	// Following is, of a start on a shared storage, that the server is one of a standby cluster.
	Following bool          `json:"following,omitempty"`
	Upstream  Upstream      `json:"upstream,omitzero"`
	Timeline  uint32        `json:"timeline,omitempty"` // of a promotion, or as in [StartSpec]
	Copy      bool          `json:"copy,omitempty"`     // of a rejoin: throw the data away
	GivenUp   string        `json:"givenUp,omitempty"`  // of a rejoin: as in [RejoinSpec]
	SetAside  bool          `json:"setAside,omitempty"` // of a rejoin: call [DataMover] first
	RunMode   RunMode       `json:"runMode,omitempty"`  // of a group's node
	Votes     int           `json:"votes,omitempty"`    // with it
	Host      int           `json:"host,omitempty"`     // number of the instance whose host is fenced at the storage
	Change    GroupChange   `json:"change,omitzero"`    // of the group's nodes
	Sync      SyncSet       `json:"sync,omitzero"`
	Hook      HookPhase     `json:"hook,omitempty"`
	To        MemberID      `json:"to,omitempty"`
	Lease     dcs.LeaseID   `json:"lease,omitempty"`
	TTL       time.Duration `json:"ttl,omitempty"`
	Txn       dcs.Txn       `json:"txn,omitzero"`
	Seek      []string      `json:"seek,omitempty"` // addresses of the other cluster's servers

	Ask []PledgeRequest `json:"ask,omitempty"` // one for each member that is asked

	LSN     LSN  `json:"lsn,omitempty"`     // of a promotion: as in [PromoteSpec]
	Protect bool `json:"protect,omitempty"` // of a rejoin: it must not discard acknowledged transactions

	Refusal bool `json:"refusal,omitempty"` // of a question to the primary's server: whether it turns this member away

	Note *Note `json:"note,omitempty"` // of a transaction: is kept for the next run first, or else nothing is sent
}

// Flight is an action that was ordered and has not ended.
type Flight struct {
	ID    uint64        `json:"id,omitempty"` // 0: the lane is free
	Kind  ActionKind    `json:"kind,omitempty"`
	Begun Instant       `json:"begun,omitempty"`
	Limit time.Duration `json:"limit,omitempty"`
}

// Machine is a node's memory between two decisions. It is a plain value: a
// copy continues where the original was.
type Machine struct {
	State State   `json:"state"`
	Since Instant `json:"since"`
	Seq   uint64  `json:"seq"` // ID of the newest action

	// The session: a lease of this node, and the member's name bound to it.
	Lease       dcs.LeaseID   `json:"lease,omitempty"`
	LeaseTTL    time.Duration `json:"leaseTtl,omitempty"` // what it was made with, also when the settings change
	LeaseMargin time.Duration `json:"leaseMargin,omitempty"`
	AskedTTL    time.Duration `json:"askedTtl,omitempty"` // of a lease that is being made
	AskedMargin time.Duration `json:"askedMargin,omitempty"`
	LeaseSent   Instant       `json:"leaseSent,omitempty"` // when the last successful renewal was sent
	RenewAt     Instant       `json:"renewAt,omitempty"`
	RenewSent   Instant       `json:"renewSent,omitempty"`  // when the last renewal was sent, whatever came of it
	SessionRev  dcs.Revision  `json:"sessionRev,omitempty"` // 0: the name is not bound

	// The grant, while this member holds it.
	GrantRev   dcs.Revision `json:"grantRev,omitempty"`
	Term       Term         `json:"term,omitempty"`
	Taking     Term         `json:"taking,omitempty"`    // the term of an acquisition under way
	Confirmed  bool         `json:"confirmed,omitempty"` // R3: the grant was read after it was taken
	ConfirmAt  Instant      `json:"confirmAt,omitempty"` // when that read was sent
	Hooked     HookPhase    `json:"hooked,omitempty"`    // the hook has agreed to this
	Promoted   bool         `json:"promoted,omitempty"`  // the engine's promotion is done
	PromoFail  bool         `json:"promoFail,omitempty"`
	Touched    bool         `json:"touched,omitempty"`    // the server may have been started or promoted under this grant
	Tries      int          `json:"tries,omitempty"`      // promotions that were ordered in this reign
	Veto       string       `json:"veto,omitempty"`       // what the hook said against the last promotion
	Vetoes     int          `json:"vetoes,omitempty"`     // how often in a row
	Applied    LSN          `json:"applied,omitempty"`    // how far the WAL was applied in a promotion
	AppliedAt  Instant      `json:"appliedAt,omitempty"`  // when that was last seen to grow
	Reached    Reached      `json:"reached,omitzero"`     // how far its server has been as a standby
	Failure    Failure      `json:"failure,omitempty"`    // that ends the reign
	FailWhy    string       `json:"failWhy,omitempty"`    // what kept the server from coming back then
	Start      LSN          `json:"start,omitempty"`      // end of the WAL before the promotion
	Behind     Bytes        `json:"behind,omitempty"`     // what the promotion may lose
	Took       Taking       `json:"took,omitzero"`        // for the record of the term
	Resumed    bool         `json:"resumed,omitempty"`    // took over its own former grant or server
	TookAt     Instant      `json:"tookAt,omitempty"`     // when the grant was known to be taken
	OwnAt      Instant      `json:"ownAt,omitempty"`      // the store has said that the grant was this node's then, or later
	AskedOwn   bool         `json:"askedOwn,omitempty"`   // the status under way is written only if it is
	ReignRev   dcs.Revision `json:"reignRev,omitempty"`   // the promotion is on record
	Quorum     bool         `json:"quorum,omitempty"`     // the reign is on record as one that no lease ends
	AskedQuo   bool         `json:"askedQuo,omitempty"`   // what a record under way says of that
	SyncAt     Instant      `json:"syncAt,omitempty"`     // when the set in force was last seen to change
	SyncLSN    LSN          `json:"syncLsn,omitempty"`    // end of the WAL then
	AskedAsync bool         `json:"askedAsync,omitempty"` // the last change of the set in force was to none
	Loose      bool         `json:"loose,omitempty"`      // such a change got no answer and may still come
	RulesAsked dcs.Revision `json:"rulesAsked,omitempty"` // record that the last change of the rules stood on
	SyncDoubt  bool         `json:"syncDoubt,omitempty"`  // the set in force may be another than the server shows
	RulesDoubt bool         `json:"rulesDoubt,omitempty"` // that change got no answer

	// Who may call itself the one for writes, see WritesUntil: HushFor after the grant is
	// taken, and until Hush, an earlier primary may. WritesFor is the least that the record
	// may say of this node's own claim, 0 when it says nothing. VouchedAt is when its standbys
	// vouched for it last, AnsweredAt when its server was asked that said last that it accepts
	// writes.
	HushFor    time.Duration `json:"hushFor,omitempty"`
	Hush       Instant       `json:"hush,omitempty"`
	WritesFor  time.Duration `json:"writesFor,omitempty"`
	VouchedAt  Instant       `json:"vouchedAt,omitempty"`
	AnsweredAt Instant       `json:"answeredAt,omitempty"`

	Successor SuccessorMemory `json:"successor,omitzero"`
	Saved     SaveMemory      `json:"saved,omitzero"`

	Job Job `json:"job,omitzero"` // an order to this member

	Hold HoldMemory `json:"hold,omitzero"`

	// Shadow is a shadow node's memory, never changed in place. Adopted is when
	// the node took over a server that another program had set up, and whose
	// synchronous set has not been set since.
	Shadow  *Shadow `json:"shadow,omitempty"`
	Adopted Instant `json:"adopted,omitempty"`
	NoteWhy string  `json:"noteWhy,omitempty"` // why the note that a take-over needs was not kept

	// Degraded mode, see Durability.Degrade.
	LackSince    Instant `json:"lackSince,omitempty"`    // too few standbys keep up since
	Degraded     bool    `json:"degraded,omitempty"`     // writes are confirmed by DegradedK instead of K
	DegradedK    int     `json:"degradedK,omitempty"`    // 0 is asynchronous
	DegradedWall int64   `json:"degradedWall,omitempty"` // since when, by View.Wall

	DownSince   Instant  `json:"downSince,omitempty"`   // primary's server seen down, 0 if up
	SilentSince Instant  `json:"silentSince,omitempty"` // primary's server does not answer
	FellAt      Instant  `json:"fellAt,omitempty"`      // it has ended by itself then, and its standbys do not stream again yet
	ToldDown    bool     `json:"toldDown,omitempty"`    // a start in place needs a confirmed grant
	HandTo      MemberID `json:"handTo,omitempty"`      // to whom the grant is being handed
	HandID      string   `json:"handId,omitempty"`      // request that is being carried out
	HandSince   Instant  `json:"handSince,omitempty"`
	HandReady   bool     `json:"handReady,omitempty"` // checkpoint done

	// Demoting and stopping.
	StopMode StopMode     `json:"stopMode,omitempty"`
	StopAt   Instant      `json:"stopAt,omitempty"`  // no further try before
	Stopped  bool         `json:"stopped,omitempty"` // the engine says: not running
	GaveBack bool         `json:"gaveBack,omitempty"`
	GaveRev  dcs.Revision `json:"gaveRev,omitempty"` // change that gave it back
	EndLSN   LSN          `json:"endLsn,omitempty"`
	EndExact bool         `json:"endExact,omitempty"`
	Lost     bool         `json:"lost,omitempty"` // because the server was lost
	Revoked  bool         `json:"revoked,omitempty"`

	TakeAt   Instant `json:"takeAt,omitempty"`   // no acquisition before, after a promotion that failed
	Fences   int     `json:"fences,omitempty"`   // how many of Reign.ToFence are fenced in this promotion
	FenceWhy string  `json:"fenceWhy,omitempty"` // why one is not

	// The watchdog.
	Guard     GuardState    `json:"guard,omitempty"`
	GuardSpan time.Duration `json:"guardSpan,omitempty"` // it fires so long after it was fed last
	FedAt     Instant       `json:"fedAt,omitempty"`     // begin of the last feeding that succeeded
	FeedAt    Instant       `json:"feedAt,omitempty"`    // no further try before; set after a failure
	ArmAt     Instant       `json:"armAt,omitempty"`     // the same for arming
	ArmTries  int           `json:"armTries,omitempty"`  // how often arming has failed since it last succeeded
	GuardWhy  string        `json:"guardWhy,omitempty"`  // why it cannot be used
	// GuardDoubt: it was ordered to be disarmed, and has not said that it is.
	GuardDoubt bool `json:"guardDoubt,omitempty"`
	Parting    bool `json:"parting,omitempty"` // it was last set for a node that leaves its server

	// Standby and rejoin.
	FreeSince   Instant      `json:"freeSince,omitempty"` // when this node saw the grant free and the old primary stopped
	FreeTerm    Term         `json:"freeTerm,omitempty"`  // reign that ended with it, plus one: the term to be given
	FreeMark    dcs.Revision `json:"freeMark,omitempty"`  // pause, order or approval that the waiting stands on
	NeedsRejoin bool         `json:"needsRejoin,omitempty"`
	Rejoined    bool         `json:"rejoined,omitempty"`
	RejoinFrom  MemberID     `json:"rejoinFrom,omitempty"`
	DrySince    Instant      `json:"drySince,omitempty"`   // no WAL arrives since
	ReadAt      Instant      `json:"readAt,omitempty"`     // the newest look at which the server still read its own WAL
	Returns     bool         `json:"returns,omitempty"`    // an earlier run of this node stopped the server because it ended
	DryLSN      LSN          `json:"dryLsn,omitempty"`     // end of a standby's WAL
	StillSince  Instant      `json:"stillSince,omitempty"` // the look that found it there first
	Heard       Instant      `json:"heard,omitempty"`      // last sign of life of the upstream
	Awaited     Term         `json:"awaited,omitempty"`    // reign whose holder was seen not to be promoted yet
	Watched     bool         `json:"watched,omitempty"`    // the stream is, see Observation.Watched
	Asked       Term         `json:"asked,omitempty"`      // reign whose holder's server was asked last
	AskAt       Instant      `json:"askAt,omitempty"`      // not before
	Seen        Instant      `json:"seen,omitempty"`       // when the newest question that it answered was sent
	SeenTerm    Term         `json:"seenTerm,omitempty"`   // reign of that holder
	Shared      bool         `json:"shared,omitempty"`     // it has turned this member away, and this one's server would do so, too
	Sign        Instant      `json:"sign,omitempty"`       // last sign of life of the upstream's server
	ToldRev     dcs.Revision `json:"toldRev,omitempty"`    // newest status of the primary
	ToldAt      Instant      `json:"toldAt,omitempty"`     // when that was seen
	EvenAt      Instant      `json:"evenAt,omitempty"`     // when this member last had all that it tells
	FitSince    Instant      `json:"fitSince,omitempty"`   // since when a fail-back is possible
	FitMember   MemberID     `json:"fitMember,omitempty"`  // and to whom
	Back        Instant      `json:"back,omitempty"`       // when the primary's server was told to be up again; -1 while it is down
	Detached    bool         `json:"detached,omitempty"`   // turning away was the last that succeeded of what changes the upstream
	Bare        bool         `json:"bare,omitempty"`       // the start under way follows nobody
	Doubt       Term         `json:"doubt,omitempty"`      // reign that the election is held against
	Promised    Term         `json:"promised,omitempty"`   // newest term that the record may promise the position for
	FirstSeen   Instant      `json:"firstSeen,omitempty"`
	BlindSince  Instant      `json:"blindSince,omitempty"` // a new run cannot look at a server that may be writable
	WasStandby  bool         `json:"wasStandby,omitempty"` // by the last word of an earlier run of this node

	Cascade CascadeMemory `json:"cascade,omitzero"` // of a cascade standby: its parent

	NeedLoad  bool         `json:"needLoad,omitempty"`  // the records at hand are known to be old
	Wrote     dcs.Revision `json:"wrote,omitempty"`     // newest change of this node that they may lack
	Loaded    bool         `json:"loaded,omitempty"`    // records were read since the session began
	ObsAfter  Instant      `json:"obsAfter,omitempty"`  // older observations say nothing about the server
	ObserveAt Instant      `json:"observeAt,omitempty"` // when to look again
	EngineAt  Instant      `json:"engineAt,omitempty"`  // no engine action before
	StoreAt   Instant      `json:"storeAt,omitempty"`   // no transaction before
	Conflicts Instant      `json:"conflicts,omitempty"` // when those that were lost are forgotten
	Fails     int          `json:"fails,omitempty"`     // engine actions that failed in a row

	Published    MemberStatus `json:"published"`
	Publishing   MemberStatus `json:"publishing"`
	PublishedAt  Instant      `json:"publishedAt,omitempty"`
	PublishedRev dcs.Revision `json:"publishedRev,omitempty"` // of that record
	Problem      string       `json:"problem,omitempty"`

	Group   GroupMemory   `json:"group,omitzero"`   // of a member whose database elects
	Storage StorageMemory `json:"storage,omitzero"` // of one that shares a storage
	Source  SourceMemory  `json:"source,omitzero"`  // of another cluster
	Links   LinkMemory    `json:"links,omitzero"`
	Pledge  PledgeMemory  `json:"pledge,omitzero"` // given, and got

	Warnings WarningMemory `json:"warnings,omitzero"`

	Flights [numLanes]Flight `json:"flights"`
}

// Deadline is the instant from which the holder of the grant must not let its
// server accept writes (R1). It counts from the moment the last successful
// renewal was sent, because the store cannot have received it earlier. Time to
// live and margin are those that the lease was made with. Pledges count like a
// renewal, see Settings.FailSafe.
func (m *Machine) Deadline() Instant { return m.rightEnds().Add(-m.LeaseMargin) }

// Input is everything a decision depends on.
type Input struct {
	Now      Instant   `json:"now"`
	Self     *Self     `json:"self"`
	Machine  Machine   `json:"machine"`
	View     View      `json:"view"`
	Outcomes []Outcome `json:"outcomes,omitempty"`
	Poked    bool      `json:"poked,omitempty"` // something happened to the server: look again

	Pledge *PledgeRequest `json:"pledge,omitempty"` // a primary asks for one

	// Policy orders eligible candidates; nil is [DefaultPolicy]. It must be
	// a pure function and the same on all members.
	Policy Policy `json:"-"`
}

// Decision is the output: what the machine is now, what is to be done, and
// when to ask again although nothing happened. With its input it is a [Record].
type Decision struct {
	Machine Machine  `json:"machine"`
	From    State    `json:"from"`
	Trigger Trigger  `json:"trigger"`
	To      State    `json:"to"`
	Why     string   `json:"why"`
	Actions []Action `json:"actions,omitempty"`
	Wake    Instant  `json:"wake"`

	// Election says what was thought of each member; nil when no election
	// was looked at.
	Election *Election `json:"election,omitempty"`

	// Parent says from whom this cascade standby streams from now on, and why;
	// nil when that has not changed.
	Parent *ParentChoice `json:"parent,omitempty"`
	// Would is, when a shadow begins a new entry of what it would do, the
	// decision that it would have made, with all that it stands on.
	Would *Record `json:"would,omitempty"`

	// Save asks to keep View.Cluster on disk, as Self.Saved of later runs.
	Save bool `json:"save,omitempty"`

	// Leaving answers View.Leaving.
	Leaving Leaving `json:"leaving,omitempty"`
	// Pledge answers Input.Pledge.
	Pledge *PledgeAnswer `json:"pledge,omitempty"`
}

// Changed reports whether the decision says anything new: another state, or an
// action beyond the daily round of renewing, looking and publishing.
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

// Record is a decision with everything it stood on. It can be stored as JSON,
// read back, and decided again, on any machine: see [Record.Replay]. It holds
// what engine, store and hook said, names and addresses; this package puts no
// secret into it.
type Record struct {
	Input    Input    `json:"input"`
	Decision Decision `json:"decision"`
}

// ErrReplay is wrapped by the error of a record whose decision is not what
// its input leads to. The error names the parts that differ.
var ErrReplay = errors.New("ha: replay differs from the record")

// Replay decides again on the record's input and compares the result with the
// recorded decision, bit for bit as JSON. An input that had a [Policy] of its
// own has lost it in JSON: set Input.Policy before.
func (r *Record) Replay() error {
	again := Decide(&r.Input)
	now, then := reflect.ValueOf(again), reflect.ValueOf(r.Decision)
	var differ []string
	for i := range now.NumField() {
		a, err := json.Marshal(now.Field(i).Interface())
		if err != nil {
			return fmt.Errorf("ha: replay: %w", err)
		}
		b, err := json.Marshal(then.Field(i).Interface())
		if err != nil {
			return fmt.Errorf("ha: replay: %w", err)
		}
		if !bytes.Equal(a, b) {
			differ = append(differ, fmt.Sprintf("%s is %s, was %s", now.Type().Field(i).Name, a, b))
		}
	}
	if differ != nil {
		return fmt.Errorf("%w: %s", ErrReplay, strings.Join(differ, "; "))
	}
	return nil
}
