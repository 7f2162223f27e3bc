// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/internal/message/enum"
)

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
func (d DataState) String() string { return enum.StoredName(d, dataStateNames[:]) }

// MarshalText returns the same text as String.
func (d DataState) MarshalText() ([]byte, error) { return enum.Marshal(d, dataStateNames[:]) }

// UnmarshalText parses the text that String returns.
func (d *DataState) UnmarshalText(text []byte) error {
	return enum.Unmarshal(d, dataStateNames[:], text)
}

// Observation is the state of an engine's server at one moment.
//
// Every [Engine] must fill these fields:
//
//   - Always: Data and Running, and Problem if anything could not be determined, as for a hung server.
//   - For DataPresent, even if the server is stopped: SystemID, Role, Timeline, LSN and Clean, and a
//     standby's Upstream and Address. Timeline and LSN are never 0.
//   - For a running server: Answers, and Recovering until LSN covers all its WAL.
//   - For a running primary: Writable, even while commits wait for standbys, and Receivers.
//   - For a running standby: Applied and Streaming. If the upstream has sent nothing for
//     [Upstream].Patience, either Streaming is false or Silent shows that time. Without
//     Receivers, the promotion of a standby cluster cannot see that its standbys have all WAL, and waits longer.
//
// A [SyncSetter] also fills Sync and [Receiver].Sync, an [Initialiser] Unserved, a [GroupMember] Group,
// and a [StorageMember] Storage. All other fields are optional.
type Observation struct {
	Data     DataState `json:"data"`
	Running  bool      `json:"running"`            // a server process exists, whether or not it responds
	Answers  bool      `json:"answers"`            // the server responded to a query
	Role     Role      `json:"role"`               // the server's current role, or its last role if it is stopped
	Writable bool      `json:"writable"`           // the server could acknowledge a commit
	Clean    bool      `json:"clean"`              // shut down cleanly; LSN is the exact end of its WAL, unless a DCF leader is still exiting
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
	// OwnEnd is where a standby's own WAL ended when it started. It is set only if the standby has
	// replayed further WAL from an archive, and has not streamed since. That WAL does not show which
	// writes the standby had confirmed, because it may have been restored from a snapshot.
	OwnEnd LSN `json:"ownEnd,omitempty"`
	// ConfirmedByOther is a position that another server has confirmed under this member's name, and that
	// this server lacks, or cannot tell from WAL that it has written itself. The member then counts as one that has lost WAL.
	ConfirmedByOther LSN `json:"confirmedByOther,omitempty"`
	// RecoveryTime estimates how long a standby needs to replay the WAL that it has received, or a
	// primary to restart after a crash, or a DCF group to replace its leader. It is 0 if unknown, and must not change on an idle server.
	RecoveryTime time.Duration `json:"recoveryTime,omitempty"`
	// TimelineStart is where the server's timeline begins, or 0 if unknown.
	TimelineStart LSN `json:"timelineStart,omitempty"`
	// Recovering is true until a started server has read its own WAL to the end. Until then, LSN is
	// too low: the server really has more WAL, and may already have confirmed that WAL to its
	// upstream. A primary does not respond during crash recovery.
	Recovering bool `json:"recovering,omitempty"`
	// Unfit explains why the running server could not become primary now, for example because
	// replay is paused or max_connections is lower than its WAL requires. It is empty if no
	// obstacle is known.
	Unfit string `json:"unfit,omitempty"`
	// UnfitFor is set if the engine withdraws Unfit once the server has had no upstream for this long, so that it is
	// promoted as a last resort. Only the forecast uses it.
	UnfitFor time.Duration `json:"unfitFor,omitempty"`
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
	// value 1 ns means that polling is useless, because the Silent field of a streaming standby is 0
	// until the engine signals.
	Alarm     time.Duration `json:"alarm,omitempty"`
	Sync      SyncSet       `json:"sync"` // synchronous set in effect on a primary
	Receivers []Receiver    `json:"receivers,omitempty"`
	// UnnamedSyncK is the number of standbys that a primary's commits wait for, if another tool has configured a
	// set that Sync cannot express, such as "*". It affects only the plan of a take-over.
	UnnamedSyncK int `json:"unnamedSyncK,omitempty"`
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
	// ProblemCode optionally identifies the kind of Problem or, without one, of Unfit; see [MemberStatus].ProblemCode.
	ProblemCode string `json:"problemCode,omitempty"`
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
	// Backups describes the backups that this host has a record of.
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
	// time, because a primary relies on this value.
	Silent time.Duration `json:"silent,omitempty"`
}
