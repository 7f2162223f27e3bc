// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import "github.com/gausskit/gausskit/internal/message/cause"

// serverProblems has the advice for the problems that an engine observes.
var serverProblems = []advice{ // read-only
	{
		causes:   []string{cause.Collation},
		messages: []string{"this machine's collation version differs …"},
		do:       "Install the same collation libraries on all members. If they are newer than the indexes, run `REINDEX` on the primary, then `ALTER DATABASE ... REFRESH COLLATION VERSION` or `ALTER COLLATION ... REFRESH VERSION`",
	},
	{
		causes:   []string{cause.DataUnreadable},
		messages: []string{"cannot inspect the data directory: …"},
		do:       "Check the volume's mount and disk, and the directory's permissions",
	},
	{
		causes:   []string{cause.ForeignFiles},
		messages: []string{"data directory has unexpected contents …"},
		do:       "Correct `dataDir`, or move the files elsewhere",
	},
	{
		causes:   []string{cause.Displaced},
		messages: []string{"its server is still running in a directory that has since been moved …"},
		do:       "Put the directory back, or stop the named process",
	},
	{
		causes:   []string{cause.SmartShutdown, cause.WrongAddress},
		messages: []string{"the server is in a smart shutdown (SIGTERM): …", "the server was started on port 5433 instead of 5432"},
		do:       "Run `gausskit restart MEMBER`",
	},
	{
		causes:   []string{cause.ManagerRejected},
		messages: []string{"cannot query the server: …", "using a fallback connection to the server, …"},
		do:       "Check `pg_hba.conf`, the connection limit, and that the database `postgres` accepts connections",
	},
	{
		causes:   []string{cause.SettingUnreadable},
		messages: []string{"cannot read primary_conninfo: …"},
		do:       "Correct the setting or the configuration file that the message names",
	},
	{
		causes:   []string{cause.ReplayPaused},
		messages: []string{"replay is paused manually; …"},
		do:       "Run `SELECT pg_wal_replay_resume()` on MEMBER",
	},
	{
		causes:   []string{cause.Converting},
		messages: []string{"the server is stopped for a major upgrade"},
		do:       "Run `gausskit upgrade --status`",
	},
	{
		causes:   []string{cause.NeedsBuild},
		messages: []string{"needs a build: …"},
		do:       "The manager rewinds or copies the data after `rejoinAfter`, unless the cluster is paused",
	},
	{
		causes:   []string{cause.DCFUnusable},
		messages: []string{"DCF is not running in the server"},
		do:       "Read the DCF log on MEMBER, and check its [DCF parameters](../opengauss/dcf.md)",
	},
	{
		causes:   []string{cause.StorageServices},
		messages: []string{"the database does not respond: …"},
		do:       "On shared storage, read the logs of DSS and of the server",
	},
	{
		causes:   []string{cause.RestoreLacksCommits},
		messages: []string{"the restore lacks commits that are in …"},
		do:       "To keep the commits, [undo the restore](../operate/point-in-time-recovery.md) with `gausskit set-aside --undo`. To accept their loss, delete the named directory on MEMBER",
	},
	{
		causes:   []string{cause.RestoreUnsafeCopy},
		messages: []string{"the databases with the OIDs … may have the wrong rows, …"},
		do:       "Restore a backup that was taken after the named databases were copied or moved. If you find their data correct, delete the named file on MEMBER instead",
	},
	{
		causes:   []string{cause.UnfinishedDrop},
		messages: []string{"DROP DATABASE did not finish for …"},
		do:       "Run `DROP DATABASE` again. If a restore was meant to undo the drop, restore to an earlier time instead",
	},
}

// damageCauses has the advice that replaces the general advice for the alarm data-damaged.
var damageCauses = []advice{ // read-only
	{
		causes:   []string{cause.DamagedIndex},
		messages: []string{"the tables are intact, but the index … must be rebuilt"},
		do:       "Run `REINDEX INDEX` on the primary for the named index. Replication replaces it on every member, and the alarm ends by itself. Then check the disk of MEMBER",
	},
}

// holdCauses has the advice for each cause of the alarm rejoin-held.
var holdCauses = []advice{ // read-only
	{
		causes:   []string{cause.HeldCommits},
		messages: []string{"does not rejoin until an operator …"},
		do:       "[Inspect the saved WAL](saved-wal.md#inspect-saved-wal), which `gausskit history` lists. Reapply the transactions that you need, and run `gausskit reinit MEMBER`. To discard the primary's newer writes instead, run `gausskit failover --force MEMBER`",
	},
	{
		causes:   []string{cause.HeldForExport},
		messages: []string{"may have commits that the primary lacks, and cannot be promoted: …"},
		do:       "Export the rows that the primary lacks, from MEMBER or its [saved WAL](saved-wal.md#inspect-saved-wal). Then run `gausskit reinit MEMBER`",
	},
	{
		causes:   []string{cause.HeldEarlierCluster},
		messages: []string{"keeps its data, because it has commits from before …"},
		do:       "The cluster was renamed or started over without the newest data. Export the rows that the primary lacks from MEMBER, then run `gausskit reinit MEMBER`",
	},
	{
		causes:   []string{cause.HeldOutsideStart},
		messages: []string{"was started outside gausskit at …"},
		do:       "If the primary's data was restored before that start, export the rows that it lacks from MEMBER. Otherwise MEMBER is only outdated. Then run `gausskit reinit MEMBER`",
	},
	{
		causes:   []string{cause.HeldUnreadable},
		messages: []string{"a file that describes its WAL cannot be read: …"},
		do:       "Check the disk of MEMBER, and the owner and mode of the named file. Do not delete it. If it is damaged, export any rows that the primary lacks, then run `gausskit reinit MEMBER`",
	},
	{
		causes:   []string{cause.HeldEarlier},
		messages: []string{"its rejoin was held before its manager restarted, …"},
		do:       "The log of MEMBER has the cause, and its next attempt to rejoin reports it again. That attempt needs a primary, and waits for the end of a pause or downtime",
	},
	{
		causes:   []string{cause.HeldFork},
		messages: []string{"has different WAL on the same timeline after …"},
		do:       "Compare both servers' rows. To keep the primary's, run `gausskit reinit MEMBER`. Otherwise stop the primary's manager, and run `gausskit failover --force MEMBER`",
	},
	{
		causes:   []string{cause.HeldOverwritten},
		messages: []string{"was overwritten with different WAL of the same timeline, …"},
		do:       "Do not restart the server of MEMBER: it cannot be started again, or promoted. Export the rows that the primary lacks, then run `gausskit reinit MEMBER`",
	},
	{
		causes:   []string{cause.HeldSourceDamaged},
		messages: []string{"may have the only intact copy: …"},
		do:       "Repair the primary, or switch over to an intact member. `gausskit reinit --force MEMBER` copies the damage; see [the check before a copy](../operate/data-checks.md#the-check-before-a-copy)",
	},
	{
		causes:   []string{cause.HeldSourceReset},
		messages: []string{"keeps its data, because pg_resetwal was run on …"},
		do:       "Stop the primary's manager, and force a failover if none follows. To accept the loss instead, run `gausskit reinit --force MEMBER`",
	},
}
