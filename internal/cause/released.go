// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cause

import "strings"

// Released returns the code of a problem that an earlier release stored only as text. The strings in
// this file are those of the releases: they do not follow changes of wording, and new problems are
// not added.
func Released(text string) string {
	prefix, _, found := strings.Cut(text, ": ")
	if !found {
		prefix = ""
	}
	switch prefix {
	case "start", "follow", "rejoin", "detach":
		return UpstreamFailed
	case "init", "stop", "promote", "set sync":
		return ActionFailed
	case "hook":
		return Hook
	case "watchdog":
		return Watchdog
	}
	for _, r := range releasedPhrases {
		if strings.Contains(text, r.Text) {
			return r.Code
		}
	}
	if prefix == "no election" {
		return Election
	}
	return Other
}

// releasedPhrases identifies the messages of the releases. The first match counts.
var releasedPhrases = []Problem{ // read-only
	{OldPrimaryWrites, "the former primary may still accept writes"},
	{TooFewPositions, "too few members of the synchronous set have reported"},
	{OutdatedStore, "the store has older records than the databases"},
	{NoCandidate, "no election: no member may be promoted"},
	{NeedsApproval, "waiting for an operator's approval"},
	{OnlyCascade, "the only remaining member is a cascade standby"},
	{FencingUnavailable, "no promotion: fencing level"},
	{FencingFailed, " is required, and only "},
	{ServerUnfit, "could not become primary: "},
	{LostWAL, "its server restarted with less WAL"},
	{PromotionCrashes, "its server exited during every promotion"},
	{DuplicateName, "another manager is running under this member's name"},
	{Checkpointing, "its server is writing a checkpoint before"},
	{ReplicationRejected, "its replication connection is rejected"},
	{ReplicationRejected, "but a new connection would be rejected"},
	{ControlFile, "the control file is damaged"},
	{ControlFile, "global/pg_control: no such file"},
	{OtherRelease, "the data is of release"},
	{Unresponsive, "the server does not answer: "},
	{AwaitsCopy, "its server is kept stopped until"},
	{AwaitsCopy, "its data must be copied again; waiting"},
	{NoLeader, "the group has no leader"},
	{NotInGroup, "because its node is not in the group"},
	{NotStopped, "these servers are not known to be stopped"},
	{LeaderRemains, "the group has a leader although"},
	{UnrequestedMinority, "runs in minority mode without a request"},
	{DeposedLeader, ": its server is being restarted"},
	{UnconfirmedLeader, "waiting for a majority to confirm this member"},
	{SurvivorChanged, "was chosen to run in minority mode"},
	{UncopiedData, "that was not copied from the leader"},
	{NoDCFEngine, "the cluster's settings have Arbitration dcf"},
	{NoDCFShadow, "shadow mode does not support clusters whose"},
	{StorageNotFenced, "a lost member cannot be fenced at the storage"},
	{InstanceUnknown, "its instance number on the shared storage is unknown"},
	{InstanceInUse, "give each host its own INST_ID"},
	{NoSharedDatabase, "the data directory contains no database instance"},
	{NoSharedDatabase, "its database is not on shared storage"},
	{NoStorageEngine, "the cluster's settings have Arbitration shared storage"},
	{NoStorageShadow, "shadow mode does not support clusters on shared storage"},
	{SourceLacksWrites, "which may lack writes that this cluster acknowledged"},
	{SourceDiffers, " hold a different database"},
	{ServerNotTaken, "another tool has set the server up"},
	{Replaced, "has replaced this cluster and accepts writes"},
	{StorageNotTaken, "another tool has made the storage follow"},
	{CannotFollow, "cannot start its server in standby cluster mode"},
	{CannotFollow, "the storage holds a different database than"},
	{CannotFollow, "another member has already registered on the storage"},
	{AwaitsCopy, "its server is kept stopped because"},
	{SourceSilent, "no server of "},
	{SourceHasNoPrimary, " has no primary"},
}
