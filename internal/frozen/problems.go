// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package frozen

import (
	"strings"

	"github.com/gausskit/gausskit/internal/cause"
)

// ProblemCode returns the code of a problem that an earlier release stored only as text. New problems
// have a code, and are not added here.
func ProblemCode(text string) string {
	prefix, _, found := strings.Cut(text, ": ")
	if !found {
		prefix = ""
	}
	switch prefix {
	case "start", "follow", "rejoin", "detach":
		return cause.UpstreamFailed
	case "init", "stop", "promote", "set sync":
		return cause.ActionFailed
	case "hook":
		return cause.Hook
	case "watchdog":
		return cause.Watchdog
	}
	for _, r := range problemPhrases {
		if strings.Contains(text, r.Text) {
			return r.Code
		}
	}
	if prefix == "no election" {
		return cause.Election
	}
	return cause.Other
}

// problemPhrases identifies the messages of the releases. The first match counts.
var problemPhrases = []cause.Problem{ // read-only
	{cause.OldPrimaryWrites, "the former primary may still accept writes"},
	{cause.TooFewPositions, "too few members of the synchronous set have reported"},
	{cause.OutdatedStore, "the store has older records than the databases"},
	{cause.NoCandidate, "no election: no member may be promoted"},
	{cause.NeedsApproval, "waiting for an operator's approval"},
	{cause.OnlyCascade, "the only remaining member is a cascade standby"},
	{cause.FencingUnavailable, "no promotion: fencing level"},
	{cause.FencingFailed, " is required, and only "},
	{cause.ServerUnfit, "could not become primary: "},
	{cause.LostWAL, "its server restarted with less WAL"},
	{cause.PromotionCrashes, "its server exited during every promotion"},
	{cause.DuplicateName, "another manager is running under this member's name"},
	{cause.Checkpointing, "its server is writing a checkpoint before"},
	{cause.ReplicationRejected, "its replication connection is rejected"},
	{cause.ReplicationRejected, "but a new connection would be rejected"},
	{cause.ControlFile, "the control file is damaged"},
	{cause.ControlFile, "global/pg_control: no such file"},
	{cause.OtherRelease, "the data is of release"},
	{cause.Unresponsive, "the server does not answer: "},
	{cause.AwaitsCopy, "its server is kept stopped until"},
	{cause.AwaitsCopy, "its data must be copied again; waiting"},
	{cause.NoLeader, "the group has no leader"},
	{cause.NotInGroup, "because its node is not in the group"},
	{cause.NotStopped, "these servers are not known to be stopped"},
	{cause.LeaderRemains, "the group has a leader although"},
	{cause.UnrequestedMinority, "runs in minority mode without a request"},
	{cause.DeposedLeader, ": its server is being restarted"},
	{cause.UnconfirmedLeader, "waiting for a majority to confirm this member"},
	{cause.SurvivorChanged, "was chosen to run in minority mode"},
	{cause.UncopiedData, "that was not copied from the leader"},
	{cause.NoDCFEngine, "the cluster's settings have Arbitration dcf"},
	{cause.NoDCFShadow, "shadow mode does not support clusters whose"},
	{cause.StorageNotFenced, "a lost member cannot be fenced at the storage"},
	{cause.InstanceUnknown, "its instance number on the shared storage is unknown"},
	{cause.InstanceInUse, "give each host its own INST_ID"},
	{cause.NoSharedDatabase, "the data directory contains no database instance"},
	{cause.NoSharedDatabase, "its database is not on shared storage"},
	{cause.NoStorageEngine, "the cluster's settings have Arbitration shared storage"},
	{cause.NoStorageShadow, "shadow mode does not support clusters on shared storage"},
	{cause.SourceLacksWrites, "which may lack writes that this cluster acknowledged"},
	{cause.SourceDiffers, " hold a different database"},
	{cause.ServerNotTaken, "another tool has set the server up"},
	{cause.Replaced, "has replaced this cluster and accepts writes"},
	{cause.StorageNotTaken, "another tool has made the storage follow"},
	{cause.CannotFollow, "cannot start its server in standby cluster mode"},
	{cause.CannotFollow, "the storage holds a different database than"},
	{cause.CannotFollow, "another member has already registered on the storage"},
	{cause.AwaitsCopy, "its server is kept stopped because"},
	{cause.SourceSilent, "no server of "},
	{cause.SourceHasNoPrimary, " has no primary"},
}
