// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Kind is a database product.
type Kind string

// The supported databases.
const (
	PostgreSQL Kind = "postgresql"
	OpenGauss  Kind = "opengauss"
	MySQL      Kind = "mysql"
	MariaDB    Kind = "mariadb"
)

// Role is what a server does in its cluster. It is empty if the server has never been probed.
type Role string

// The roles. A replica of a replica is a [Replica] too; see [Snapshot.Depth].
const (
	Primary     Role = "primary"      // has no upstream, or is the leader of a replication group
	Replica     Role = "replica"      // follows an upstream or a group leader
	MainStandby Role = "main-standby" // openGauss: follows the primary of another site
)

// Failure is the reason why a probe failed. It is empty if the probe succeeded.
type Failure string

// The reasons for a failed probe.
const (
	Refused     Failure = "refused"     // the host is reachable, but nothing is listening on the port
	Unreachable Failure = "unreachable" // timeout, no route, or the connection was lost
	Unresolved  Failure = "unresolved"  // the host name cannot be resolved
	Denied      Failure = "denied"      // the server rejected the credentials
	Unavailable Failure = "unavailable" // the server answered with an error: starting, stopping, out of connections
	Foreign     Failure = "foreign"     // the responding server is of another kind or belongs to another cluster
	NotAllowed  Failure = "not-allowed" // outside the allowed networks; no connection was attempted
)

// Manager is the software that runs a cluster. It is empty if none was recognized.
type Manager string

// The recognized managers.
const (
	Gausskit Manager = "gausskit"
	Patroni  Manager = "patroni"
	CM       Manager = "cm"
)

// Member is the state of one server, as read by a probe. After a failed probe, Failure and Error
// are set and all other fields keep the values of the last successful probe, whose time is in Seen.
// A Member's slices and maps are shared between snapshots and must not be modified.
type Member struct {
	// Set by the collector.

	Address string        `json:"address"`           // host:port; the member's key in a snapshot
	Aliases []string      `json:"aliases,omitempty"` // other addresses of the same server
	Parent  string        `json:"parent,omitempty"`  // address of the member that this one follows or last followed
	Seen    time.Time     `json:"seen,omitzero"`     // start of the last successful probe
	Took    time.Duration `json:"took_ns,omitempty"` // duration of the last successful probe
	Failure Failure       `json:"failure,omitempty"`
	Error   string        `json:"error,omitempty"`
	// FailedSince is the time at which the current series of failed probes began. It is reset when
	// the result of [Member.Down] changes.
	FailedSince time.Time `json:"failed_since,omitzero"`

	// Set by the driver.

	// ID identifies the server: two addresses have the same ID only if they reach the same server.
	// It may change at a restart.
	ID string `json:"id,omitempty"`
	// SystemID is shared by all physical copies of a database. MySQL and MariaDB have none.
	SystemID string `json:"system_id,omitempty"`
	// Name is the name under which the upstream lists this member, such as its application_name.
	Name    string    `json:"name,omitempty"`
	Kind    Kind      `json:"kind,omitempty"`
	Version string    `json:"version,omitempty"` // starts with major.minor, such as "8.4.2"
	Started time.Time `json:"started,omitzero"`  // when the server started; changes at a restart
	DataDir string    `json:"data_dir,omitempty"`
	Role    Role      `json:"role,omitempty"`
	State   string    `json:"state,omitempty"` // as reported by the server, such as "Need repair (Disconnected)"
	// Writable reports whether the server accepts writes from ordinary users.
	Writable bool    `json:"writable"`
	Manager  Manager `json:"manager,omitempty"`
	Term     uint64  `json:"term,omitempty"` // openGauss only

	Received Position `json:"received,omitzero"` // position of all changes received, including those not yet applied
	Applied  Position `json:"applied,omitzero"`  // on a primary, equal to Received
	Purged   Position `json:"purged,omitzero"`   // the part of the log that the server can no longer send

	Upstream    *Upstream    `json:"upstream,omitempty"` // nil on a primary
	Downstreams []Downstream `json:"downstreams,omitempty"`
	// Sources lists the replication channels of a MySQL or MariaDB replica that has several, of
	// which Upstream is the one within the cluster. On a primary, it lists the channels that the
	// server still has: a link from a read-only co-primary, or a leftover.
	Sources []Upstream `json:"sources,omitempty"`
	// Peers are the addresses of other members that are listed in the server's configuration or in
	// its group.
	Peers   []string `json:"peers,omitempty"`
	Sync    Sync     `json:"sync,omitzero"`
	Group   *Group   `json:"group,omitempty"`
	Binlog  *Binlog  `json:"binlog,omitempty"` // MySQL and MariaDB only
	Slots   []Slot   `json:"slots,omitempty"`
	Archive *Archive `json:"archive,omitempty"` // nil if archiving is off
	Events  *Events  `json:"events,omitempty"`  // nil unless the server runs scheduled events

	// Hindrance is a passing condition that would delay or prevent the promotion of a replica, as a
	// clause such as "its connections are exhausted".
	Hindrance string `json:"hindrance,omitempty"`
	Labels    Labels `json:"labels,omitzero"`

	// NeedsRebuild is set if the server cannot replicate until it gets a new copy of the data. It
	// holds the reason that the server reports.
	NeedsRebuild string `json:"needs_rebuild,omitempty"`
	// Settings are the parameters that should be equal on all members of a cluster.
	Settings map[string]string `json:"settings,omitempty"`
	// MissingRights lists SQL statements that would grant the monitoring user the privileges that
	// it lacks.
	MissingRights []string `json:"missing_rights,omitempty"`
	// MissingRecoveryRights is like MissingRights, for the privileges that only a recovery needs.
	MissingRecoveryRights []string `json:"missing_recovery_rights,omitempty"`
}

// Up reports whether the last probe succeeded.
func (m *Member) Up() bool { return m.Failure == "" }

// Down reports whether the last probe failed because the connection was refused or the server was
// unreachable. Such a server may still be running. If the server returned an error or was not
// contacted, both Up and Down return false.
func (m *Member) Down() bool { return m.Failure == Refused || m.Failure == Unreachable }

// Receiving reports whether the member is up and is receiving changes from its upstream.
func (m *Member) Receiving() bool {
	return m.Up() && m.Upstream != nil && m.Upstream.State == Streaming && !m.Upstream.Silent()
}

// Replicating reports whether the member is receiving and also applies what it receives.
func (m *Member) Replicating() bool { return m.Receiving() && m.Upstream.Applying }

// LinkState is the state of a replica's receiver. It is empty if the probe lacks the privilege to
// read the state.
type LinkState string

// The states of a receiver.
const (
	Streaming  LinkState = "streaming"
	Connecting LinkState = "connecting" // not connected, and retrying
	Stopped    LinkState = "stopped"    // stopped by an operator or by [Operator.Detach]
	Failed     LinkState = "failed"     // stopped by an error
)

// Upstream is a replica's view of its replication link.
type Upstream struct {
	Address  string    `json:"address,omitempty"` // host:port that the replica connects to; empty if unknown
	ID       string    `json:"id,omitempty"`      // the upstream's Member.ID, if the replica knows it
	Channel  string    `json:"channel,omitempty"` // MySQL and MariaDB: the name of the channel
	State    LinkState `json:"state,omitempty"`
	Error    string    `json:"error,omitempty"` // the receiver's last error
	Applying bool      `json:"applying"`
	// ApplyError is the error that stopped the applier.
	ApplyError string `json:"apply_error,omitempty"`
	Slot       string `json:"slot,omitempty"`
	// FixedTimeline reports that a PostgreSQL standby cannot follow a promotion, because its
	// recovery_target_timeline is not latest.
	FixedTimeline bool `json:"fixed_timeline,omitempty"`
	// Acknowledges reports whether the replica sends acknowledgements. See [Sync.Admits].
	Acknowledges bool          `json:"acknowledges"`
	Delay        time.Duration `json:"delay_ns,omitempty"` // configured apply delay
	Lag          time.Duration `json:"lag_ns,omitempty"`   // age of the oldest change that is not applied
	// Heartbeat is the longest interval between two messages from a healthy upstream; 0 if unknown.
	Heartbeat time.Duration `json:"heartbeat_ns,omitempty"`
	// Silence is the time since the last message. A driver that cannot read that time sets
	// Heartbeats instead. The collector then measures how long Heartbeats and Member.Received have
	// stayed the same.
	Silence    time.Duration `json:"silence_ns,omitempty"`
	Heartbeats uint64        `json:"heartbeats,omitempty"`
}

// Silent reports whether the upstream has missed two heartbeats.
func (u *Upstream) Silent() bool { return u.Heartbeat > 0 && u.Silence > 2*u.Heartbeat }

// Downstream is a server's view of a connected replica.
type Downstream struct {
	// Addresses lists the possible addresses of the replica, most likely first. There may be
	// several, because a server often knows its replica's host but not the port. The collector adds
	// a member only for an address that responds.
	Addresses []string `json:"addresses,omitempty"`
	ID        string   `json:"id,omitempty"`     // the replica's Member.ID, if the server knows it
	Name      string   `json:"name,omitempty"`   // the replica's Member.Name
	Member    string   `json:"member,omitempty"` // set by the collector: the replica's Member.Address
	Streaming bool     `json:"streaming"`
	// Synchronous reports whether the replica's acknowledgements currently count for commits.
	Synchronous bool     `json:"synchronous"`
	Flushed     Position `json:"flushed,omitzero"`
	Slot        string   `json:"slot,omitempty"`
	// Lag is the replica's lag as the server measures it. The collector copies it to [Upstream].Lag.
	Lag time.Duration `json:"lag_ns,omitempty"`
	// Error explains why the replica was not found at its most likely address. The collector sets
	// it if Member is empty.
	Error     string `json:"error,omitempty"`
	OtherSite bool   `json:"other_site,omitempty"` // the replica is the main standby of another site
}

// Sync describes the synchronous or semi-synchronous replication of a server.
type Sync struct {
	// Required is the number of acknowledgements that a commit waits for; 0 means asynchronous.
	Required int `json:"required"`
	// Names lists the replicas that may acknowledge commits. If it is empty or "*", any replica may.
	Names []string `json:"names,omitempty"`
	// Setting is the raw value that the server reports, such as the value of
	// synchronous_standby_names.
	Setting   string `json:"setting,omitempty"`
	Connected int    `json:"connected"` // number of connected replicas that are allowed to acknowledge commits
	Waiting   int    `json:"waiting"`   // commits that are waiting for an acknowledgement
	// LongestWait is the age of the oldest waiting commit; 0 if the server does not report it.
	LongestWait time.Duration `json:"longest_wait_ns,omitempty"`
	// FellBack reports that commits currently return without the required acknowledgements.
	FellBack bool `json:"fell_back,omitempty"`
	// Unacknowledged counts the commits that returned without the required acknowledgements since
	// the server started.
	Unacknowledged uint64 `json:"unacknowledged,omitempty"`
	// Gaps lists the settings that allow a commit to return before the required number of replicas
	// have it.
	Gaps []string `json:"gaps,omitempty"`
	// Fixed reports that Setting comes from the server's command line, so no operation can change it.
	Fixed bool `json:"fixed,omitempty"`
	// Waits reports that a commit waits indefinitely for its acknowledgements. It is needed only if
	// there are Gaps, because strict replication always waits.
	Waits bool `json:"waits,omitempty"`
}

// Strict reports whether every acknowledged commit is on at least the required number of replicas.
func (s Sync) Strict() bool { return s.Required > 0 && !s.FellBack && len(s.Gaps) == 0 }

// Admits reports whether the acknowledgements of a direct replica can count towards synchronous
// commits. It assumes that they can count if the replica's name or upstream connection is unknown.
func (s Sync) Admits(m *Member) bool {
	if s.Required == 0 || (m.Upstream != nil && !m.Upstream.Acknowledges) {
		return false
	}
	if len(s.Names) == 0 || m.Name == "" {
		return true
	}
	return slices.ContainsFunc(s.Names, func(name string) bool { return name == "*" || strings.EqualFold(name, m.Name) })
}

// GroupKind is a form of clustering in which the servers choose their own primary.
type GroupKind string

// The kinds of groups.
const (
	DCF              GroupKind = "dcf"
	SharedStorage    GroupKind = "shared-storage"
	GroupReplication GroupKind = "group-replication"
	Galera           GroupKind = "galera"
)

// Group is a server's view of its group. The other members are in [Member].Peers.
type Group struct {
	Kind      GroupKind `json:"kind"`
	Name      string    `json:"name,omitempty"`
	Role      string    `json:"role,omitempty"` // as reported by the server, such as "FOLLOWER"
	Size      int       `json:"size,omitempty"`
	HasQuorum bool      `json:"has_quorum"`
	Minority  bool      `json:"minority,omitempty"` // DCF's minority mode is on
}

// Binlog holds the replication settings of MySQL and MariaDB.
type Binlog struct {
	ServerID    uint32 `json:"server_id"`
	Enabled     bool   `json:"enabled"`
	LogsApplied bool   `json:"logs_applied"`        // log_replica_updates
	Format      string `json:"format,omitempty"`    // ROW, MIXED or STATEMENT
	GTIDMode    string `json:"gtid_mode,omitempty"` // empty on MariaDB
	UsesGTID    bool   `json:"uses_gtid"`           // whether the server connects by GTID (replica) or assigns GTIDs (primary)
	Filtered    bool   `json:"filtered,omitempty"`  // replication filters are set
	File        string `json:"file,omitempty"`
	Offset      uint64 `json:"offset,omitempty"`
	// Channels is the number of replication sources. If there are several, see Member.Sources.
	Channels int `json:"channels,omitempty"`
	// RetryWindow is how long a receiver tries to reconnect before it gives up; 0 if unknown.
	RetryWindow time.Duration `json:"retry_window_ns,omitempty"`
	// WritableAtStart reports that the server would accept writes after a restart.
	WritableAtStart bool `json:"writable_at_start,omitempty"`
	// ReadOnlyAtStart reports that the server would reject writes after a restart. If neither this
	// nor WritableAtStart is set, the server does not reveal how it would start.
	ReadOnlyAtStart bool `json:"read_only_at_start,omitempty"`
	// CanPersist reports that the account may store a setting for the next start without applying it.
	CanPersist bool `json:"can_persist,omitempty"`
	// NoSemiSync reports that the server lacks the plugin that makes a primary wait for replicas.
	NoSemiSync bool `json:"no_semi_sync,omitempty"`
	// TLS holds the options of the replica's channel. A server without a channel reports none, and
	// the caller of [Operator.Follow] may fill them in for the new channel.
	TLS ChannelTLS `json:"tls,omitzero"`
}

// ChannelTLS holds the TLS options of a MySQL or MariaDB channel. Paths refer to the replica's host.
type ChannelTLS struct {
	Enabled  bool   `json:"enabled,omitempty"`
	Verify   bool   `json:"verify,omitempty"` // the replica checks the source's host name
	CA       string `json:"ca,omitempty"`
	CAPath   string `json:"ca_path,omitempty"`
	Cert     string `json:"cert,omitempty"`
	Key      string `json:"key,omitempty"`
	CRL      string `json:"crl,omitempty"`
	CRLPath  string `json:"crl_path,omitempty"`
	Cipher   string `json:"cipher,omitempty"`
	Versions string `json:"versions,omitempty"`
}

// Events describes the enabled scheduled events of a MySQL or MariaDB server.
type Events struct {
	Names []string `json:"names,omitempty"` // the first few that the account may see, as schema.name
	// Unfenced reports that the events would continue to write after [Operator.Fence], because the
	// account may not stop the scheduler.
	Unfenced bool `json:"unfenced,omitempty"`
}

// Slot is a replication slot.
type Slot struct {
	Name     string    `json:"name"`
	Logical  bool      `json:"logical,omitempty"`
	Active   bool      `json:"active"`
	Retained wal.Bytes `json:"retained,omitzero"`
	Lost     bool      `json:"lost,omitempty"` // the WAL that the slot needs has been removed
}

// Archive is the state of WAL archiving.
type Archive struct {
	Failing    bool   `json:"failing"`
	FailedFile string `json:"failed_file,omitempty"`
}
