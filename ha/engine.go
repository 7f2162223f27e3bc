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

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Engine is the interface through which a manager controls its member's database server. An engine
// represents one local data directory and the server that runs on it. It does not decide which
// member is primary.
//
// The server must replicate a log: elections compare the members' timelines and log positions, and a standby that
// reports no progress is never elected. For a service without such data, use a plain leader election instead.
//
// A manager may call Observe at any time, even while another method is running. It calls the other
// methods one at a time, with one exception: Stop may be called while a method whose context has
// just been cancelled is still running. Stop must then take precedence: once Stop has returned nil,
// no earlier call may start the server again.
//
// All methods must return soon after ctx is done, with an error that wraps the context's error. If
// ctx is already done, a method other than Observe returns such an error and changes nothing, even
// if it has nothing to do. [Uncertain] is true for these errors. It must also be true for any other
// error after which the change may have taken effect.
//
// [Observation] lists the fields that an engine must fill. hatest.TestEngine checks this contract,
// and the module's examples/ownengine is a minimal engine that passes.
type Engine interface {
	// Observe reports the current state of the server and its data, and changes nothing. For an idle
	// standby, two results differ only in Silent. Fields that cannot be determined keep their zero
	// value and are named in Observation.Problem. It returns an error only if nothing could be
	// determined. A stopped server is an observation, not an error, and so is one that has not
	// responded when ctx expires.
	Observe(ctx context.Context) (Observation, error)

	// Start starts the server in spec.Mode and returns when it responds. For a standby, Start returns
	// as soon as the server accepts connections or is performing recovery. It recovers a server that
	// was killed, and fails on an empty directory. If the server is already running, Start returns nil
	// for the same mode and ErrWrongMode for another.
	//
	// The data may have had either role. Starting a standby's data as a primary is a promotion, and
	// begins a higher timeline. Start returns ErrNeedsRejoin, and leaves the server stopped, if the
	// data is DataBroken, or if a former primary has WAL that spec.Upstream lacks.
	Start(ctx context.Context, spec StartSpec) error

	// Stop stops the server and returns once none of its processes can accept or acknowledge
	// another write. Stopping a stopped server is not an error. Only StopFast leaves the data Clean,
	// and StopKill must also stop a frozen server.
	Stop(ctx context.Context, how StopMode) error

	// Promote makes a running standby the primary and returns when it is writable. It applies all
	// received WAL first, and begins a higher timeline. The synchronous set in spec must be in effect
	// before the first write can be acknowledged. An engine that cannot apply the WAL up to spec.LSN
	// returns ErrShortPromotion, and acknowledges no write.
	Promote(ctx context.Context, spec PromoteSpec) error

	// Follow configures a running standby to receive WAL from upstream, which may be another standby.
	// The change persists across restarts. Follow returns when the server has applied the change; it
	// does not wait for streaming.
	Follow(ctx context.Context, upstream Upstream) error

	// Detach disconnects a running standby from its upstream, and returns once it has verified that
	// the WAL receiver is gone. Detaching a detached standby is not an error. The change persists
	// across restarts, until Follow, Rejoin or Start gives the standby an upstream.
	Detach(ctx context.Context) error

	// Rejoin turns this member's data into a standby of spec.Upstream, whatever its previous role and
	// whether or not the server is running, and starts the server. What it does depends on the data:
	//
	//   - The same database follows the upstream if possible, and is otherwise rewound. A copy of the
	//     upstream's data is the last resort; a former primary that has only extra WAL must not need one.
	//   - An empty directory gets a copy, even with spec.NoCopy, because nothing is discarded.
	//   - A different database is replaced only if it is Unserved, or spec.GivenUp names it. Otherwise
	//     Rejoin fails and leaves the data untouched, even with spec.Copy.
	//
	// Rejoin keeps the data if the upstream is not running. If it is interrupted while the data is
	// incomplete, Observe reports DataBroken, and the server stays stopped, until a Rejoin succeeds.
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
	// effect, also for statements that are already running. On a standby it returns ErrWrongMode. Engines
	// that do not implement this interface support only asynchronous replication.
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
	// The holder may repeat Claim. Release releases the lock, if this engine holds it. With a Claimer, a
	// restarted manager can immediately take over what its dead predecessor held; without one, it
	// waits for the lease to expire.
	Claimer interface {
		Claim(ctx context.Context) (string, error)
		Release() error
	}

	// Notifier signals the server's exit, and any other possible change, so that the manager need not
	// wait for the next observation. Signals may be coalesced. The channel is closed when ctx is done.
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
	ErrNeedsRejoin = errors.New("the data directory needs a rejoin")
	// ErrWrongMode means that the server is running in a different mode than requested.
	ErrWrongMode = errors.New("the server is running in a different mode than requested")
	// ErrDataExists means that the data directory is not empty.
	ErrDataExists = errors.New("data directory is not empty")
	// ErrWouldNotStart means that the server is running but would fail to restart.
	ErrWouldNotStart = errors.New("server would not start again")
	// ErrAdmitted means that the server checked by a [RefusalAsker] accepted the login. Like a
	// rejection, this proves that the server is running; the standby's own receiver is just slow to
	// reconnect.
	ErrAdmitted = errors.New("the server accepts this member's login")
	// ErrClaimed means that another process manages the data directory.
	ErrClaimed = errors.New("data directory is managed by another process")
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
	return fmt.Sprintf("ANY %d (%s)", s.K, strings.Join(display.Strings(s.Members), ","))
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
	// Awaited says that commits wait until this standby streams, so queries must not delay its replay.
	// It implies that the upstream is the primary, or is being promoted.
	Awaited bool `json:"awaited,omitempty"`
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
func (m StartMode) String() string { return enum.StoredName(m, startModeNames[:]) }

// MarshalText returns the same text as String.
func (m StartMode) MarshalText() ([]byte, error) { return enum.Marshal(m, startModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *StartMode) UnmarshalText(text []byte) error {
	return enum.Unmarshal(m, startModeNames[:], text)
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
	// Confirmed is a position up to which the server had flushed WAL, or 0. It can lie inside a record.
	// If the server's WAL ends earlier, an engine should return [ErrLostWAL].
	Confirmed LSN `json:"confirmed,omitempty"`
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
func (m StopMode) String() string { return enum.StoredName(m, stopModeNames[:]) }

// MarshalText returns the same text as String.
func (m StopMode) MarshalText() ([]byte, error) { return enum.Marshal(m, stopModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *StopMode) UnmarshalText(text []byte) error {
	return enum.Unmarshal(m, stopModeNames[:], text)
}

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
	// NoCopy forbids replacing existing data. If following and rewinding are not enough, Rejoin returns
	// ErrNeedsRejoin.
	NoCopy bool `json:"noCopy,omitempty"`
	// Copy forces a copy because the data is not trusted, even if following or rewinding would be
	// enough. Rejoin fails if NoCopy is also set.
	Copy bool `json:"copy,omitempty"`
	// GivenUp is the system identifier of a local database that may be overwritten even though it
	// differs from the upstream's. It is empty if there is none. See [FollowSpec].Replace.
	GivenUp string `json:"givenUp,omitempty"`
	// Reviewer is consulted before a [WALSaver] discards WAL. If Reviewer is nil, the engine saves the
	// WAL and continues.
	Reviewer WALReviewer `json:"-"`

	// Evidence provides the manager's other checks, so they stay in force if Reviewer is wrapped or replaced.
	// It is ignored if Reviewer is nil. Default: Reviewer, if that implements RejoinEvidence.
	Evidence RejoinEvidence `json:"-"`
}
