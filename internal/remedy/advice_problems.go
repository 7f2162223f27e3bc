// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/cause"
)

// tables returns the advice for messages that have no alarm code, in the order of the manual.
func tables() [][]advice {
	return [][]advice{siteAlarms, memberProblems, dcfProblems, sharedStorageProblems, secondSiteProblems, reasons}
}

// siteAlarms has the advice for the alarms about two sites.
var siteAlarms = []advice{ // read-only
	{
		causes:   []string{cause.SiteUnreachable},
		messages: []string{"north is unreachable: …"},
		do:       "Check the connection to that site's store. If the site is lost, run `gausskit sdr failover --lost` on the other site",
	},
	{
		causes:   []string{cause.ServersUnknown},
		messages: []string{"north does not know the servers of south at …: start disaster recovery again to record them"},
		do: "Run `gausskit sdr start -m primary` on the primary site; no data is copied. Members with a " +
			"[partner](../operate/second-site.md#watch-both-sites) do this automatically",
	},
	{
		causes:   []string{cause.RPOMissed},
		messages: []string{"RPO is …, and its target is …"},
		do:       "The standby site is not keeping up. Check the link between the sites and the alarms on both sites",
	},
	{
		causes:   []string{cause.RTOMissed},
		messages: []string{"RTO is …, and its target is …"},
		do:       "The standby site replays WAL too slowly. Check it for paused replay, long queries and slow disks",
	},
	{
		causes: []string{cause.NotMeasured},
		messages: []string{
			"RPO is unknown",
			"RTO is unknown",
		},
		do: "The standby site receives no WAL. See the alarms of both sites",
	},
	{
		causes:   []string{cause.TaskUnfinished},
		messages: []string{"switchover from north to south is unfinished: if it is not running now, resume it or undo it"},
		do:       "Run `gausskit sdr resume` or `gausskit sdr abort`",
	},
	{
		causes:   []string{cause.OldSiteWrites},
		messages: []string{"north accepts writes although south has taken over: keep clients away from the old primary site, and return it as the standby"},
		do:       "Keep clients away from that site, and run `gausskit sdr start -m disaster_standby` there",
	},
	{
		causes:   []string{cause.BothSitesWrite},
		messages: []string{"north and south both accept writes: keep clients away from one of them, and return that site as the standby of the other"},
		do:       "Decide which site's writes to keep, and run `gausskit sdr start -m disaster_standby` on the other",
	},
	{
		causes:   []string{cause.NoSiteTookOver},
		messages: []string{"no site accepts writes: the old primary has stepped down, and the other site has not taken over"},
		do:       "Run `gausskit sdr resume`. If no task is in progress, request the switchover again",
	},
	{
		causes:   []string{cause.BothSitesStandby},
		messages: []string{"no site accepts writes: both are standbys"},
		do:       "Run `gausskit promote-cluster` on the site with the newest data",
	},
	{
		causes:   []string{cause.WrongSource},
		messages: []string{"the standby site follows another cluster instead of the primary site"},
		do:       "If the standby site should follow this primary site, run `gausskit sdr start -m primary` on the primary site",
	},
}

// memberProblems has the advice for the problems that a member reports.
var memberProblems = []advice{ // read-only
	{
		causes:   []string{cause.OldPrimaryWrites},
		messages: []string{"no election: the former primary may still accept writes"},
		do:       "The former primary's manager is running but has not stopped the server. Stop that server or its host",
	},
	{
		causes:   []string{cause.TooFewPositions},
		messages: []string{"no election: too few members of the synchronous set have reported their position"},
		do:       "Start the missing members. If they are lost, run `gausskit failover --force`, which can lose writes",
	},
	{
		causes:   []string{cause.OutdatedStore},
		messages: []string{"no election: the store has older records than the databases, and not all members have reported"},
		do:       "etcd was restored from a backup. Start the missing members. If one is lost, run `gausskit failover --force`, which can lose writes",
	},
	{
		causes:   []string{cause.NoCandidate},
		messages: []string{"no election: no member may be promoted"},
		do: "`gausskit failover --dry-run` shows the [reason](#reasons) for each member. If the standbys lack writes of the last primary, as " +
			"after it has [degraded](#degraded), start that primary, or accept the loss with `gausskit failover --force MEMBER`",
	},
	{
		causes:   []string{cause.NeedsApproval},
		messages: []string{"no election: waiting for an operator's approval"},
		do:       "Run `gausskit approve`",
	},
	{
		causes:   []string{cause.OnlyCascade},
		messages: []string{"no election: the only remaining member is a cascade standby that may not be promoted; …"},
		do:       "Start another member, or promote this one with `gausskit failover --force`",
	},
	{
		causes:   []string{cause.FencingUnavailable},
		messages: []string{"no promotion: fencing level device is required, and only lease can be reached"},
		do:       "Repair the fencing device or the watchdog, or lower the setting `fencing` with `gausskit edit-config`",
	},
	{
		causes:   []string{cause.FencingFailed},
		messages: []string{"fencing level device is required, and only lease was reached: …"},
		do:       "The fencing device has failed; the message ends with the device's error. Repair the device",
	},
	{
		messages: []string{"the cluster has been taken over: remove Shadow from this manager's configuration"},
		do:       "Turn shadow mode off in the manager's configuration",
	},
	{
		messages: []string{"stops when its lease expires, because not all members have confirmed fail-safe mode: m3: …"},
		do:       "Restore etcd or the named member; see [fail-safe mode](../start/modes.md#fail-safe-mode)",
	},
	{
		messages: []string{"the server of m3 accepts writes on a later timeline: writes that this server still acknowledges may be lost"},
		do: "This manager cannot reach etcd, so the problem appears only in its own status and log. After a forced failover, stop this member's " +
			"server: clients that know its address can still write to it. If m3 was promoted by hand, stop m3 and restore etcd",
	},
	{
		causes:   []string{cause.DuplicateName},
		messages: []string{"another manager is running under this member's name"},
		do:       "Two managers have the same `name`. Stop one of them",
	},
	{
		causes:   []string{cause.ServerUnfit},
		messages: []string{"could not become primary: …"},
		do:       "Fix the cause that the server reports, such as paused replay",
	},
	{
		causes:   []string{cause.LostWAL},
		messages: []string{"its server restarted with less WAL than before, when it had replayed up to 0/5000148: …"},
		do: "Start the former primary, which has the missing WAL. If it is permanently gone, run `gausskit failover --force`. Then find the " +
			"cause: a restored snapshot, or a disk that loses acknowledged writes",
	},
	{
		causes:   []string{cause.PromotionCrashes},
		messages: []string{"its server exited during every promotion attempt; check the server's log"},
		do:       "Another member takes over. The server's log says why it exited",
	},
	{
		causes:   []string{cause.Watchdog},
		messages: []string{"watchdog: …"},
		do:       "The guard or watchdog cannot be armed; the message ends with the cause",
	},
	{
		causes:   []string{cause.Checkpointing},
		messages: []string{"its server is writing a checkpoint before the restart that ann requested"},
		do:       "Wait. The checkpoint may take up to the request's timeout",
	},
	{
		causes:   []string{cause.Hook, cause.Veto},
		messages: []string{"hook: …"},
		do:       "The hook has vetoed the change of roles; its output follows",
	},
	{
		causes: []string{cause.ReplicationRejected},
		messages: []string{
			"its replication connection is rejected by m1: …",
			"it streams from m1, but a new connection would be rejected: …",
		},
		do: "The server gives the reason. Usually `replication.password` differs from the password of the role, or `pg_hba.conf` was changed. " +
			"If commits are blocked waiting for a standby, `ALTER ROLE` blocks too, so run `SET synchronous_commit = local` first",
	},
	{
		causes: []string{cause.ControlFile},
		messages: []string{
			"the control file is damaged: …",
			"global/pg_control: no such file or directory",
		},
		do: "This is normal while the member receives its first copy of the data. At any other time, the data is damaged. Check the member's " +
			"disk, then run `gausskit reinit MEMBER`. If no other member has the data, restore a backup instead",
	},
	{
		causes:   []string{cause.OtherRelease},
		messages: []string{"the data is of release 15, the programs in …"},
		do: "Point `server.programs` at the binaries of the database version that created the data directory. If the other members were " +
			"upgraded, run `gausskit reinit MEMBER` instead",
	},
	{
		causes:   []string{cause.Unresponsive},
		messages: []string{"the server does not answer: …"},
		do: "This is normal while the server starts, stops or recovers. At any other time, the server or its disk is hung: read the server's " +
			"log",
	},
	{
		causes: []string{cause.ActionFailed, cause.UpstreamFailed},
		messages: []string{
			"init: …",
			"start: …",
			"stop: …",
			"promote: …",
			"follow: …",
			"detach: …",
			"rejoin: …",
			"set sync: …",
		},
		do: "The action has failed and is being retried. The message ends with the error; see the server's log for details",
	},
}

// dcfProblems has the advice for the problems of a member of a DCF group.
var dcfProblems = []advice{ // read-only
	{
		causes: []string{cause.AwaitsCopy},
		messages: []string{
			"its server is kept stopped because m1 runs in minority mode",
			"its server is kept stopped until its data has been copied from the leader",
			"its data must be copied again; waiting until a majority without it follows the leader",
		},
		do: "Wait. The leader's data is copied to one member at a time",
	},
	{
		causes:   []string{cause.NoLeader},
		messages: []string{"the group has no leader"},
		do:       "This is normal during an election. If it persists, too few members can reach each other: check the servers and the network",
	},
	{
		causes:   []string{cause.NotInGroup},
		messages: []string{"its server is kept stopped because its node is not in the group: add it with gausskit group"},
		do:       "Add the node with `gausskit group`",
	},
	{
		causes:   []string{cause.NotStopped},
		messages: []string{"these servers are not known to be stopped: m3"},
		do:       "Stop that host, and name it in `gausskit run-mode --stopped`",
	},
	{
		causes:   []string{cause.LeaderRemains},
		messages: []string{"the group has a leader although all other servers were declared stopped; find the one that is still running"},
		do:       "A server named in `--stopped` is still running. Find it and stop it",
	},
	{
		causes:   []string{cause.UnrequestedMinority},
		messages: []string{"runs in minority mode without a request; make sure that no other server does, then set normal mode (gs_ctl setrunmode)"},
		do:       "`gs_ctl setrunmode` was run by hand. Make sure that no other server is in minority mode, then set this one to normal mode",
	},
	{
		causes:   []string{cause.DeposedLeader},
		messages: []string{"leads the group in term 7, but m2 was elected in term 8: its server is being restarted"},
		do:       "Wait for the restart",
	},
	{
		causes:   []string{cause.UnconfirmedLeader},
		messages: []string{"leads the group in term 3, but m2 was elected in term 8; waiting for a majority to confirm this member as the leader"},
		do: "Usually this member is a former leader and cannot commit; check its network connection. The message also appears if a restore from " +
			"a backup has reset the group's term numbers. In that case, start the other members' managers",
	},
	{
		causes:   []string{cause.SurvivorChanged},
		messages: []string{"was chosen to run in minority mode, but now holds a different database; choose another survivor"},
		do:       "Choose another survivor with `gausskit run-mode`",
	},
	{
		causes:   []string{cause.UncopiedData},
		messages: []string{"m3 has data of this database that was not copied from the leader; if that data is not needed, empty its data directory to start the copy"},
		do:       "Empty that data directory if you do not need the data",
	},
	{
		causes:   []string{cause.NoDCFEngine},
		messages: []string{"the cluster's settings have Arbitration dcf, which this member's engine does not support"},
		do:       "Set `engine: opengauss` and `settings.arbitration: dcf` in the member's file, or check that the cluster name is right",
	},
	{
		causes:   []string{cause.NoDCFShadow},
		messages: []string{"shadow mode does not support clusters whose database elects its leader; remove Shadow from the configuration"},
		do:       "Turn shadow mode off in the manager's configuration",
	},
}

// sharedStorageProblems has the advice for the problems of a member on shared storage.
var sharedStorageProblems = []advice{ // read-only
	{
		causes:   []string{cause.StorageNotFenced},
		messages: []string{"a lost member cannot be fenced at the storage, so no other member takes over: …"},
		do:       "Restart the lost member's manager, or configure a fencing device",
	},
	{
		causes:   []string{cause.InstanceUnknown},
		messages: []string{"its instance number on the shared storage is unknown: check INST_ID in dss_inst.ini"},
		do:       "Check `INST_ID` in `dss_inst.ini`",
	},
	{
		causes:   []string{cause.InstanceInUse},
		messages: []string{"its instance number 1 is already used by m2: give each host its own INST_ID"},
		do:       "Give each host its own `INST_ID`",
	},
	{
		causes: []string{cause.NoSharedDatabase},
		messages: []string{
			"the data directory contains no database instance; create it first",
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
		messages: []string{"shadow mode does not support clusters on shared storage; remove Shadow from the configuration"},
		do:       "Turn shadow mode off in the manager's configuration",
	},
}

// secondSiteProblems has the advice for the problems of a member of a second site.
var secondSiteProblems = []advice{ // read-only
	{
		causes: []string{cause.SourceSilent},
		messages: []string{
			"no server of orders answers",
			"no server of orders answers; this cluster is configured to follow it",
		},
		do: "Check the addresses in `standbyOf`, the network and the password",
	},
	{
		causes:   []string{cause.SourceHasNoPrimary},
		messages: []string{"orders has no primary"},
		do:       "Check the primary site",
	},
	{
		causes:   []string{cause.SourceLacksWrites},
		messages: []string{"cannot follow orders, which may lack writes that this cluster acknowledged; to discard them, run gausskit sdr start -m disaster_standby"},
		do: "This site stopped for a switchover, and the other site was then promoted by a failover. Save any data that you need from this site " +
			"before you run the command",
	},
	{
		causes:   []string{cause.SourceDiffers},
		messages: []string{"the servers of orders hold a different database"},
		do:       "`standbyOf` names the wrong cluster",
	},
	{
		causes:   []string{cause.ServerNotTaken},
		messages: []string{"another tool has set the server up for a standby cluster, and this member's engine cannot take it over"},
		do: "The server keeps running as that tool left it and is not promoted. Use an engine that [can take it " +
			"over](../operate/second-site.md); a wrapper around the openGauss engine must forward the take-over methods",
	},
	{
		causes:   []string{cause.Replaced},
		messages: []string{"south at 10.1.0.1:5432 has replaced this cluster and accepts writes, so no server is started here"},
		do: "On shared storage: [copy that site to this one](../opengauss/shared-storage.md#a-second-site), stop that site, or remove the " +
			"partner with `gausskit partner`",
	},
	{
		causes:   []string{cause.StorageNotTaken},
		messages: []string{"another tool has made the storage follow another cluster: promote it with that tool, or forget this cluster and start its managers as a standby cluster"},
		do: "On shared storage: the managers start no server, because this cluster would then accept writes at the same time as the other " +
			"cluster. Promote the storage with that tool, or run `gausskit forget` and start the managers as a standby cluster",
	},
	{
		causes: []string{cause.CannotFollow},
		messages: []string{
			"the cluster follows another one, and this member's engine cannot start its server in standby cluster mode",
			"this member's engine cannot start its server in standby cluster mode, or the server is not configured for that mode",
			"the storage holds a different database than orders: copy it from that cluster first",
			"another member has already registered on the storage",
		},
		do: "On shared storage: use an engine that supports standby clusters, set `ss_disaster_mode`, copy the storage, and remove the records " +
			"of an earlier cluster with `gausskit forget`",
	},
}

// reasons has the advice for the reasons why a member is not promoted.
var reasons = []advice{ // read-only
	{
		reasons: []ha.Reason{ha.ReasonDead},
		messages: []string{
			"no node lives under its name",
			"its manager is not running",
		},
		do: "Start its manager",
	},
	{
		reasons: []ha.Reason{ha.ReasonNotRunning},
		messages: []string{
			"its server does not run",
			"its server is not running",
		},
		do: "Read the server's log",
	},
	{
		reasons:  []ha.Reason{ha.ReasonNotStreaming},
		messages: []string{"does not stream from the primary"},
		do:       "Check the network, the password and `pg_hba.conf`, or wait for its copy to finish",
	},
	{
		reasons:  []ha.Reason{ha.ReasonLag},
		messages: []string{"too far behind"},
		do: "Wait, or raise `maxLag` if `durability.k` is 0. You can also promote the lagging member with `gausskit failover --force`, but the WAL that it has not " +
			"received is then lost",
	},
	{
		reasons: []ha.Reason{ha.ReasonBehindSeen},
		messages: []string{
			"lacks log that another member has",
			"it lacks WAL that another member has",
		},
		do: "The member with more WAL has priority. That member may be down, and may have confirmed writes before replication became " +
			"asynchronous. Start it, or run `gausskit failover --force`",
	},
	{
		reasons: []ha.Reason{ha.ReasonNotFinal},
		messages: []string{
			"position not fixed yet",
			"it has not reported its final WAL position yet",
		},
		do: "Wait a moment",
	},
	{
		reasons: []ha.Reason{ha.ReasonNoData},
		messages: []string{
			"no whole database",
			"it has no complete database",
		},
		do: "Its data is being copied, or a copy has failed",
	},
	{
		reasons: []ha.Reason{ha.ReasonForeign},
		messages: []string{
			"data of another database",
			"its data directory holds a different database",
		},
		do: "The member is in the wrong cluster. Point it at the store of the cluster that it belongs to, or run `gausskit reinit --force`, " +
			"which moves its data to another directory and copies the primary's data",
	},
	{
		reasons: []ha.Reason{ha.ReasonServerUnfit, ha.ReasonUnfit, ha.ReasonObjected},
		messages: []string{
			"its server could not become primary now",
			"one of its probes vetoes",
			"a probe of another member vetoes",
			"one of its probes has failed",
			"a probe of another member forbids it",
		},
		do: "See that member's alarms for the cause",
	},
	{
		reasons:  []ha.Reason{ha.ReasonChecking},
		messages: []string{"its data is being checked"},
		do:       "Wait for [the check](../operate/verify.md#the-check-after-an-operation), at most 30 seconds. A switchover waits by itself",
	},
	{
		reasons:  []ha.Reason{ha.ReasonDowntime},
		messages: []string{"in downtime"},
		do:       "Run `gausskit downtime NAME --end`",
	},
	{
		reasons: []ha.Reason{ha.ReasonLeaving},
		messages: []string{
			"its node is ending or rebuilding its data",
			"it is shutting down or rebuilding its data",
		},
		do: "Wait until it has finished",
	},
	{
		reasons: []ha.Reason{ha.ReasonFailedBefore, ha.ReasonCoolDown},
		messages: []string{
			"its last promotion failed",
			"cools down after failures as primary",
			"it is in a cool-down period after failures as primary",
		},
		do: "Other members have priority for some minutes. This member is still promoted if it is the only candidate",
	},
	{
		reasons: []ha.Reason{ha.ReasonNeverPromote, ha.ReasonCascade},
		messages: []string{
			"tagged never to be promoted",
			"cascade standby, not tagged promotable",
		},
		do: "Change its `tags`, or use `--force`",
	},
	{
		reasons: []ha.Reason{ha.ReasonCascadeLast},
		messages: []string{
			"cascade standby, the others come first",
			"it is a cascade standby, and other members take precedence",
		},
	},
	{
		reasons: []ha.Reason{ha.ReasonIsPrimary, ha.ReasonChosen, ha.ReasonEligible, ha.ReasonReserved, ha.ReasonNotThere},
		messages: []string{
			"is the primary",
			"chosen",
			"eligible, another is better",
			"eligible, but another member ranks higher",
			"the grant is handed to another member",
			"the leader lock is reserved for another member",
			"no such member",
		},
	},
	{
		reasons: []ha.Reason{ha.ReasonStrayed},
		messages: []string{
			"not known to have the log of the primary that was taken over",
			"it is not known to have the WAL of the primary that was taken over",
		},
		do: "This occurs after a [take-over](../deploy/migrate.md), or if the member followed the [other site](../operate/second-site.md). Wait " +
			"until it streams from the primary",
	},
	{
		reasons: []ha.Reason{ha.ReasonNoVote, ha.ReasonMinority},
		messages: []string{
			"its group cannot elect it",
			"one member of its group decides alone",
			"its group is in minority mode",
		},
		do: "See [DCF](../opengauss/dcf.md)",
	},
	{
		reasons: []ha.Reason{ha.ReasonNotJoined},
		messages: []string{
			"its server has not come together with the others yet",
			"its server has not joined the other members yet",
		},
		do: "Wait for the reform (the cluster reconfiguration) to finish; see [shared storage](../opengauss/shared-storage.md)",
	},
	{
		reasons:  []ha.Reason{ha.ReasonUnlisted},
		messages: []string{"the last primary has not named it as a successor"},
		do: "The member joined after the primary last recorded its possible successors for [fail-safe mode](../start/modes.md#fail-safe-mode), " +
			"or the primary's manager exited during a take-over. Start either the primary's manager or a member that joined earlier. " +
			"Alternatively, make sure that the last primary's server is stopped, and run `gausskit failover --force`",
	},
}
