// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Engine is what a manager needs from the database server of its member. An
// engine stands for one data directory on this machine and the server that
// runs on it; it does not decide who is primary.
//
// A manager calls Observe at any time, also while another method runs, and at
// most one of the other methods at a time, with one exception: Stop may be
// called while another method runs whose context has just ended, and then
// must win: when Stop has returned nil, nothing that began before it may start
// the server again.
//
// All methods honour ctx and return soon after it ends. A method that changes
// something and cannot say whether it did returns an error for which
// [Uncertain] is true. hatest.TestEngine checks this contract.
type Engine interface {
	// Observe reports what the server and its data are now and changes
	// nothing. What cannot be learned is left at its zero value and named in
	// Observation.Problem. It returns an error only when nothing at all could
	// be learned; "the server does not run" is an observation, not an error.
	Observe(ctx context.Context) (Observation, error)

	// Start starts the server in the mode of spec and returns when it
	// answers (as a standby: when it accepts connections or, where that takes
	// longer, when recovery is under way). It must not matter in which role
	// the data was before, except that data of a former primary may only be
	// started as a standby if it is not ahead of its upstream; an engine that
	// can tell returns ErrNeedsRejoin. Starting a running server in the mode it has is no error;
	// in another mode it is ErrWrongMode.
	Start(ctx context.Context, spec StartSpec) error

	// Stop makes the server not run and returns when that is certain: no
	// process of it can accept or acknowledge another write. Stopping a
	// stopped server is no error.
	Stop(ctx context.Context, how StopMode) error

	// Promote makes a running standby the primary and returns when it is
	// writable. All WAL that was received is applied before. The synchronous
	// set of spec is in force before the first write can be acknowledged.
	// An engine that finds that it cannot apply the WAL up to spec.LSN returns
	// ErrShortPromotion, and acknowledges no write.
	Promote(ctx context.Context, spec PromoteSpec) error

	// Follow makes a running standby receive its WAL from upstream, and
	// keeps that across restarts. It returns when the server has taken the
	// change, not when it streams.
	Follow(ctx context.Context, upstream Upstream) error

	// Detach makes a running standby receive its WAL from nobody, and keeps
	// that across restarts. It returns when the receiver is seen to be gone.
	Detach(ctx context.Context) error

	// Rejoin makes the data of this member a standby of upstream, whatever
	// it was before, and starts it: by following where that is enough, by
	// rewinding, or by copying upstream's data, in this order of preference.
	// An empty data directory is a copy, and so is Unserved data of another
	// database than upstream's, unless spec.NoCopy forbids it. All other data
	// of another database is refused and stays what it is, whatever spec says.
	// An interrupted Rejoin leaves data for which Observe says DataBroken,
	// until a Rejoin succeeds.
	Rejoin(ctx context.Context, spec RejoinSpec) error
}

// Abilities that an engine may have beyond [Engine]. A manager finds them by type
// assertion.
type (
	// Initialiser makes a new database in an empty data directory. Its
	// server is not started. ErrDataExists when the directory is not empty.
	// An Init that was interrupted leaves DataNone, or all of a database. An
	// engine with it remembers what it has made: Observe says Unserved, also
	// after a restart of everything, until the server is about to be started
	// as a primary, promoted, or told to follow somebody. That is forgotten
	// durably before.
	Initialiser interface {
		Init(ctx context.Context) error
	}

	// SyncSetter changes the synchronous set of a running primary and
	// returns when it is in force. Engines without it serve clusters with
	// asynchronous replication only.
	SyncSetter interface {
		SetSync(ctx context.Context, sync SyncSet) error
	}

	// Checkpointer shortens a stop that is about to come: it writes out what
	// the stop would have to write. Failure is harmless.
	Checkpointer interface {
		Checkpoint(ctx context.Context) error
	}

	// RestartChecker finds out, before a server that runs is stopped to be started again,
	// what would keep it from starting. It returns an [ErrWouldNotStart] that says what is
	// wrong and where; any other error says nothing of that.
	RestartChecker interface {
		CheckRestart(ctx context.Context) error
	}

	// PeerAsker asks the server of another member for a sign of life, over
	// another way than the one that WAL comes by: a session, as a client has
	// it. It returns nil when that server has answered as one that accepts
	// writes, or that would not let the session in and so lives, and an error in
	// any other case. It may not use more than one connection at a time, and
	// keeps none for long that nobody asks over. See Settings.AskPrimary.
	PeerAsker interface {
		AskPeer(ctx context.Context, peer Upstream) error
	}

	// RefusalAsker finds out whether the server of another member turns this one away: it
	// logs in there as the receiver of WAL does. It returns nil only when that server has
	// refused the login for its role, its password or the server's rules, and so neither
	// starts nor stops; and an error in any other case, also when it was let in. Shared says
	// that the reason is in the data that all members have, so that this member's own server
	// would refuse that login, too. A standby in quorum mode asks when its stream has ended:
	// who turns it away lives.
	RefusalAsker interface {
		AskRefusal(ctx context.Context, peer Upstream) (shared bool, err error)
	}

	// Claimer guards the data directory: Claim takes an exclusive lock that
	// the operating system frees when this process ends, and returns a text
	// that names the directory among all machines, the same after a restart.
	// ErrClaimed when another process has it. Release frees the lock.
	// With it, a manager that restarts can take over at once what its dead
	// predecessor held; without it, it waits until the lease has run out.
	Claimer interface {
		Claim(ctx context.Context) (string, error)
		Release() error
	}

	// Notifier tells when something may have changed (a process ended), so
	// that nobody waits for the next observation. Values may be merged; the
	// channel is closed when ctx ends.
	Notifier interface {
		Notify(ctx context.Context) <-chan struct{}
	}

	// ServerTaker takes over servers that another tool has set up as those of a standby
	// cluster. TakesOver says that the engine goes by Upstream.TakeOver, which no other
	// engine is told, and stays the same. A wrapper gives the answer of what it wraps.
	ServerTaker interface {
		TakesOver() bool
	}

	// NameQualifier is an engine whose standbys can use qualified names: names that no
	// other replication client has by accident, so that none counts as a synchronous
	// standby. A standby uses one only if its own engine and the primary's both support
	// it; see Upstream.Qualified and SyncSet.Qualified. The answer must not change.
	NameQualifier interface {
		QualifiesNames() bool
	}
)

var (
	// ErrNeedsRejoin: the data is ahead of its upstream or broken; only
	// Rejoin makes a standby of it.
	ErrNeedsRejoin = errors.New("ha: engine: data needs a rejoin")
	// ErrWrongMode: the server runs, in another mode than asked for.
	ErrWrongMode = errors.New("ha: engine: server runs in another mode")
	// ErrDataExists: the data directory is not empty.
	ErrDataExists = errors.New("ha: engine: data directory is not empty")
	// ErrWouldNotStart: the server runs, and would not start again.
	ErrWouldNotStart = errors.New("ha: engine: server would not start again")
	// ErrAdmitted: the server that a [RefusalAsker] has asked accepted the login. The manager
	// takes that for a sign of life, like a refusal: the standby's own receiver is late.
	ErrAdmitted = errors.New("ha: engine: the server lets this member in")
	// ErrClaimed: another process manages the data directory.
	ErrClaimed = errors.New("ha: engine: data directory is managed by another process")
)

// Uncertain reports whether the action that gave err may have happened, or
// may still happen, although it failed. A context that ended makes any action
// uncertain.
func Uncertain(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return true
	}
	var u interface{ Uncertain() bool }
	return errors.As(err, &u) && u.Uncertain()
}

// DataState says what is in a data directory.
type DataState uint8

// The states of a data directory.
const (
	DataUnknown DataState = iota // could not be learned
	DataNone                     // empty, absent, or a new database that was not finished
	DataPresent                  // a database
	DataBroken                   // part of a database: an interrupted rejoin
	DataForeign                  // something else; it is never touched
	numDataStates
)

var dataStateNames = [numDataStates]string{"unknown", "none", "present", "broken", "foreign"} // read-only

// String gives the state in lower case.
func (d DataState) String() string { return nameOf(d, dataStateNames[:]) }

// MarshalText gives the form of String.
func (d DataState) MarshalText() ([]byte, error) { return marshalName(d, dataStateNames[:]) }

// UnmarshalText reads the form of String.
func (d *DataState) UnmarshalText(text []byte) error {
	return unmarshalName(d, dataStateNames[:], text)
}

// Observation is what an engine can say about its server at one moment.
type Observation struct {
	Data     DataState `json:"data"`
	Running  bool      `json:"running"`            // a server process exists, whether it answers or not
	Answers  bool      `json:"answers"`            // it answered a question
	Role     Role      `json:"role"`               // running: its role; stopped: the role its data was left in
	Writable bool      `json:"writable"`           // a client could be told that a write is committed
	Clean    bool      `json:"clean"`              // shut down cleanly; LSN is the exact end of its WAL
	SystemID string    `json:"systemId,omitempty"` // names the database; all members of a cluster share it
	Timeline uint32    `json:"timeline"`
	// Unserved says that this engine's own Init made the data and that no
	// client can ever have written to it: nothing is lost with it. It is
	// false when in doubt.
	Unserved bool `json:"unserved,omitempty"`
	// Untaken says that another tool has set the server that runs up as one of a standby
	// cluster, as openGauss's gs_sdr does. It follows whom that tool has said, and may not be
	// promoted, until it is told to follow with Upstream.TakeOver, as a [ServerTaker] is.
	Untaken bool `json:"untaken,omitempty"`

	// LSN is the end of the WAL that this member could not lose in a crash:
	// written by a primary, received and flushed by a standby. For a stopped
	// server it is what its control file can prove. Applied is how far a
	// standby has applied the WAL.
	LSN     LSN `json:"lsn"`
	Applied LSN `json:"applied"`
	// TimelineStart is where the timeline of a primary begins; 0 when the engine cannot tell.
	TimelineStart LSN `json:"timelineStart,omitempty"`
	// Recovering says that a server which was started has not read its own WAL to the
	// end yet: LSN is less than what it has, and may have confirmed. A primary that
	// recovers from a crash does not answer meanwhile.
	Recovering bool `json:"recovering,omitempty"`
	// Unfit says why the server could not become primary at this moment,
	// although it runs: "replay is paused by hand", "max_connections 50 is below
	// the 60 that its log needs". Empty when nothing is known to be in the way.
	Unfit string `json:"unfit,omitempty"`
	// NeedsRestart says that a standby receives WAL and applies none until it is
	// started again, which a Rejoin does.
	NeedsRestart bool `json:"needsRestart,omitempty"`
	// Closed says that the server answers on open sessions but has admitted no new one for
	// several seconds, for another reason than too many clients. After Settings.HangLimit
	// the manager treats it as hung.
	Closed bool `json:"closed,omitempty"`
	// NeedsSetUp says that the engine has not configured this running primary yet, or
	// cannot read its synchronous set. The manager then calls SetSync, even with K of 0.
	NeedsSetUp bool `json:"needsSetUp,omitempty"`
	// Unconfirmed says that the primary may have acknowledged commits that Sync has not
	// confirmed. While it is set the manager obeys its lease, and a failover is not
	// recorded as safe. Warnings has the reason.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Qualified says that a standby uses its qualified name; see [NameQualifier].
	Qualified bool `json:"qualified,omitempty"`
	// Patience is the Upstream.Patience that a standby works with, or the engine's default;
	// 0 when the engine cannot tell. If it is longer than Settings.SuspectAfter, Silent does
	// not count against the upstream, and the manager calls Follow again.
	Patience time.Duration `json:"patience,omitempty"`

	Upstream  MemberID `json:"upstream,omitempty"` // whom it is configured to follow
	Address   string   `json:"address,omitempty"`  // address of that upstream, as configured
	Alias     MemberID `json:"alias,omitempty"`    // what a standby calls itself there, where that is not its member's name
	Streaming bool     `json:"streaming"`          // WAL arrives from there
	// Silent is how long nothing has come from there although it streams, and how long ago
	// there was a sign of life when a watched stream has ended; 0 also when the engine
	// cannot tell.
	Silent time.Duration `json:"silent,omitempty"`
	// Watched says that the engine pokes ([Notifier]) as soon as the stream ends, so that
	// nobody has to look for that.
	Watched bool `json:"watched,omitempty"`
	// Alarm is after how long a silence of a watched stream the engine pokes, too; 0 when
	// somebody has to look for that, and while the stream is as silent already. It is 1 ns
	// where Silent is always 0 while WAL streams, so that looking is of no use.
	Alarm     time.Duration `json:"alarm,omitempty"`
	Sync      SyncSet       `json:"sync"` // synchronous set in force on a primary
	Receivers []Receiver    `json:"receivers,omitempty"`
	// Hears says that Receiver.Silent is never too short: the standby was connected, and
	// told something, no longer ago than that. Engines that leave it false cannot tell, and
	// a primary that takes over waits longer until it calls itself the one for writes.
	Hears bool `json:"hears,omitempty"`

	PendingRestart bool `json:"pendingRestart,omitempty"` // a changed setting waits for a restart
	// Capacity is what the server has room for; zero when the engine cannot tell.
	// Configured is what its files say, where that is something else: it takes a
	// restart. KeepsRoom says that it takes more, because the WAL of this standby was
	// written with more room than that.
	Capacity   Capacity `json:"capacity,omitzero"`
	Configured Capacity `json:"configured,omitzero"`
	KeepsRoom  bool     `json:"keepsRoom,omitempty"`

	// LogicalSlots are the names of the logical replication slots that subscribers can use
	// when this server is the primary, sorted and separated by spaces.
	LogicalSlots string `json:"logicalSlots,omitempty"`
	// ForeignTimeline is the highest timeline in the WAL archive that a server outside the
	// cluster has begun, if it is not below this server's; otherwise 0.
	ForeignTimeline uint32 `json:"foreignTimeline,omitempty"`

	Problem string `json:"problem,omitempty"` // what could not be learned, and why
	// Warnings are conditions of the server that need an operator but do not make the
	// member unfit. A warning is cleared when an observation no longer has it.
	Warnings Warnings `json:"warnings,omitzero"`
	// WritesRefused says why a primary that is Writable rejects its clients' writes, for
	// example because sessions start read-only. It only raises [AlarmWritesBlocked].
	WritesRefused string `json:"writesRefused,omitempty"`
	// WaitingCommit identifies the commit that has waited longest for synchronous standbys.
	// Only its equality between observations matters. Empty for none or unknown.
	WaitingCommit string `json:"waitingCommit,omitempty"`
	// Repeated says that the server refused the query, so that LSN and Receivers are those
	// of an earlier observation.
	Repeated bool `json:"repeated,omitempty"`
	// Backlog is the WAL that the server cannot remove yet.
	Backlog WALBacklog `json:"backlog,omitzero"`

	// Group is what the server says of the group that elects its leader by
	// itself; nil when it does not answer, or is in none.
	Group *Group `json:"group,omitempty"`

	// Storage is what the host says of the storage that all members share; nil
	// when they share none.
	Storage *Attachment `json:"storage,omitempty"`
}

// WALBacklog is the WAL that a server keeps for others.
type WALBacklog struct {
	ArchiveFiles int   `json:"archiveFiles,omitempty"` // WAL files that wait for the archive
	SlotBytes    Bytes `json:"slotBytes,omitempty"`    // held by the replication slot that is furthest behind
}

// Receiver is a standby as its upstream sees it.
type Receiver struct {
	Member    MemberID `json:"member"`
	Streaming bool     `json:"streaming"` // connected and caught up enough to stream
	Sync      bool     `json:"sync"`      // counts for synchronous commits
	Flushed   LSN      `json:"flushed"`
	Applied   LSN      `json:"applied"`
	// Silent is how long nothing has come from it although it streams; 0 also when
	// the engine cannot tell. An engine that repeats what a server said before, because it
	// refuses the question, adds the time since: a primary goes by it (W3).
	Silent time.Duration `json:"silent,omitempty"`
}

// SyncSet is a synchronous set: a commit is acknowledged when K of Members
// have flushed it. K of zero is asynchronous replication. Members are sorted.
// With fewer members than K nothing can be acknowledged; engines must make
// writes wait then, and may not fall back to asynchronous replication.
type SyncSet struct {
	K       int        `json:"k"`
	Members []MemberID `json:"members,omitempty"`
	// Qualified are the Members that count only under their qualified names, sorted; see
	// [NameQualifier]. The others count only under their plain names.
	Qualified []MemberID `json:"qualified,omitempty"`
}

// Equal reports whether both sets demand the same.
func (s SyncSet) Equal(o SyncSet) bool {
	return s.K == o.K && slices.Equal(s.Members, o.Members)
}

// Has reports whether m is a member of the set.
func (s SyncSet) Has(m MemberID) bool { return slices.Contains(s.Members, m) }

// String writes the set as "ANY 1 (m2,m3)", and "async" for K of zero.
func (s SyncSet) String() string {
	if s.K == 0 {
		return "async"
	}
	names := make([]string, len(s.Members))
	for i, m := range s.Members {
		names[i] = string(m)
	}
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(names, ","))
}

// Upstream is where a standby gets its WAL from. Address is host:port; user,
// password and certificates are the engine's business. The zero Upstream is
// nobody: the standby waits.
type Upstream struct {
	Member  MemberID `json:"member,omitempty"`
	Address string   `json:"address,omitempty"`
	// Patience is how long the upstream may be silent before the standby gives
	// the connection up; 0 leaves it to the engine. A standby asks a silent
	// upstream for a sign of life before, so that Observation.Silent stays
	// well below it while the upstream lives.
	Patience time.Duration `json:"patience,omitempty"`
	// As is what the standby calls itself there, where that is not its member's
	// name: to a server of another cluster, "cluster/member". No member can have
	// such a name, so it never counts for that cluster's synchronous set.
	As string `json:"as,omitempty"`
	// TakeOver lets the engine take over a server that another tool has set up as one of a
	// standby cluster ([Observation].Untaken): by its records this cluster is one, or was
	// promoted in the place of its partner. Without it such a server is left as it is. Only
	// a [ServerTaker] is told, also with an Upstream that is nobody otherwise.
	TakeOver bool `json:"takeOver,omitempty"`
	// Qualified asks the standby to use its qualified name; see [NameQualifier].
	Qualified bool `json:"qualified,omitempty"`
}

// StartMode says as what a server is started.
type StartMode uint8

// The modes of starting.
const (
	StartStandby StartMode = iota
	StartPrimary
)

var startModeNames = [...]string{"standby", "primary"} // read-only

// String gives the mode in lower case.
func (m StartMode) String() string { return nameOf(m, startModeNames[:]) }

// MarshalText gives the form of String.
func (m StartMode) MarshalText() ([]byte, error) { return marshalName(m, startModeNames[:]) }

// UnmarshalText reads the form of String.
func (m *StartMode) UnmarshalText(text []byte) error {
	return unmarshalName(m, startModeNames[:], text)
}

// StartSpec says how to start a server.
type StartSpec struct {
	Mode     StartMode `json:"mode"`
	Upstream Upstream  `json:"upstream"` // for a standby; the zero value waits for a Follow
	Term     Term      `json:"term"`     // for a primary: the term it is started in
	Sync     SyncSet   `json:"sync"`     // for a primary: in force before the first write
	// Timeline is, for a standby, the timeline of the cluster's last primary according to
	// the store, or 0 if that is unknown. The upstream's own timeline takes precedence.
	Timeline uint32 `json:"timeline,omitempty"`
}

// StopMode says how to stop a server.
type StopMode uint8

// The modes of stopping, gentlest first.
const (
	// StopFast ends sessions, sends the rest of the WAL to the standbys and
	// writes a checkpoint.
	StopFast StopMode = iota
	// StopImmediate leaves the WAL as it is; the next start recovers.
	StopImmediate
	// StopKill ends the processes whatever they do.
	StopKill
)

var stopModeNames = [...]string{"fast", "immediate", "kill"} // read-only

// String gives the mode in lower case.
func (m StopMode) String() string { return nameOf(m, stopModeNames[:]) }

// MarshalText gives the form of String.
func (m StopMode) MarshalText() ([]byte, error) { return marshalName(m, stopModeNames[:]) }

// UnmarshalText reads the form of String.
func (m *StopMode) UnmarshalText(text []byte) error { return unmarshalName(m, stopModeNames[:], text) }

// PromoteSpec says what a promotion must carry.
type PromoteSpec struct {
	Term Term `json:"term"` // stored by engines that can
	// Timeline is the number that the new timeline should have, if it is above
	// all that this member knows of: no other promotion of the cluster has it.
	// 0 leaves it to the engine.
	Timeline uint32  `json:"timeline,omitempty"`
	Sync     SyncSet `json:"sync"` // in force before the first write
	// LSN is the position with which the member won the election. It may lie inside a record
	// that never arrived completely.
	LSN LSN `json:"lsn,omitempty"`
}

// RejoinSpec says how a member comes back.
type RejoinSpec struct {
	Upstream Upstream `json:"upstream"`
	Term     Term     `json:"term"`
	// NoCopy forbids throwing the data away when following and rewinding are
	// not enough: Rejoin then returns ErrNeedsRejoin.
	NoCopy bool `json:"noCopy,omitempty"`
	// Copy asks for a copy although following or rewinding may be enough: the
	// data is not trusted. It cannot be asked for together with NoCopy.
	Copy bool `json:"copy,omitempty"`
	// GivenUp is the system identifier of a database that may be replaced although it is
	// not the upstream's; empty for none. See [FollowSpec].Replace.
	GivenUp string `json:"givenUp,omitempty"`
	// Reviewer is consulted by a [WALSaver] before it discards WAL. Without one it saves the
	// WAL and continues.
	Reviewer WALReviewer `json:"-"`
}
