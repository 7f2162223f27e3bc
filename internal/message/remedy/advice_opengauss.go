// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/gausskit/gausskit/internal/message/cause"
)

// dcfProblems has the advice for the problems of a member of a DCF group.
var dcfProblems = []advice{ // read-only
	{
		causes: []string{cause.AwaitsCopy},
		messages: []string{
			"its server is kept stopped because m1 runs in minority mode",
			"its server is kept stopped until its data has been copied from the leader",
			"its data must be copied again; waiting until a majority without it follows the leader",
		},
		waits: true,
		do:    "Wait. The leader's data is copied to one member at a time",
	},
	{
		causes:   []string{cause.NoLeader},
		messages: []string{"the group has no leader"},
		do:       "This is normal during an election. If it persists, too few members can reach each other: check the servers and the network",
	},
	{
		causes:   []string{cause.StalledLeader},
		messages: []string{"its server leads the group, but has accepted no writes for …; restarting it so that another member can be elected"},
		waits:    true,
		do:       "Wait for the election. If it happens again, read that server's log, and raise `promoteLimit` if its promotion is only slow",
	},
	{
		causes:   []string{cause.NotInGroup},
		messages: []string{"its server is kept stopped because its node is not in the group"},
		do:       "Add the node with `gausskit group`",
	},
	{
		causes:   []string{cause.NotStopped},
		messages: []string{"these servers are not known to be stopped: m3"},
		do:       "Stop that host, and name it in `gausskit run-mode --stopped`",
	},
	{
		causes:   []string{cause.LeaderRemains},
		messages: []string{"the group has a leader although all other servers were declared stopped"},
		do:       "A server named in `--stopped` is still running. Find it and stop it",
	},
	{
		causes:   []string{cause.UnrequestedMinority},
		messages: []string{"runs in minority mode without a request"},
		do:       "`gs_ctl setrunmode` was run by hand. Make sure that no other server is in minority mode, then set this one to normal mode",
	},
	{
		causes:   []string{cause.DeposedLeader},
		messages: []string{"leads the group in term 7, but m2 was elected in term 8: its server is being restarted"},
		waits:    true,
		do:       "Wait for the restart",
	},
	{
		causes:   []string{cause.UnconfirmedLeader},
		messages: []string{"leads the group in term 3, but m2 was elected in term 8; waiting for a majority to confirm this member as the leader"},
		do: "A former leader cannot commit; check its network connection. If a restore has reset the group's term numbers, start the other " +
			"members' managers",
	},
	{
		causes:   []string{cause.SurvivorChanged},
		messages: []string{"was chosen to run in minority mode, but now holds a different database"},
		do:       "Choose another survivor with `gausskit run-mode`",
	},
	{
		causes: []string{cause.UncopiedData},
		messages: []string{
			"m3 has data of this database that was not copied from the leader",
		},
		do: "Empty that data directory if you do not need the data",
	},
	{
		causes:   []string{cause.NoDCFEngine},
		messages: []string{"the cluster's settings have Arbitration dcf, which this member's engine does not support"},
		do:       "Set `engine: opengauss` and `settings.arbitration: dcf` in the member's file, or check that the cluster name is right",
	},
	{
		causes:   []string{cause.NoDCFShadow},
		messages: []string{"shadow mode does not support clusters whose database elects its leader"},
		do:       "Turn shadow mode off in the manager's configuration",
	},
}

// sharedStorageProblems has the advice for the problems of a member on shared storage.
var sharedStorageProblems = []advice{ // read-only
	{
		causes:   []string{cause.StorageNotFenced},
		messages: []string{"a lost member cannot be fenced at the storage, so no other member takes over: …"},
		do:       "Restart the lost member's manager. If its host is lost, set `storage.fence` on this member and restart this manager. `gausskit failover` needs that fence too",
	},
	{
		causes:   []string{cause.InstanceUnknown},
		messages: []string{"its instance number on the shared storage is unknown"},
		do:       "Check `INST_ID` in `dss_inst.ini`",
	},
	{
		causes:   []string{cause.InstanceInUse},
		messages: []string{"its instance number 1 is already used by m2"},
		do:       "Give each host its own `INST_ID`",
	},
	{
		causes:   []string{cause.EarlierRecords},
		messages: []string{"the storage waits for a restore, but the store has the records of an earlier database"},
		do:       "Stop the managers, run `gausskit forget`, and start them again; see [restores](../opengauss/shared-storage.md#back-up-and-restore)",
	},
	{
		causes: []string{cause.NoSharedDatabase},
		messages: []string{
			"the data directory contains no database instance",
			"its database is not on shared storage",
		},
		do: "Create the instance on the shared storage first",
	},
	{
		causes:   []string{cause.NoStorageEngine},
		messages: []string{"the cluster's settings have Arbitration shared storage, which this member's engine does not support"},
		do:       "Run this member with the engine for [shared storage](../opengauss/shared-storage.md)",
	},
	{
		causes:   []string{cause.NoStorageShadow},
		messages: []string{"shadow mode cannot observe shared storage that gausskit manages"},
		do:       "Turn shadow mode off in the manager's configuration",
	},
}
