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

// Engine is the interface through which a manager controls its member's database server. An engine
// represents one local data directory and the server that runs on it. It does not decide which
// member is primary.
//
// A manager may call Observe at any time, even while another method is running. It calls the other
// methods one at a time, with one exception: Stop may be called while a method whose context has
// just been cancelled is still running. Stop must then take precedence: once Stop has returned nil,
// no earlier call may start the server again.
//
// All methods must return soon after ctx is done. A method that cannot determine whether its change
// took effect returns an error for which [Uncertain] is true. hatest.TestEngine checks this
// contract.
type Engine interface {
	// Observe reports the current state of the server and its data, and changes nothing. Fields
	// that cannot be determined keep their zero value and are named in Observation.Problem. It
	// returns an error only if nothing could be determined; a stopped server is an observation, not
	// an error.
	Observe(ctx context.Context) (Observation, error)

	// Start starts the server in spec.Mode and returns when it responds. For a standby, Start returns
	// as soon as the server accepts connections or is performing recovery. The previous role of the
	// data must not matter, with one exception: a former primary that is ahead of its upstream must
	// not start as a standby. An engine that detects this case returns ErrNeedsRejoin. If the server
	// is already running, Start returns nil for the same mode and ErrWrongMode for another.
	Start(ctx context.Context, spec StartSpec) error

	// Stop stops the server and returns once none of its processes can accept or acknowledge
	// another write. Stopping a stopped server is not an error.
	Stop(ctx context.Context, how StopMode) error

	// Promote makes a running standby the primary and returns when it is writable. It applies all
	// received WAL first. The synchronous set in spec must be in effect before the first write can
	// be acknowledged. An engine that cannot apply the WAL up to spec.LSN returns
	// ErrShortPromotion, and acknowledges no write.
	Promote(ctx context.Context, spec PromoteSpec) error

	// Follow configures a running standby to receive WAL from upstream. The change persists across
	// restarts. Follow returns when the server has applied the change; it does not wait for
	// streaming.
	Follow(ctx context.Context, upstream Upstream) error

	// Detach disconnects a running standby from its upstream. The change persists across restarts.
	// Detach returns once it has verified that the WAL receiver is gone.
	Detach(ctx context.Context) error

	// Rejoin turns this member's data into a standby of upstream, whatever its previous role, and
	// starts the server. If possible, the server simply follows the upstream. Otherwise Rejoin rewinds
	// the data or, as a last resort, copies the upstream's data. Unless spec.NoCopy is set, Rejoin
	// also makes a copy if the data directory is empty or holds a different database that is marked
	// Unserved. If the directory holds a different database without that mark, Rejoin fails and leaves
	// the data untouched, regardless of spec. After an interrupted Rejoin, Observe reports DataBroken
	// until a Rejoin succeeds.
	Rejoin(ctx context.Context, spec RejoinSpec) error
}

// Optional capabilities of an [Engine]. A manager detects them by type assertion.
type (
	// Initialiser creates a database in an empty data directory, without starting the server. It
	// returns ErrDataExists if the directory is not empty. An interrupted Init leaves either
	// DataNone or a complete database. Observe then reports Unserved, even after the engine
	// restarts. The engine must clear that flag durably before the server is started as a primary,
	// promoted, or given an upstream.
	Initialiser interface {
		Init(ctx context.Context) error
	}

	// SyncSetter changes the synchronous set of a running primary and returns when the new set is in
	// effect. Engines that do not implement this interface support only asynchronous replication.
	SyncSetter interface {
		SetSync(ctx context.Context, sync SyncSet) error
	}

	// Checkpointer shortens an upcoming stop by writing a checkpoint in advance. A failure is
	// harmless.
	Checkpointer interface {
		Checkpoint(ctx context.Context) error
	}

	// RestartChecker checks whether a running server would start again. It is called before the
	// server is stopped for a restart. If the start would fail, it returns an [ErrWouldNotStart]
	// that names the problem and its location. Any other error means that the check was
	// inconclusive.
	RestartChecker interface {
		CheckRestart(ctx context.Context) error
	}

	// PeerAsker checks whether another member's server is alive, using a client session instead of
	// the replication connection. It returns nil if that server responds as a writable server or
	// rejects the session, which also proves that it is running. Otherwise it returns an error. It
	// must use at most one connection at a time, and must not keep an idle one for long. See
	// Settings.AskPrimary.
	PeerAsker interface {
		AskPeer(ctx context.Context, peer Upstream) error
	}

	// RefusalAsker checks whether another member's server rejects logins from this member. The
	// check logs in the same way as the WAL receiver. It returns nil only if the login was rejected
	// because of the role, the password or the access rules, which shows that the server is neither
	// starting nor stopping. In all other cases it returns an error, even if the login succeeded.
	// The result named "shared" is true if the cause of the rejection is in the replicated data, so
	// that this member's own server would also reject the login. A standby in quorum mode runs this
	// check when its stream has ended, because a rejection proves that the primary is running.
	RefusalAsker interface {
		AskRefusal(ctx context.Context, peer Upstream) (shared bool, err error)
	}

	// Claimer locks the data directory. Claim takes an exclusive lock that the operating system
	// releases when this process exits. It returns an identifier for the directory that is unique
	// across machines and stable across restarts, or ErrClaimed if another process holds the lock.
	// Release releases the lock. With a Claimer, a restarted manager can immediately take over what
	// its dead predecessor held; without one, it waits for the lease to expire.
	Claimer interface {
		Claim(ctx context.Context) (string, error)
		Release() error
	}

	// Notifier signals a possible change, such as a process exit, so that the manager need not wait
	// for the next observation. Signals may be coalesced. The channel is closed when ctx is done.
	Notifier interface {
		Notify(ctx context.Context) <-chan struct{}
	}

	// ServerTaker takes over servers that another tool has configured for a standby cluster.
	// TakesOver reports whether the engine honours Upstream.TakeOver. The manager sets that field only
	// for engines that honour it. The answer must not change. A wrapper returns the answer of the
	// engine that it wraps.
	ServerTaker interface {
		TakesOver() bool
	}

	// NameQualifier is an engine whose standbys can use qualified names. Another replication client
	// cannot have such a name by accident, so no other client is counted as a synchronous standby. A
	// standby uses a qualified name only if its own engine and the primary's both support it; see
	// Upstream.Qualified and SyncSet.Qualified. QualifiesNames must always return the same result.
	// On a primary that another tool has configured, SetSync waits for the standbys to change their names.
	NameQualifier interface {
		QualifiesNames() bool
	}
)

var (
	// ErrNeedsRejoin means that the data is broken or ahead of its upstream, so only Rejoin can
	// turn it into a standby.
	ErrNeedsRejoin = errors.New("ha: engine: the data directory needs a rejoin")
	// ErrWrongMode means that the server is running in a different mode than requested.
	ErrWrongMode = errors.New("ha: engine: the server is running in a different mode than requested")
	// ErrDataExists means that the data directory is not empty.
	ErrDataExists = errors.New("ha: engine: data directory is not empty")
	// ErrWouldNotStart means that the server is running but would fail to restart.
	ErrWouldNotStart = errors.New("ha: engine: server would not start again")
	// ErrAdmitted means that the server checked by a [RefusalAsker] accepted the login. Like a
	// rejection, this proves that the server is running; the standby's own receiver is just slow to
	// reconnect.
	ErrAdmitted = errors.New("ha: engine: the server accepts this member's login")
	// ErrClaimed means that another process manages the data directory.
	ErrClaimed = errors.New("ha: engine: data directory is managed by another process")
)

// Uncertain reports whether the action that failed with err may have taken effect, or may still
// take effect later. A cancelled or expired context makes any action uncertain.
func Uncertain(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return true
	}
	var u interface{ Uncertain() bool }
	return errors.As(err, &u) && u.Uncertain()
}

// DataState describes the contents of a data directory.
type DataState uint8

// The states of a data directory.
const (
	DataUnknown DataState = iota // could not be determined
	DataNone                     // empty, absent, or a new database that was not finished
	DataPresent                  // a database
	DataBroken                   // an incomplete database, left by an interrupted rejoin
	DataForeign                  // other contents, which are never modified
	numDataStates
)

var dataStateNames = [numDataStates]string{"unknown", "none", "present", "broken", "foreign"} // read-only

// String returns the state in lower case.
func (d DataState) String() string { return nameOf(d, dataStateNames[:]) }

// MarshalText returns the same text as String.
func (d DataState) MarshalText() ([]byte, error) { return marshalName(d, dataStateNames[:]) }

// UnmarshalText parses the text that String returns.
func (d *DataState) UnmarshalText(text []byte) error {
	return unmarshalName(d, dataStateNames[:], text)
}

// Observation is the state of an engine's server at one moment.
type Observation struct {
	Data     DataState `json:"data"`
	Running  bool      `json:"running"`            // a server process exists, whether or not it responds
	Answers  bool      `json:"answers"`            // the server responded to a query
	Role     Role      `json:"role"`               // the server's current role, or its last role if it is stopped
	Writable bool      `json:"writable"`           // the server could acknowledge a commit
	Clean    bool      `json:"clean"`              // shut down cleanly; LSN is the exact end of its WAL
	SystemID string    `json:"systemId,omitempty"` // identifies the database; the same on all members
	Timeline uint32    `json:"timeline"`
	// Unserved is true if this engine's Init created the data and no client can have written to it,
	// so discarding it loses nothing. It is false when in doubt.
	Unserved bool `json:"unserved,omitempty"`
	// Untaken is true if another tool, such as openGauss's gs_sdr, has configured the running
	// server for a standby cluster. The server keeps that tool's upstream and must not be promoted
	// until the manager passes Upstream.TakeOver to an engine that implements [ServerTaker].
	Untaken bool `json:"untaken,omitempty"`

	// LSN is the end of the WAL that would survive a crash: written by a primary, or received and
	// flushed by a standby. For a stopped server it is the position that the WAL is known to have
	// reached, according to the control file. Applied is a standby's replay position.
	LSN     LSN `json:"lsn"`
	Applied LSN `json:"applied"`
	// TimelineStart is where a primary's timeline begins, or 0 if unknown.
	TimelineStart LSN `json:"timelineStart,omitempty"`
	// Recovering is true until a started server has read its own WAL to the end. Until then, LSN is
	// too low: the server really has more WAL, and may already have confirmed that WAL to its
	// upstream. A primary does not respond during crash recovery.
	Recovering bool `json:"recovering,omitempty"`
	// Unfit explains why the running server could not become primary now, for example because
	// replay is paused or max_connections is lower than its WAL requires. It is empty if no
	// obstacle is known.
	Unfit string `json:"unfit,omitempty"`
	// NeedsRestart is true if a standby receives WAL but cannot apply it until the server is
	// restarted. Rejoin performs that restart.
	NeedsRestart bool `json:"needsRestart,omitempty"`
	// Closed is true if the server responds on open sessions but has accepted no new session for
	// several seconds. Rejections because of too many clients do not count. After Settings.HangLimit
	// the manager treats the server as hung.
	Closed bool `json:"closed,omitempty"`
	// NeedsSetUp says that the engine has not configured this running primary yet, or cannot read its
	// synchronous set. The manager then calls SetSync, even if K is 0.
	NeedsSetUp bool `json:"needsSetUp,omitempty"`
	// Unconfirmed is true if the primary may have acknowledged commits without confirmation from the
	// standbys in Sync. While it is set the primary may accept writes only as long as its lease is
	// valid, and a failover is not recorded as safe. The Warnings field gives the reason.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Qualified says that a standby uses its qualified name; see [NameQualifier].
	Qualified bool `json:"qualified,omitempty"`
	// Patience is the Upstream.Patience value in effect on a standby, which may be the engine's
	// default. It is 0 if unknown. If the value exceeds Settings.SuspectAfter, the manager calls
	// Follow again and does not use the Silent field to detect an upstream failure.
	Patience time.Duration `json:"patience,omitempty"`

	Upstream  MemberID `json:"upstream,omitempty"` // configured upstream
	Address   string   `json:"address,omitempty"`  // address of the upstream, as configured
	Alias     MemberID `json:"alias,omitempty"`    // the standby's name at the upstream, if not its member name
	Streaming bool     `json:"streaming"`          // WAL arrives from the upstream
	// Silent is the time since the last message from the upstream. It is reported while the standby is
	// streaming and, if Watched is true, also after the stream has ended. It is 0 if unknown.
	Silent time.Duration `json:"silent,omitempty"`
	// Watched is true if the engine signals ([Notifier]) as soon as the stream ends, so the manager
	// need not poll for that.
	Watched bool `json:"watched,omitempty"`
	// Alarm is how long a watched stream must be silent before the engine signals the manager. It is
	// 0 if the manager has to poll, or if the stream has already been silent that long. The special
	// value 1 ns means that polling is useless, because the Silent field is always 0 while the standby
	// streams.
	Alarm     time.Duration `json:"alarm,omitempty"`
	Sync      SyncSet       `json:"sync"` // synchronous set in effect on a primary
	Receivers []Receiver    `json:"receivers,omitempty"`
	// Hears is true if the engine guarantees that each standby was connected and sent a message
	// within the time reported in Receiver.Silent. Without this guarantee, a new primary waits
	// longer before reporting that it accepts writes.
	Hears bool `json:"hears,omitempty"`

	PendingRestart bool `json:"pendingRestart,omitempty"` // a changed setting requires a restart
	// Capacity holds the server's limits, or zero if unknown. Configured holds the limits in its
	// configuration files, if they differ from Capacity; applying the configured limits requires a
	// restart. KeepsRoom is true if a restart is not enough, because this standby's WAL was written
	// with higher limits.
	Capacity   Capacity `json:"capacity,omitzero"`
	Configured Capacity `json:"configured,omitzero"`
	KeepsRoom  bool     `json:"keepsRoom,omitempty"`

	// LogicalSlots lists the logical replication slots that subscribers can use when this server is
	// the primary. The names are sorted and separated by spaces.
	LogicalSlots string `json:"logicalSlots,omitempty"`
	// Admits lists the hosts that are configured to replicate from this server, separated by
	// spaces. It is empty if the engine keeps no such list.
	Admits string `json:"admits,omitempty"`
	// ForeignTimeline is the highest timeline that a server outside the cluster has created in the WAL
	// archive. It is 0 if there is none, or if that timeline is lower than this server's.
	ForeignTimeline uint32 `json:"foreignTimeline,omitempty"`

	// OtherManager names another HA tool that has a session on the server, such as "Patroni". It
	// prevents a take-over, and otherwise raises [AlarmOtherManager].
	OtherManager string `json:"otherManager,omitempty"`

	Problem string `json:"problem,omitempty"` // what could not be determined, and why
	// Unresponsive is true if Problem says only that the server is starting, recovering or hung.
	Unresponsive bool `json:"unresponsive,omitempty"`
	// Warnings are conditions of the server that need an operator but do not make the
	// member unfit. A warning is cleared when an observation no longer has it.
	Warnings Warnings `json:"warnings,omitzero"`
	// WritesRefused says why a primary that is Writable rejects its clients' writes, for
	// example because sessions start read-only. The field's only effect is to raise
	// [AlarmWritesBlocked].
	WritesRefused string `json:"writesRefused,omitempty"`
	// WaitingCommit identifies the commit that has waited longest for synchronous standbys. The
	// manager only checks whether the value changes between observations. It is empty if no commit
	// is known to be waiting.
	WaitingCommit string `json:"waitingCommit,omitempty"`
	// Repeated says that the server refused the query, so LSN and Receivers are copied from an earlier
	// observation.
	Repeated bool `json:"repeated,omitempty"`
	// Backlog is the WAL that the server cannot remove yet.
	Backlog WALBacklog `json:"backlog,omitzero"`
	// Usage describes the server's WAL archiving, replication slots and connections.
	Usage ServerUsage `json:"usage,omitzero"`
	// Backups describes the backups that were taken on this host.
	Backups Backups `json:"backups,omitzero"`
	// Copy is set while the data directory is being copied from another member.
	Copy CopyProgress `json:"copy,omitzero"`
	// ServerProduct is the database product that ServerVersion refers to: "PostgreSQL" or "openGauss".
	ServerProduct string `json:"serverProduct,omitempty"`
	// ServerVersion is the version of the running server, such as "18.1". It is empty while the server
	// does not respond.
	ServerVersion string `json:"serverVersion,omitempty"`

	// DataCheck is set by the manager, from Config.CheckData.
	DataCheck DataCheck `json:"dataCheck,omitzero"`

	// Group is the state of the server's consensus group, as the server reports it. It is nil if
	// the server does not respond or is not in a group.
	Group *Group `json:"group,omitempty"`

	// Storage is the host's view of the shared storage, or nil if there is none.
	Storage *Attachment `json:"storage,omitempty"`
}

// WALBacklog is the WAL that a server keeps because the archive or a replication slot still needs
// it.
type WALBacklog struct {
	ArchiveFiles int   `json:"archiveFiles,omitempty"` // WAL files that wait for the archive
	SlotBytes    Bytes `json:"slotBytes,omitempty"`    // WAL retained by the replication slot that is furthest behind
}

// Receiver is a standby as its upstream sees it.
type Receiver struct {
	Member    MemberID `json:"member"`
	Streaming bool     `json:"streaming"` // connected and caught up enough to stream
	Sync      bool     `json:"sync"`      // counts for synchronous commits
	Flushed   LSN      `json:"flushed"`
	Applied   LSN      `json:"applied"`
	// Silent is the time since the last message from a streaming standby, or 0 if unknown. If the
	// server refuses the query and the engine repeats an earlier result, it must add the elapsed
	// time, because a primary relies on this value (W3).
	Silent time.Duration `json:"silent,omitempty"`
}

// SyncSet is a synchronous set: a commit is acknowledged once K of Members have flushed it. K of
// zero means asynchronous replication. Members are sorted. With fewer than K members nothing can be
// acknowledged; engines must then block writes, and must not fall back to asynchronous replication.
type SyncSet struct {
	K       int        `json:"k"`
	Members []MemberID `json:"members,omitempty"`
	// Qualified is the sorted list of the Members that must connect with their qualified names to
	// count as synchronous standbys; see [NameQualifier]. The other members must connect with their
	// plain names.
	Qualified []MemberID `json:"qualified,omitempty"`
}

// Equal reports whether both sets have the same K and Members.
func (s SyncSet) Equal(o SyncSet) bool {
	return s.K == o.K && slices.Equal(s.Members, o.Members)
}

// Has reports whether m is a member of the set.
func (s SyncSet) Has(m MemberID) bool { return slices.Contains(s.Members, m) }

// String formats the set as "ANY 1 (m2,m3)", or "async" if K is zero.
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

// Upstream is the server from which a standby receives WAL. Address is host:port; the engine
// supplies the user, password and certificates. The zero value means no upstream: the standby
// waits.
type Upstream struct {
	Member  MemberID `json:"member,omitempty"`
	Address string   `json:"address,omitempty"`
	// Patience is how long the upstream may be silent before the standby drops the connection; 0
	// selects the engine's default. The standby pings a silent upstream before then, so
	// Observation.Silent stays well below Patience while the upstream is alive.
	Patience time.Duration `json:"patience,omitempty"`
	// As is the name that the standby uses at the upstream, if it differs from the member name. For
	// a server of another cluster it is "cluster/member". Because this form is not a valid member
	// name, the standby never counts toward that cluster's synchronous set.
	As string `json:"as,omitempty"`
	// TakeOver allows the engine to take over a server that another tool has configured for a
	// standby cluster ([Observation].Untaken). It is set if the records show that this is a standby
	// cluster, or that it was promoted to replace its partner. If TakeOver is false, the engine leaves
	// such a server unchanged. The manager sets the field only if the engine is a [ServerTaker], and
	// may set it when all other fields are empty.
	TakeOver bool `json:"takeOver,omitempty"`
	// Qualified asks the standby to use its qualified name; see [NameQualifier].
	Qualified bool `json:"qualified,omitempty"`
}

// StartMode is the role in which a server starts.
type StartMode uint8

// The start modes.
const (
	StartStandby StartMode = iota
	StartPrimary
)

var startModeNames = [...]string{"standby", "primary"} // read-only

// String returns the mode in lower case.
func (m StartMode) String() string { return nameOf(m, startModeNames[:]) }

// MarshalText returns the same text as String.
func (m StartMode) MarshalText() ([]byte, error) { return marshalName(m, startModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *StartMode) UnmarshalText(text []byte) error {
	return unmarshalName(m, startModeNames[:], text)
}

// StartSpec holds the parameters of Engine.Start.
type StartSpec struct {
	Mode     StartMode `json:"mode"`
	Upstream Upstream  `json:"upstream"` // for a standby; if zero, the standby waits for a call to Follow
	Term     Term      `json:"term"`     // for a primary: the term it is started in
	Sync     SyncSet   `json:"sync"`     // for a primary: the synchronous set to apply before the first write
	// Timeline applies only to a standby. It is the timeline of the cluster's last primary according
	// to the store, or 0 if that is unknown. The upstream's own timeline takes precedence.
	Timeline uint32 `json:"timeline,omitempty"`
}

// StopMode selects how a server is stopped.
type StopMode uint8

// The stop modes, gentlest first.
const (
	// StopFast ends sessions, sends the rest of the WAL to the standbys and
	// writes a checkpoint.
	StopFast StopMode = iota
	// StopImmediate stops without a checkpoint; the next start runs crash recovery.
	StopImmediate
	// StopKill kills the server's processes.
	StopKill
)

var stopModeNames = [...]string{"fast", "immediate", "kill"} // read-only

// String returns the mode in lower case.
func (m StopMode) String() string { return nameOf(m, stopModeNames[:]) }

// MarshalText returns the same text as String.
func (m StopMode) MarshalText() ([]byte, error) { return marshalName(m, stopModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *StopMode) UnmarshalText(text []byte) error { return unmarshalName(m, stopModeNames[:], text) }

// PromoteSpec holds the parameters of Engine.Promote.
type PromoteSpec struct {
	Term Term `json:"term"` // the new primary's term; stored by engines that support terms
	// Timeline is the number to use for the new timeline, provided that it is higher than every
	// timeline that this member knows. No other promotion in the cluster uses this number. If it is 0,
	// the engine chooses a number.
	Timeline uint32  `json:"timeline,omitempty"`
	Sync     SyncSet `json:"sync"` // synchronous set that must be in effect before the first write
	// LSN is the position with which the member won the election. It may lie inside a record
	// that never arrived completely.
	LSN LSN `json:"lsn,omitempty"`
}

// RejoinSpec holds the parameters of Engine.Rejoin.
type RejoinSpec struct {
	Upstream Upstream `json:"upstream"`
	Term     Term     `json:"term"`
	// NoCopy forbids discarding the data. If following and rewinding are not enough, Rejoin returns
	// ErrNeedsRejoin.
	NoCopy bool `json:"noCopy,omitempty"`
	// Copy forces a copy because the data is not trusted, even if following or rewinding would be
	// enough. It cannot be combined with NoCopy.
	Copy bool `json:"copy,omitempty"`
	// GivenUp is the system identifier of a local database that may be overwritten even though it
	// differs from the upstream's. It is empty if there is none. See [FollowSpec].Replace.
	GivenUp string `json:"givenUp,omitempty"`
	// Reviewer is consulted before a [WALSaver] discards WAL. If Reviewer is nil, the engine saves the
	// WAL and continues.
	Reviewer WALReviewer `json:"-"`
}
