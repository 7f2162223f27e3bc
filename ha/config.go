// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Config configures one [Node], the manager of a member. Cluster, Name, Engine and Store are
// required. Address is also required when there is more than one member.
type Config struct {
	// Cluster is the cluster's name in the store. It follows the same rules as a [MemberID].
	Cluster string
	// Name is this member's name, which must be unique in the cluster.
	Name MemberID
	// Address is the host:port at which the other members' servers reach this member's server.
	Address string

	// Engine runs this member's server. The manager owns it from Start to Close.
	Engine Engine
	// Store is the coordination store. It may be shared by many managers and clusters. The manager
	// does not close it.
	Store dcs.Store

	// Tags describe this member as a candidate for promotion.
	Tags Tags
	// Settings are the initial settings of a new cluster. They apply only if this manager is the first
	// to start in the cluster; otherwise the settings in the store take precedence.
	Settings Settings

	// Source makes a new cluster a standby cluster of another one: its members copy their data from
	// that cluster, and no server accepts writes until [Admin.PromoteCluster]. It applies only if
	// this is the first manager of a cluster that has no database yet.
	Source *Source

	// Shadow enables shadow mode, in which another HA tool is in charge. The manager observes and
	// reports what it would do, but does not act until [Admin.TakeOver]; see the package
	// documentation. Remove Shadow after the take-over: a manager that starts with Shadow set does
	// nothing until it has read from the store that the cluster was taken over.
	Shadow bool
	// NoInit prevents the manager from creating a database. It waits for a member that has one.
	NoInit bool
	// EmbeddedStore says that the store stops with the managers. It affects only the advice in alarms.
	EmbeddedStore bool
	// KeepServer leaves a standby's server running when the manager is closed. [Node.Leave] also
	// leaves a primary's server running.
	KeepServer bool
	// DrainTimeout is how long open transactions may take before a planned change, while proxies and Go
	// clients hold new ones. 0 selects DefaultDrainTimeout.
	DrainTimeout time.Duration

	// Watchdog, if not nil, resets the machine when the manager cannot stop its server in time.
	// WatchdogMode selects how it is used.
	Watchdog     Watchdog
	WatchdogMode WatchdogMode

	// Fencer, if not nil, fences the former primary before this member is promoted. See
	// Settings.Fencing.
	Fencer Fencer
	// Probes are custom health checks, at most MaxProbes.
	Probes []Probe
	// CheckData, if not nil, is called after each observation and returns what is known about the
	// integrity of the data. It must not wait for a check. Package ha/member sets it.
	CheckData func(Observation) DataCheck
	// CheckSource, if not nil, is called before a rejoin rewinds or replaces existing data. It
	// describes damage that the data would receive from the given member, or returns "" if there is
	// none. An error means that the result is unknown; only a forced reinit then continues, unless
	// the error wraps ErrCannotCopy. Package ha/member sets it.
	CheckSource func(ctx context.Context, source MemberID) (damage string, err error)

	// TrustsClock, if not nil, is called before each decision, and must not block. While it returns false, this manager
	// ends no pause or downtime, and starts no switchover that depends on the time of day. Package ha/member sets it.
	TrustsClock func() bool

	// Pledges is used to request fail-safe pledges from the other managers while the store is
	// unreachable. ManagerAddress is this manager's address, in the format that the other managers'
	// Pledges implementation expects. Settings.FailSafe requires both fields on all members; see also
	// [Node.Pledge].
	Pledges        PledgeAsker
	ManagerAddress string

	// Policy ranks the candidates for promotion; nil means DefaultPolicy. It must be pure, and the
	// same on all members.
	Policy Policy
	// Hook, if not nil, can veto a promotion or a switchover.
	Hook Hook
	// Events are the callbacks that the manager notifies.
	Events Events
	// Logger receives the manager's log. If it is nil, nothing is logged. For log/slog, use [SlogLogger].
	Logger *zap.Logger
}

// ErrConfig indicates an invalid configuration. The error that wraps it lists all violations.
var ErrConfig = errors.New("ha: invalid configuration")

// Validate returns one error that joins all violations, or nil if the configuration is valid.
func (c *Config) Validate() error {
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	if err := ValidateClusterName(c.Cluster); err != nil {
		bad(true, "Cluster %w", err)
	}
	if err := c.Name.Validate(); err != nil {
		bad(true, "Name %w", err)
	}
	bad(c.Engine == nil, "Engine: missing")
	bad(c.Store == nil, "Store: missing")
	if c.Address != "" {
		host, port, err := net.SplitHostPort(c.Address)
		n, perr := strconv.Atoi(port)
		bad(err != nil, "Address %q: want host:port: %w", c.Address, err)
		bad(err == nil && host == "", "Address %q: host is empty", c.Address)
		bad(err == nil && (perr != nil || n < 1 || n > 65535), "Address %q: port is not in 1..65535", c.Address)
	}
	errs = append(errs, c.Tags.validate(c.Name)...)
	bad(c.DrainTimeout < 0 || c.DrainTimeout > MaxDrainTimeout, "DrainTimeout %v: want 0 to %v", c.DrainTimeout, MaxDrainTimeout)
	bad(c.WatchdogMode > WatchdogOff, "WatchdogMode %d: no such mode", c.WatchdogMode)
	bad(c.WatchdogMode == WatchdogRequired && c.Watchdog == nil, "WatchdogMode is set to required, but Watchdog is missing")
	if f := c.Settings.Fencing; c.Fencer == nil {
		bad(f == FenceStorage || f == FenceDevice, "settings: Fencing is set to %v, but Fencer is missing", f)
	} else {
		l := c.Fencer.Level()
		bad(l != FenceStorage && l != FenceDevice, "Fencer: its level is %v, want storage or device", l)
		bad(f > l && f != FenceStopped, "settings: Fencing is set to %v, but the Fencer guarantees only %v", f, l)
	}
	bad((c.Pledges == nil) != (c.ManagerAddress == ""), "Pledges and ManagerAddress must be set together")
	bad(len(c.ManagerAddress) > maxManagerAddress, "ManagerAddress: longer than %d bytes", maxManagerAddress)
	errs = append(errs, validateProbes(c.Probes)...)
	if err := c.Settings.Validate(); err != nil {
		errs = append(errs, err)
	}
	if _, ok := c.Engine.(SyncSetter); c.Engine != nil && !ok {
		bad(c.Settings.Durability.K > 0, "settings: Durability.K %d: the engine does not support synchronous replication", c.Settings.Durability.K)
	}
	c.checkArbitration(bad)
	if c.Source != nil {
		_, ok := c.Engine.(SourceFinder)
		bad(c.Engine != nil && !ok, "Source: the engine cannot follow another cluster")
		bad(!c.Settings.Arbitration.supportsPartner(), "Source: a cluster with Arbitration %v cannot follow another one", c.Settings.Arbitration)
		_, follows := c.Engine.(StorageFollower)
		bad(c.Settings.Arbitration.sharesData() && !follows,
			"Source: a cluster with Arbitration shared storage cannot follow another one; its storage is copied instead")
		bad(c.Shadow, "Source: not allowed in shadow mode, where another HA tool is in control")
		if err := c.Source.Validate(); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrConfig, errors.Join(errs...))
}

// maxManagerAddress is the maximum length of Config.ManagerAddress in bytes.
const maxManagerAddress = 300

// Bound is the worst-case time from a fault to the next acknowledged write, by phase. It holds if
// the store responds within its timeout, an eligible member is running, and that member's server
// stays within the timeouts in the settings.
type Bound struct {
	// ServerCrash applies when the primary's server exits and its manager keeps running.
	ServerCrash Phases `json:"serverCrash"`
	// NodeCrash applies when the primary's server and manager fail together. In quorum mode it does
	// not depend on TTL.
	NodeCrash Phases `json:"nodeCrash"`
	// Switchover is measured from the moment that writes stop.
	Switchover Phases `json:"switchover"`
}

// Phases divides a worst-case time in a [Bound] into detection, decision and promotion.
type Phases struct {
	Detect  time.Duration `json:"detect"`  // until the fault is detected
	Decide  time.Duration `json:"decide"`  // until the leader lock is acquired and confirmed
	Promote time.Duration `json:"promote"` // until the server accepts writes
}

// Total is the sum of the parts.
func (p Phases) Total() time.Duration { return p.Detect + p.Decide + p.Promote }

// StoreSlack is the maximum delay between the expiry of a lease and the deletion of its keys. etcd
// checks for expired leases twice a second and counts in whole seconds.
const StoreSlack = 1500 * time.Millisecond

// Bound calculates the worst-case times for the settings. It is zero with ArbitrationDCF and
// ArbitrationStorage, where the database's own settings determine how long an election or a reform
// takes.
func (s Settings) Bound() Bound {
	if s.Arbitration.databaseElects() {
		return Bound{}
	}
	s = s.WithDefaults()
	// An election observes the server, publishes the position, waits for missing members, takes the
	// grant and rereads it. Each step but the wait is one call to the store or the engine.
	election := s.ElectionWait + 4*s.StoreLimit
	stop := 3 * s.StopLimit
	crash := Phases{Detect: s.TTL + StoreSlack, Decide: election, Promote: s.PromoteLimit}
	if s.Durability.Quorum {
		// Quorum mode does not wait for a lease. A standby polls its receiver often enough to
		// detect silence soon after SuspectAfter. The standbys then publish their suspicion, detach
		// from the old primary, and hold the election.
		crash.Detect = s.SuspectAfter + max(s.SuspectAfter/20, 20*time.Millisecond) + s.StoreLimit
		crash.Decide = s.StoreLimit + 5*s.StoreLimit + election
	}
	return Bound{
		NodeCrash: crash,
		ServerCrash: Phases{
			Detect: s.Heartbeat + s.StoreLimit, Decide: max(s.RestartLimit, 0) + stop + s.StoreLimit + election,
			Promote: s.PromoteLimit,
		},
		Switchover: Phases{Detect: s.SwitchoverLimit, Decide: s.StoreLimit + election, Promote: s.PromoteLimit},
	}
}

// Bound calculates the worst-case times for the configuration's settings. The cluster's settings in
// the store may differ; see Admin.Status.
func (c *Config) Bound() Bound { return c.Settings.Bound() }

// Hook is called before a role change. For a promotion, it runs on the member about to be promoted.
// For a switchover, it runs on the primary about to stop. An error, a timeout or a panic is a veto. The hook
// must return soon after ctx is done. With ArbitrationDCF, a switchover calls the target's hook,
// and a promotion calls none because the database has already elected its leader.
type Hook func(ctx context.Context, info HookInfo) error

// HookInfo describes the operation that a hook may veto.
type HookInfo struct {
	Phase   HookPhase
	Cluster string
	Member  MemberID // member whose manager calls the hook
	Term    Term
	To      MemberID // the next primary; for a promotion, the same as Member. Empty if the cluster becomes a standby cluster
}

// Parts of a manager's configuration may be ignored in the cluster that it joins. This is not an
// error: the store takes precedence, and the manager must still start. The ignored parts are
// reported once.

// ignoredSettings lists the configured settings that differ from the cluster's, with both values.
// Settings that the configuration leaves unset are skipped.
func ignoredSettings(given, cluster Settings) []string {
	cluster = cluster.WithDefaults()
	return settingFields.Overridden(&given, &cluster)
}

// ignored lists the configuration fields, other than Settings, that have no effect in the cluster.
// It also lists the cluster settings that have no effect on this member.
func (c *Config) ignored(records *Cluster) []string {
	var out []string
	add := func(is bool, text string) {
		if is {
			out = append(out, text)
		}
	}
	set := &records.Settings
	if c.Source != nil && records.Reign.Term != 0 {
		add(records.FollowingRev == 0, "Source: the cluster does not follow another one; Admin.FollowCluster changes that")
		add(records.FollowingRev != 0 && !reflect.DeepEqual(*c.Source, records.Following.Source), "Source: the cluster follows "+records.Following.Cluster+
			", with another configuration; Admin.FollowCluster changes that")
	}
	add(c.Policy != nil && set.Arbitration.databaseElects(), "Policy: the database elects its leader itself")
	add(c.Tags.Preferred && set.FailBack.Mode == FailBackNever, "Tags.Preferred: the cluster's FailBack is never")
	_, syncs := c.Engine.(SyncSetter)
	add(!syncs && set.Durability.K > 0,
		fmt.Sprintf("the cluster's Durability.K %d: this member's engine does not support synchronous replication, so writes to it wait for no standby",
			set.Durability.K))
	_, asks := c.Engine.(PeerAsker)
	add(!asks && set.AskPrimary, "the cluster's AskPrimary: this member's engine cannot probe other servers")
	return out
}
