// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"encoding/json"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha/internal/fields"
)

// Settings are shared by all members of a cluster. They are kept in the store and can be changed
// while the cluster runs, with Admin.SetConfig. A zero field takes its default. The table in
// docs/reference/cluster-settings.md is generated from the field comments.
type Settings struct {
	// TTL is the lifetime of the primary's lease in the store. In lease mode, the other members
	// wait for the lease to expire before they replace a lost primary. etcd rounds it up to whole
	// seconds, and to at least two. An existing session keeps its old value. Default 5 s.
	TTL time.Duration
	// Margin is a safety margin: a primary starts to stop its server this long before its lease could
	// expire. The margin must cover the shutdown and clock drift. Default TTL/5.
	Margin time.Duration
	// Heartbeat is the interval at which an idle manager renews its lease and checks its server.
	// Default TTL/3.
	Heartbeat time.Duration
	// StoreLimit is the timeout for one request to the store. Default TTL/5.
	StoreLimit time.Duration
	// StopLimit is the timeout for a graceful shutdown of a server that must stop accepting writes.
	// When it expires, the server is stopped immediately. Default Margin/3.
	StopLimit time.Duration
	// ElectionWait is how long an election waits for running members that have not yet reported
	// their WAL position. If the failover could lose writes that such a member has, the election waits
	// up to PromoteLimit. Default 500 ms.
	ElectionWait time.Duration
	// PromoteLimit is how long a promotion may make no progress before another member is promoted
	// instead. Replaying received WAL counts as progress. Default 60 s or StoreLimit, whichever is
	// longer.
	PromoteLimit time.Duration
	// RestartLimit is how long a crashed primary may take to restart in place before another member is
	// promoted. The value -1ns fails over as soon as the crash is detected. Unless a value is set, the server
	// is not restarted if a failover loses nothing and is at least a second faster. Default 10 s.
	//
	// In Go, use [AtOnce] for that value.
	RestartLimit time.Duration
	// HangLimit is how long the primary's server may be unresponsive before another member is
	// promoted. Default 10 s.
	HangLimit time.Duration
	// SwitchoverLimit is the timeout for a switchover, from the request until the old primary has
	// stopped. Default 30 s or StoreLimit, whichever is longer.
	SwitchoverLimit time.Duration
	// RejoinAfter is how long a standby may fail to stream from a healthy primary before
	// its data is rewound or copied. Default 15 s.
	RejoinAfter time.Duration

	// ParentSettle is how long a preferred upstream must be healthy before a cascade standby switches to it.
	// Default 10 s.
	//
	// A cascade standby prefers the member named in its parent tag, and prefers a standby to the primary. If
	// the current upstream is lost, the switch is immediate. If the current upstream is unavailable but may
	// recover, the cascade standby waits for this time or RejoinAfter/4, whichever is shorter.
	ParentSettle time.Duration
	// CascadeWaits makes cascade standbys wait, instead of streaming from the primary, when no standby can be
	// their upstream. Rewinds and copies always use the primary. Default false.
	//
	// A cascade standby whose upstream is promoted keeps streaming from it until a standby is available.
	CascadeWaits bool

	// SuspectAfter is how long a standby waits for a message from the primary's server before
	// suspecting a failure. It applies in quorum mode. Default 1 s.
	SuspectAfter time.Duration

	// AskPrimary makes a standby in quorum mode suspect a silent primary only if a query also goes unanswered
	// for SuspectAfter. A primary that answers but sends no WAL gets an additional HangLimit. Default false.
	//
	// The query is sent after half of SuspectAfter without contact. It does not delay failover when the server
	// or its host is down.
	//
	// The engine must implement [PeerAsker].
	AskPrimary bool

	// FailSafe lets a primary in lease mode keep accepting writes during a store outage, as long as every other
	// member agrees not to be promoted; see docs/start/fail-safe.md. Default false.
	//
	// The primary stops if any member is unreachable or its manager is down. It is not allowed in quorum mode.
	FailSafe bool

	// Arbitration selects the mechanism that decides which member accepts writes: the leader lock
	// in the store (grant), the database's own DCF group, or the lock on shared storage. It cannot
	// be changed while the cluster runs. Default ArbitrationGrant.
	Arbitration Arbitration
	// Durability says when a write is acknowledged. Default asynchronous.
	Durability Durability
	// Fencing is the minimum level of fencing that the former primary must be under before another
	// member is promoted. Even a forced failover is refused below that level. "stopped" allows only
	// planned changes; "storage" and "device" need a fencing device on each member; "watchdog"
	// needs a watchdog and lease mode. When it is not set, the mode determines the level: "lease"
	// or "locked out". Default FenceNone.
	//
	// In Go, a fencing device is a [Fencer] that can confirm the required level.
	Fencing FenceLevel
	// MaxLag limits promotion with asynchronous replication: a member can be promoted only if it is at
	// most this far behind the primary's last known position. A synchronous standby that stays further
	// behind is removed from the synchronous set, provided that enough others keep up. Default 16 MiB.
	MaxLag Bytes
	// MaxLagTime is the maximum time by which a member may lag and still be promoted with asynchronous
	// replication. The lost writes can span this limit plus one Heartbeat and the store's latency. A lagging
	// member is never promoted if its manager started after the primary failed. 0 means no limit. Default 0.
	//
	// The primary reports its WAL position once per Heartbeat. The lag is the time between the moment the
	// member last reached the reported position and the primary's final report.
	MaxLagTime time.Duration
	// FailBack controls whether members tagged Preferred get the primary role back. Default never.
	FailBack FailBack

	// FailoverLimit is the maximum number of automatic failovers within FailoverWindow. If another
	// failover would exceed the limit, the cluster pauses until the oldest failover leaves the
	// window or an operator resumes the cluster. Role changes that an operator requested or
	// approved do not count. Unless a value is set, a failover that provably loses nothing is only
	// delayed: the first beyond the limit by 4 s, and later ones by 8 s. -1 means no limit. Default 3.
	FailoverLimit int
	// FailoverWindow is the period over which failovers, and repeated failures of one member, are
	// counted. Default 1 h.
	FailoverWindow time.Duration
	// PromoteCoolDown is the period after a failed promotion during which that member is promoted
	// only as a last resort. Default 2 min.
	PromoteCoolDown time.Duration
	// CrashCoolDown is how long a member is promoted only as a last resort after it has twice crashed as the
	// primary within FailoverWindow, and failed to restart in place. Default 10 min.
	CrashCoolDown time.Duration
	// HangCoolDown is how long a member is promoted only as a last resort after it has twice hung as the
	// primary within FailoverWindow. Default 10 min.
	HangCoolDown time.Duration
	// Approve makes each automatic failover wait for an operator's approval (gausskit approve).
	// No approval is needed when an operator requests the role change, or when the last primary
	// resumes its role. Default false.
	//
	// In Go, call [Admin.Approve].
	Approve bool
}

// Durability determines when a write is acknowledged, and therefore which writes a failover can
// lose.
type Durability struct {
	// K is the number of standbys that must flush a commit before it is acknowledged. With 1 or
	// more, a failover loses no acknowledged write, and commits block while fewer standbys than
	// that are streaming. With 0, replication is asynchronous, and a failover can lose up to about
	// MaxLag of acknowledged WAL. Default 0.
	K int
	// Quorum enables quorum mode, in which the synchronous standbys, rather than the expiry of a
	// lease, determine whether the primary has failed. The primary then keeps running during a store
	// outage, and a failover does not wait for a lease to expire. Default false.
	Quorum bool
	// Degrade is how long commits may block for lack of standbys before they are acknowledged with
	// fewer confirmations, or with none. The required number is restored automatically as standbys
	// return. The number is never lowered during a store outage. With 0, commits wait indefinitely.
	// Default 0.
	//
	// A standby counts when its manager is running and its server is streaming, within MaxLag. A
	// later failover does not lose writes that standbys confirmed. Writes that were acknowledged
	// without confirmation are only as safe as with asynchronous replication. Until enough standbys
	// have those writes, the reduced durability is reported by the status, by
	// [Events.DurabilityChanged] and by a [SyncRule] with K of 0. In quorum mode a failover depends on
	// the lease during that time, as in lease mode.
	Degrade time.Duration
	// Spread requires commits to be confirmed by standbys in a different zone (tags.zone) than the
	// primary's. If too few streaming standbys are known to be in other zones, the remaining
	// standbys may also confirm commits, so that writes continue. The primary's status reports this
	// fallback. Default false.
	//
	// See [MemberStatus].Narrow.
	Spread bool
}

// durabilityText is the text form of Durability.
type durabilityText struct {
	K       int                 `json:"k"`
	Quorum  bool                `json:"quorum,omitempty"`
	Degrade fields.DurationText `json:"degrade,omitempty"`
	Spread  bool                `json:"spread,omitempty"`
}

// MarshalJSON writes Degrade as a duration string such as "30s".
func (d Durability) MarshalJSON() ([]byte, error) {
	return json.Marshal(durabilityText{K: d.K, Quorum: d.Quorum, Degrade: fields.DurationText(fields.FormatDuration(d.Degrade)), Spread: d.Spread})
}

// UnmarshalJSON reads the output of MarshalJSON. Unknown keys are an error.
func (d *Durability) UnmarshalJSON(text []byte) error {
	var t durabilityText
	if err := fields.DecodeStrictly(text, &t); err != nil {
		return err
	}
	degrade, err := fields.ParseDuration("degrade", string(t.Degrade))
	if err == nil {
		*d = Durability{K: t.K, Quorum: t.Quorum, Degrade: degrade, Spread: t.Spread}
	}
	return err
}

// AtOnce is a value for Settings.RestartLimit. It makes the cluster fail over immediately instead
// of waiting for a crashed primary to restart.
const AtOnce time.Duration = -1

// Default values of settings.
const (
	DefaultTTL             = 5 * time.Second
	DefaultElectionWait    = 500 * time.Millisecond
	DefaultPromoteLimit    = 60 * time.Second
	DefaultRestartLimit    = 10 * time.Second
	DefaultHangLimit       = 10 * time.Second
	DefaultSwitchoverLimit = 30 * time.Second
	DefaultRejoinAfter     = 15 * time.Second
	DefaultSuspectAfter    = time.Second
	DefaultParentSettle    = 10 * time.Second
	DefaultMaxLag          = 16 * MiB
	DefaultFailoverLimit   = 3
	DefaultFailoverWindow  = time.Hour
	DefaultPromoteCoolDown = 2 * time.Minute
	DefaultCrashCoolDown   = 10 * time.Minute
	DefaultHangCoolDown    = 10 * time.Minute
)

// WithDefaults fills in the defaults for fields that are zero.
func (s Settings) WithDefaults() Settings {
	s.TTL = cmp.Or(s.TTL, DefaultTTL)
	s.Margin = cmp.Or(s.Margin, s.TTL/5)
	s.Heartbeat = cmp.Or(s.Heartbeat, s.TTL/3)
	s.StoreLimit = cmp.Or(s.StoreLimit, s.TTL/5)
	s.StopLimit = cmp.Or(s.StopLimit, s.Margin/3)
	s.ElectionWait = cmp.Or(s.ElectionWait, DefaultElectionWait)
	s.PromoteLimit = cmp.Or(s.PromoteLimit, max(DefaultPromoteLimit, s.StoreLimit))
	s.RestartLimit = cmp.Or(s.RestartLimit, DefaultRestartLimit)
	s.HangLimit = cmp.Or(s.HangLimit, DefaultHangLimit)
	s.SwitchoverLimit = cmp.Or(s.SwitchoverLimit, max(DefaultSwitchoverLimit, s.StoreLimit))
	s.RejoinAfter = cmp.Or(s.RejoinAfter, DefaultRejoinAfter)
	s.SuspectAfter = cmp.Or(s.SuspectAfter, DefaultSuspectAfter)
	s.ParentSettle = cmp.Or(s.ParentSettle, DefaultParentSettle)
	s.MaxLag = cmp.Or(s.MaxLag, DefaultMaxLag)
	s.FailoverLimit = cmp.Or(s.FailoverLimit, DefaultFailoverLimit)
	s.FailoverWindow = cmp.Or(s.FailoverWindow, DefaultFailoverWindow)
	s.PromoteCoolDown = cmp.Or(s.PromoteCoolDown, DefaultPromoteCoolDown)
	s.CrashCoolDown = cmp.Or(s.CrashCoolDown, DefaultCrashCoolDown)
	s.HangCoolDown = cmp.Or(s.HangCoolDown, DefaultHangCoolDown)
	return s
}

// settingsOr returns the effective settings: the cluster's stored settings, or the manager's
// configured ones if none are stored or the records have not been read.
func (c *Cluster) settingsOr(configured Settings) Settings {
	if c != nil && c.SettingsRev != 0 {
		return c.Settings.WithDefaults()
	}
	return configured.WithDefaults()
}

// The profiles are presets that trade fast failure detection against false positives. They keep the
// default Durability and MaxLag, and suit both lease and quorum mode. [Settings.Bound] returns the
// worst-case outage of each:
//
//	s := ha.Balanced()
//	s.Durability = ha.Durability{K: 1, Quorum: true}
//	fmt.Println(s.Bound().NodeCrash.Total())

// Fast returns settings for a quiet network and machines that do not stall. With these settings, a
// primary is replaced after 0.4 s of silence in quorum mode, or 3 s in lease mode. In quorum mode a
// stall of more than 0.1 s can cause a failover.
func Fast() Settings {
	return Settings{
		TTL: 3 * time.Second, SuspectAfter: 400 * time.Millisecond, ElectionWait: 300 * time.Millisecond,
		RestartLimit: 3 * time.Second, HangLimit: 3 * time.Second,
	}
}

// Balanced returns settings that suit most clusters. Stalls of 1.5 seconds and 20% packet loss do
// not cause a failover.
func Balanced() Settings {
	return Settings{
		TTL: 10 * time.Second, Heartbeat: 2 * time.Second, StoreLimit: time.Second, SuspectAfter: 3 * time.Second,
	}
}

// Careful returns settings that declare a primary failed after ten seconds in quorum mode, or
// thirty in lease mode. Use them if an unnecessary failover costs more than a 30-second outage, or
// if the machines are live-migrated.
func Careful() Settings {
	return Settings{
		TTL: 30 * time.Second, Margin: 5 * time.Second, Heartbeat: 5 * time.Second, StoreLimit: 3 * time.Second,
		SuspectAfter: 10 * time.Second, ElectionWait: 2 * time.Second,
		RestartLimit: 30 * time.Second, HangLimit: 30 * time.Second, SwitchoverLimit: time.Minute, RejoinAfter: 30 * time.Second,
	}
}

// MaxDrift is the maximum drift of a member's clock relative to the store's, in parts per thousand:
// 10 is one percent.
const MaxDrift = 10

// MaxLimit is the longest duration that a setting may have. It keeps sums of settings from
// overflowing.
const MaxLimit = 30 * 24 * time.Hour

// MaxTTL is the maximum time to live of a lease.
const MaxTTL = time.Hour

// Validate checks the settings with their defaults filled in and returns one error that joins all
// violations.
func (s Settings) Validate() error {
	found := settingFields.Validate(s, Settings.WithDefaults, Settings.contradictions, Settings.outOfProportion)
	return errors.Join(convert(found, func(text string) error { return errors.New("settings: " + text) })...)
}

// contradictions reports settings that are mutually exclusive.
func (s Settings) contradictions() []string {
	f := s.arbitrationFaults()
	f.Report(s.FailSafe && s.Durability.Quorum, "FailSafe: not allowed with Durability.Quorum, where the primary already survives a store outage")
	f.Report(s.FailSafe && s.Arbitration.databaseElects(), "FailSafe: not allowed with Arbitration %v, where writes do not depend on a lease", s.Arbitration)
	f.Report(s.Fencing == FenceLockedOut && !s.Durability.Quorum, "Fencing %v: needs Durability.Quorum", s.Fencing)
	f.Report(s.Fencing == FenceWatchdog && s.Durability.Quorum,
		"Fencing %v: not allowed with Durability.Quorum, because a watchdog relies on lease expiry", s.Fencing)
	return f
}

// outOfProportion reports timeouts that are too short or too long relative to each other. Each message
// includes the values of all timeouts that it depends on. Defaults must be filled in.
func (s Settings) outOfProportion() []string {
	var f fields.Faults
	f.Report(s.TTL < 500*time.Millisecond, "TTL %v: below 500ms", s.TTL)
	f.Report(s.TTL > MaxTTL, "TTL %v: above 1h", s.TTL)
	f.Report(s.Margin < s.TTL*2*MaxDrift/1000, "Margin %v: below 2%% of TTL %v, the allowance for clock drift", s.Margin, s.TTL)
	f.Report(s.Margin < 3*s.StopLimit,
		"Margin %v: below 3 x StopLimit %v, so a fast stop, an immediate stop and a kill together could outlast the lease", s.Margin, s.StopLimit)
	f.Report(s.Heartbeat+2*s.StoreLimit > s.TTL-s.Margin,
		"Heartbeat %v + 2 x StoreLimit %v: above TTL %v - Margin %v, so one lost renewal would demote a primary",
		s.Heartbeat, s.StoreLimit, s.TTL, s.Margin)
	f.Report(s.Heartbeat < 10*time.Millisecond, "Heartbeat %v: below 10ms", s.Heartbeat)
	f.Report(s.StoreLimit < 10*time.Millisecond, "StoreLimit %v: below 10ms", s.StoreLimit)
	f.Report(s.ElectionWait > s.TTL, "ElectionWait %v: above TTL %v", s.ElectionWait, s.TTL)
	f.Report(s.MaxLagTime > 0 && s.MaxLagTime < 2*s.Heartbeat,
		"MaxLagTime %v: below 2 x Heartbeat %v, the interval between the primary's position reports", s.MaxLagTime, s.Heartbeat)
	f.Report(s.SuspectAfter < 100*time.Millisecond, "SuspectAfter %v: below 100ms", s.SuspectAfter)
	f.Report(s.ParentSettle < 100*time.Millisecond, "ParentSettle %v: below 100ms", s.ParentSettle)
	f.Report(s.PromoteLimit < s.StoreLimit, "PromoteLimit %v: below StoreLimit %v", s.PromoteLimit, s.StoreLimit)
	f.Report(s.FailoverWindow < time.Second, "FailoverWindow %v: below 1s", s.FailoverWindow)
	f.Report(s.SwitchoverLimit < s.StoreLimit, "SwitchoverLimit %v: below StoreLimit %v", s.SwitchoverLimit, s.StoreLimit)
	return f
}

func (d Durability) check() []string {
	var f fields.Faults
	f.Report(d.K < 0, "Durability.K %d: negative", d.K)
	f.Report(d.Quorum && d.K == 0, "Durability.Quorum: needs Durability.K of 1 or more, so that standbys know every acknowledged write")
	f.Report(d.Spread && d.K == 0, "Durability.Spread: needs Durability.K of 1 or more")
	f = append(f, fields.CheckDuration("Durability.Degrade", d.Degrade, MaxLimit)...)
	f.Report(d.Degrade > 0 && d.Degrade < 100*time.Millisecond, "Durability.Degrade %v: below 100ms", d.Degrade)
	f.Report(d.Degrade != 0 && d.K == 0, "Durability.Degrade %v: needs Durability.K of 1 or more", d.Degrade)
	return f
}

func checkFailoverLimit(n int) []string {
	var f fields.Faults
	f.Report(n < -1, "FailoverLimit %d: below -1, which means no limit", n)
	f.Report(n > KeptFailovers, "FailoverLimit %d: above %d, the number of failovers that the store keeps", n, KeptFailovers)
	return f
}

func (b FailBack) check() []string {
	var f fields.Faults
	f.Report(b.Mode > FailBackPreferred, "FailBack.Mode %v: not a mode", b.Mode)
	f.Report(b.After < 0 || b.After > MaxLimit, "FailBack.After %v: want 0 to %v", b.After, MaxLimit)
	f.Report(b.From < 0 || b.From >= fields.Day || b.To < 0 || b.To > fields.Day, "FailBack window %v to %v: want times of day", b.From, b.To)
	f.Report(b.From%time.Minute != 0 || b.To%time.Minute != 0, "FailBack window %v to %v: want whole minutes", b.From, b.To)
	f.Report(b.Mode < FailBackPreferred && b != (FailBack{Mode: b.Mode}), "FailBack: After and a window are for mode preferred, not %v", b.Mode)
	return f
}

func (l FenceLevel) check() []string {
	var f fields.Faults
	f.Report(l > FenceStopped, "Fencing %d: no such level", l)
	return f
}
