// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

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
	// promotable, or by a forced failover that names it.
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
	// Origin identifies the member's timeline in the same way as [Reign].Origin.
	Origin string `json:"origin,omitempty"`
	// RecoveryTime estimates a standby's replay of its backlog, or a primary's restart after a crash; 0 if unknown.
	RecoveryTime time.Duration `json:"recoveryTime,omitempty"`
	// Short is nonzero if the server lost WAL in a restart, and holds the position that it had applied
	// before. Until the server is back at that position, the member withholds its final position from
	// elections that must preserve confirmed writes.
	Short LSN `json:"short,omitempty"`
	// Reached is the furthest position that the member has replayed as a standby. It is set only
	// while Applied does not show that position, as during a restart or after a replay from an archive.
	Reached Reached `json:"reached,omitzero"`
	// LastLed is the member's last known position as the latest primary. It is set only while LSN may
	// be lower, as after a crash or on a replaced host, so that elections can still measure the standbys' lag.
	LastLed LSN `json:"lastLed,omitempty"`
	// ShortVotes is true if the member won an election with the position in Short but could not
	// replay its WAL that far. The member then reports that position as LSN and votes with it, but
	// cannot be promoted.
	ShortVotes bool `json:"shortVotes,omitempty"`
	// Suspect is the primary's term if this member has received nothing from that primary for
	// SuspectAfter, and 0 otherwise. It is used only in quorum mode.
	Suspect Term `json:"suspect,omitempty"`
	// Final is the term of the election for which this member has reported its final WAL position, or
	// 0. The position (Timeline and LSN) was read after the member saw that the leader lock was gone. In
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
	// HasClients is true if the database has elected this member, and clients take part in its planned changes.
	HasClients bool `json:"hasClients,omitempty"`
	// Drained is the ID of the request for which those clients are holding their transactions.
	Drained string `json:"drained,omitempty"`
	// Backups describes the backups that this member's host has a record of.
	Backups Backups `json:"backups,omitzero"`
	// EmbeddedStore is true if the members run the store themselves. Older releases do not report it.
	EmbeddedStore bool `json:"embeddedStore,omitempty"`
	// StoreVoters is complete only on a primary or a main standby; see [Node.SetStoreVoters].
	StoreVoters StoreVoters `json:"storeVoters,omitzero"`
	// Copy is set while the data directory is being copied from another member.
	Copy CopyProgress `json:"copy,omitzero"`
	// Work is the long job that the manager is running, if any; see [Node.BeginWork].
	Work Work `json:"work,omitzero"`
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
	// UnfitFor is copied from the member's [Observation], unless another reason would remain.
	UnfitFor time.Duration `json:"unfitFor,omitempty"`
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
	// CanHaltAnyMode is true if it also does so with DCF, with shared storage and in a standby cluster.
	CanHaltAnyMode bool `json:"canHaltAnyMode,omitempty"`
	// CustomPolicy is true if the manager ranks candidates with its own [Policy]. Older releases do not report it.
	CustomPolicy bool `json:"customPolicy,omitempty"`
	// DataCheck is the result of the latest check of the member's data.
	DataCheck DataCheck `json:"dataCheck,omitzero"`
	// Group is the member's status in its DCF group (ArbitrationDCF).
	Group GroupStatus `json:"group,omitzero"`
	// Saves is true if the manager keeps a copy of the records on disk; see [RecordSaver]. Forked
	// is true if a store recovery has found diverged histories and this copy is on the [Fork]. It is also
	// true if the member has saved records, and neither they nor the store show its timeline.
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
	// ProblemCode identifies the kind of Problem, and does not change with its wording. Managers of
	// earlier releases leave it empty.
	ProblemCode string `json:"problemCode,omitempty"`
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
