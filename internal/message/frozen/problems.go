// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package frozen

import (
	"strings"

	"github.com/gausskit/gausskit/internal/message/cause"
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
	{Code: cause.OldPrimaryWrites, Text: "the former primary may still accept writes"},
	{Code: cause.TooFewPositions, Text: "too few members of the synchronous set have reported"},
	{Code: cause.OutdatedStore, Text: "the store has older records than the databases"},
	{Code: cause.NoCandidate, Text: "no election: no member may be promoted"},
	{Code: cause.NeedsApproval, Text: "waiting for an operator's approval"},
	{Code: cause.OnlyCascade, Text: "the only remaining member is a cascade standby"},
	{Code: cause.FencingUnavailable, Text: "no promotion: fencing level"},
	{Code: cause.FencingFailed, Text: " is required, and only "},
	{Code: cause.ServerUnfit, Text: "could not become primary: "},
	{Code: cause.LostWAL, Text: "its server restarted with less WAL"},
	{Code: cause.PromotionCrashes, Text: "its server exited during every promotion"},
	{Code: cause.DuplicateName, Text: "another manager is running under this member's name"},
	{Code: cause.Checkpointing, Text: "its server is writing a checkpoint before"},
	{Code: cause.ReplicationRejected, Text: "its replication connection is rejected"},
	{Code: cause.ReplicationRejected, Text: "but a new connection would be rejected"},
	{Code: cause.ControlFile, Text: "the control file is damaged"},
	{Code: cause.ControlFile, Text: "global/pg_control: no such file"},
	{Code: cause.OtherRelease, Text: "the data is of release"},
	{Code: cause.Unresponsive, Text: "the server does not answer: "},
	{Code: cause.AwaitsCopy, Text: "its server is kept stopped until"},
	{Code: cause.AwaitsCopy, Text: "its data must be copied again; waiting"},
	{Code: cause.NoLeader, Text: "the group has no leader"},
	{Code: cause.NotInGroup, Text: "because its node is not in the group"},
	{Code: cause.NotStopped, Text: "these servers are not known to be stopped"},
	{Code: cause.LeaderRemains, Text: "the group has a leader although"},
	{Code: cause.UnrequestedMinority, Text: "runs in minority mode without a request"},
	{Code: cause.DeposedLeader, Text: ": its server is being restarted"},
	{Code: cause.UnconfirmedLeader, Text: "waiting for a majority to confirm this member"},
	{Code: cause.SurvivorChanged, Text: "was chosen to run in minority mode"},
	{Code: cause.UncopiedData, Text: "that was not copied from the leader"},
	{Code: cause.NoDCFEngine, Text: "the cluster's settings have Arbitration dcf"},
	{Code: cause.NoDCFShadow, Text: "shadow mode does not support clusters whose"},
	{Code: cause.StorageNotFenced, Text: "a lost member cannot be fenced at the storage"},
	{Code: cause.InstanceUnknown, Text: "its instance number on the shared storage is unknown"},
	{Code: cause.InstanceInUse, Text: "give each host its own INST_ID"},
	{Code: cause.NoSharedDatabase, Text: "the data directory contains no database instance"},
	{Code: cause.NoSharedDatabase, Text: "its database is not on shared storage"},
	{Code: cause.NoStorageEngine, Text: "the cluster's settings have Arbitration shared storage"},
	{Code: cause.NoStorageShadow, Text: "shadow mode does not support clusters on shared storage"},
	{Code: cause.SourceLacksWrites, Text: "which may lack writes that this cluster acknowledged"},
	{Code: cause.SourceDiffers, Text: " hold a different database"},
	{Code: cause.ServerNotTaken, Text: "another tool has set the server up"},
	{Code: cause.Replaced, Text: "has replaced this cluster and accepts writes"},
	{Code: cause.StorageNotTaken, Text: "another tool has made the storage follow"},
	{Code: cause.CannotFollow, Text: "cannot start its server in standby cluster mode"},
	{Code: cause.CannotFollow, Text: "the storage holds a different database than"},
	{Code: cause.CannotFollow, Text: "another member has already registered on the storage"},
	{Code: cause.AwaitsCopy, Text: "its server is kept stopped because"},
	{Code: cause.SourceSilent, Text: "no server of "},
	{Code: cause.SourceHasNoPrimary, Text: " has no primary"},
}
