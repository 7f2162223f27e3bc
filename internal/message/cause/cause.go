// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cause has the codes of members' problems and of the alarms about two sites. A code is
// stored beside the message, and selects the advice in package remedy, so that messages can be
// reworded freely. Codes are stored and published, so their values must not change. The package
// also names operations for messages.
package cause

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Recheck is the longest pause between two evaluations of a raised alarm. It leaves time to evaluate and
// publish the result, so that an alarm ends within 30 seconds of its cause.
const Recheck = 10 * time.Second

// Problem is a message for operators and its code. The zero value means that there is no problem.
type Problem struct{ Code, Text string }

// New returns a problem, or the zero value if text is empty.
func New(code, text string) Problem {
	if text == "" {
		return Problem{}
	}
	return Problem{code, text}
}

// Kind returns the part of a code before the slash, or the whole code if it has none.
func Kind(code string) string {
	kind, _, _ := strings.Cut(code, "/")
	return kind
}

// Of returns the code of the first error in err's tree that has a ProblemCode method, or "".
func Of(err error) string {
	var coded interface{ ProblemCode() string }
	if errors.As(err, &coded) {
		return coded.ProblemCode()
	}
	return ""
}

// With returns an error for which [Of] returns the code.
func With(code string, err error) error { return codedError{err, code} }

type codedError struct {
	error
	code string
}

func (e codedError) ProblemCode() string { return e.code }
func (e codedError) Unwrap() error       { return e.error }

// Problems of an election that cannot proceed. [Kind] returns Election for all of them.
const (
	Election         = "election" // any other reason
	OldPrimaryWrites = "election/old-primary"
	TooFewPositions  = "election/too-few-positions"
	OutdatedStore    = "election/outdated-store"
	NoCandidate      = "election/no-candidate"
	NeedsApproval    = "election/approval"
	OnlyCascade      = "election/only-cascade"
)

// Problems of a promotion.
const (
	FencingUnavailable = "fencing-unavailable"
	FencingFailed      = "fencing-failed"
	ServerUnfit        = "server-unfit"
	LostWAL            = "lost-wal"
	PromotionCrashes   = "promotion-crashes"
	Watchdog           = "watchdog"
	Hook               = "hook"
	Veto               = "veto" // like Hook, but cleared when the hook may be called again
)

// Problems of a manager and its server.
const (
	Other               = "other" // a problem without specific advice
	ActionFailed        = "action"
	UpstreamFailed      = "upstream" // like ActionFailed, for an action that sets the server's upstream
	DuplicateName       = "second-manager"
	Checkpointing       = "checkpoint"
	ReplicationRejected = "replication-rejected"
	ControlFile         = "control-file"
	OtherRelease        = "other-release"
	Unresponsive        = "unresponsive"
)

// Problems that an engine observes.
const (
	Collation         = "server/collation"
	DataUnreadable    = "server/data-unreadable"
	ForeignFiles      = "server/foreign-files"
	Displaced         = "server/displaced"
	SmartShutdown     = "server/smart-shutdown"
	WrongAddress      = "server/wrong-address"
	ManagerRejected   = "server/manager-rejected"
	SettingUnreadable = "server/setting-unreadable"
	ReplayPaused      = "server/replay-paused"
	ReplayDelayed     = "server/replay-delayed" // the code of Observation.Unfit for a delayed standby, which raises no alarm
	Converting        = "server/converting"
	NeedsBuild        = "server/needs-build"
	DCFUnusable       = "server/dcf"
	StorageServices   = "server/storage-services"
)

// Problems of the data.
const (
	RestoreLacksCommits = "data/restore-lacks-commits"
	RestoreUnsafeCopy   = "data/restore-unsafe-copy"
	UnfinishedDrop      = "data/unfinished-drop"
	DamagedIndex        = "data/damaged-index" // the cause of the alarm data-damaged if all tables are intact
)

// StopFailed is like ActionFailed, for an attempt to stop the server.
const StopFailed = "action/stop"

// AwaitsStandbys is the cause of blocked writes on a primary that has too few confirmations.
const AwaitsStandbys = "writes/standbys"

// Causes of the alarm rejoin-blocked.
const (
	NeedsRestart   = "rejoin/needs-restart"
	CatalogVersion = "rejoin/catalog-version" // the installed programs do not match the system catalogs
)

// LaterTimeline is the cause of the alarm foreign-timeline if no such timeline has the number of the primary's.
const LaterTimeline = "archive/later-timeline"

const formerDurability = "durability/k=%d,quorum=%t"

// FormerDurability returns the cause of the alarm durability-lowered, which has the settings that the cluster had before.
func FormerDurability(k int, quorum bool) string { return fmt.Sprintf(formerDurability, k, quorum) }

// ParseFormerDurability is the inverse of [FormerDurability]. k is 0 for any other code.
func ParseFormerDurability(code string) (k int, quorum bool) {
	if _, err := fmt.Sscanf(code, formerDurability, &k, &quorum); err != nil || k < 0 || FormerDurability(k, quorum) != code {
		return 0, false
	}
	return k, quorum
}

// Causes of a held rejoin.
const (
	HeldCommits        = "held/commits" // the member has commits that the primary lacks, and can be promoted by force
	HeldForExport      = "held/export"  // it may have such commits, and cannot be promoted
	HeldFork           = "held/fork"
	HeldOverwritten    = "held/overwritten"
	HeldSourceDamaged  = "held/source-damaged"
	HeldSourceReset    = "held/source-reset"
	HeldEarlierCluster = "held/earlier-cluster"
	HeldOutsideStart   = "held/outside-start"
	HeldUnreadable     = "held/unreadable"
	HeldEarlier        = "held/earlier" // an earlier manager has begun the hold, and its cause is not stored
)

// Problems of a member of a DCF group.
const (
	AwaitsCopy          = "group/awaits-copy"
	NoLeader            = "group/no-leader"
	StalledLeader       = "group/stalled-leader"
	NotInGroup          = "group/not-a-node"
	NotStopped          = "group/not-stopped"
	LeaderRemains       = "group/leader-remains"
	UnrequestedMinority = "group/unrequested-minority"
	DeposedLeader       = "group/deposed-leader"
	UnconfirmedLeader   = "group/unconfirmed-leader"
	SurvivorChanged     = "group/survivor-changed"
	UncopiedData        = "group/uncopied-data"
	NoDCFEngine         = "group/engine"
	NoDCFShadow         = "group/shadow"
)

// Problems of a member on shared storage.
const (
	StorageNotFenced = "storage/not-fenced"
	InstanceUnknown  = "storage/instance-unknown"
	InstanceInUse    = "storage/instance-in-use"
	NoSharedDatabase = "storage/no-database"
	EarlierRecords   = "storage/earlier-records"
	NoStorageEngine  = "storage/engine"
	NoStorageShadow  = "storage/shadow"
)

// Problems of a member of a second site.
const (
	SourceSilent       = "source/silent"
	SourceHasNoPrimary = "source/no-primary"
	SourceLacksWrites  = "source/lacks-writes"
	SourceDiffers      = "source/other-database"
	ServerNotTaken     = "source/server-not-taken"
	Replaced           = "source/replaced"
	StorageNotTaken    = "source/storage-not-taken"
	CannotFollow       = "source/cannot-follow"
)

// Alarms about two sites.
const (
	SiteUnreachable  = "sites/unreachable"
	ServersUnknown   = "sites/servers-unknown"
	RPOMissed        = "sites/rpo"
	RTOMissed        = "sites/rto"
	NotMeasured      = "sites/not-measured"
	TaskUnfinished   = "sites/unfinished"
	OldSiteWrites    = "sites/old-site-writes"
	BothSitesWrite   = "sites/both-write"
	NoSiteTookOver   = "sites/not-taken-over"
	BothSitesStandby = "sites/both-standby"
	WrongSource      = "sites/wrong-source"

	// These describe a site that openGauss's own tools manage.
	SiteRecordUnread     = "sites/record-unread"
	SiteServerAbnormal   = "sites/server-not-normal"
	SiteSourceUnrecorded = "sites/source-unrecorded"
	SiteRoleUnknown      = "sites/role-unknown"
	SiteWithoutLeader    = "sites/no-leader"
	SiteWithTwoWriters   = "sites/several-writers"
)
