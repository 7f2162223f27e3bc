// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/gausskit/gausskit/internal/message/cause"
)

// tables returns the advice for messages that have no alarm code, in the order of the manual.
func tables() [][]advice {
	return [][]advice{damageCauses, holdCauses, siteAlarms, memberProblems, serverProblems, dcfProblems, sharedStorageProblems, secondSiteProblems, reasons}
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
		do:       "`gausskit failover --dry-run` shows the [reason](#reasons) for each member. If the standbys lack writes of the last primary, start that primary, or accept the loss with `gausskit failover --force MEMBER`",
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
		do:       "Restore etcd or the named member; see [fail-safe mode](../start/fail-safe.md)",
	},
	{
		messages: []string{"the server of m3 accepts writes on a later timeline: writes that this server still acknowledges may be lost"},
		do:       "Shown only in this member's own status and log. After a forced failover, stop its server, which clients can still reach. If m3 was promoted by hand, stop m3 and restore etcd",
	},
	{
		causes:   []string{cause.DuplicateName},
		messages: []string{"another manager is running under this member's name", "another server, at 10.0.0.13, has streamed from m1 under this member's name; …"},
		do:       "Two hosts have the same `name`. Stop one, including its server (`pg_ctl stop`). If the primary is lost meanwhile, a replaced host may have the latest commits: stop the replacement, and start the old host's manager",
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
		messages: []string{"its server exited during every promotion attempt"},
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
		waits:    true,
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
		do: "This is normal during the first copy. Otherwise the data is damaged: check the disk, then run `gausskit reinit MEMBER`. If no other member has the data, restore a backup instead",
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
		causes:   []string{cause.StopFailed},
		messages: []string{"stop: …"},
		do:       "The server has not stopped in time, and the manager tries again. If this lasts, check the host for a hung disk",
	},
	{
		causes: []string{cause.ActionFailed, cause.UpstreamFailed},
		messages: []string{
			"init: …",
			"start: …",
			"promote: …",
			"follow: …",
			"detach: …",
			"rejoin: …",
			"set sync: …",
		},
		do: "The action has failed and is being retried. The message ends with the error; see the server's log for details",
	},
}
