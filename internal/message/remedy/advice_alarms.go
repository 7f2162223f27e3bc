// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

// alarmAdvice has the advice for each alarm code. MEMBER stands for the member that the alarm is
// about.
//
// long: a table
var alarmAdvice = append([]advice{ // read-only
	{
		code: "writes-blocked",
		messages: []string{
			"writes are blocked on m1: …",
			"writes are blocked: …",
		},
		do: "Fix the cause that the alarm names. If standbys are missing or stuck, start or restart them. If they cannot return soon, run " +
			"`gausskit edit-config --set durability.degrade=5s` and stop the stuck standbys. Commits then continue without a standby, and a " +
			"failover can lose those commits. If the primary itself is at fault, read its server's log, check its disk, and run `gausskit " +
			"switchover` or `gausskit failover`.",
	},
	{
		code:     "no-primary",
		messages: []string{"there is no primary"},
		do: "The rest of this alarm's text and the members' alarms show what the election is waiting for. `gausskit failover --dry-run` shows " +
			"why each member is not promoted. With DCF, that command is refused: the database elects its primary once a majority runs. " +
			"On shared storage, the lost member must be fenced first.",
	},
	{
		code:     "cluster-stopped",
		messages: []string{"writes are blocked: the cluster is stopped (by …)"},
		do:       "Run `gausskit start` when the maintenance is over. If `gausskit restore` has stopped the cluster, wait: that command also starts it.",
	},
	{
		code:     "approval-needed",
		messages: []string{"the failover from m1 waits for approval"},
		do:       "Review the plan with `gausskit approve --dry-run`, then run `gausskit approve`. Or bring the failed primary back.",
	},
	{
		code: "data-missing",
		messages: []string{
			"there is no primary: no member has the cluster's database 7312…",
			"there is no primary: no running member has the cluster's database 7312…; the managers of m3 are not running, and they may have it",
		},
		do: "Start the members that the alarm names, and check that the data volumes are mounted. If the primary was lost during a major " +
			"upgrade, see [failed upgrades](upgrade-failures.md#failures). If no member has the data, or you are [restoring a backup in " +
			"place](../operate/point-in-time-recovery.md), stop the managers and [delete the old cluster's " +
			"records](../operate/start-over.md#start-over): with the embedded store, run `gausskit set-aside` on every host; with an external " +
			"etcd, run `gausskit forget`.",
	},
	{
		code:     "starting",
		messages: []string{"the cluster is starting for the first time and does not accept writes yet", "the cluster is being restored and does not accept writes yet"},
		waits:    true,
		do:       "Wait. If it takes more than a few minutes, read the managers' logs, and check that at least one member may be promoted.",
	},
	{
		code: "split-brain",
		messages: []string{
			"split brain: m1 and m2 both accept writes",
			"its server accepts writes although m1 is the primary",
		},
		do: "Keep clients away from the server that should not be primary, and stop it. If another HA tool manages that server, use that tool " +
			"to stop it. Before the server rejoins the cluster, save any data that was written only to it.",
	},
	{
		code:     "connections-full",
		messages: []string{"connections for ordinary users are in use, so new clients are rejected"},
		do: "Find the sessions in `pg_stat_activity` and end idle ones with `pg_terminate_backend`. Then use a connection pool, or raise " +
			"`max_connections`.",
	},
	{
		code:     "memory-full",
		messages: []string{"the server is at its memory limit, so some statements and logins fail"},
		do: "Find the sessions with `SELECT sessid, sum(totalsize) FROM gs_session_memory_detail GROUP BY 1 ORDER BY 2 DESC LIMIT 5`, and repeat " +
			"that query if it fails too. The number after the dot is the `sessionid` in `pg_stat_activity`. Close those sessions, or end them with " +
			"`pg_terminate_session(pid, sessionid)`. If the load is normal, raise `max_process_memory`.",
	},
	{
		code:     "account-locked",
		messages: []string{"the account … is locked, so no member can be rewound or copied"},
		do: "Find the client with the wrong password: `SELECT time, client_conninfo FROM pg_query_audit(now() - interval '1 day', now()) " +
			"WHERE type = 'login_failed'`. Then run `ALTER USER gausskit ACCOUNT UNLOCK` on the primary, with the account that the alarm names.",
	},
	{
		code:     "no-failover-candidate",
		messages: []string{"no member could take over from m1: …"},
		do: "For at least one member, fix the reason why it cannot take over. If the store would lose its majority, start the voter that " +
			"`gausskit store status` shows as down.",
	},
	{
		code:     "replay-backlog",
		messages: []string{"replay does not keep up: … MiB of received WAL take about … to replay, and a failover may have to wait for that"},
		do: "On PostgreSQL, look at the startup process in `pg_stat_activity` of MEMBER. If replay is paused, run `SELECT pg_wal_replay_resume()` there, " +
			"or on openGauss `SELECT pg_xlog_replay_resume()`. If it waits for " +
			"queries, end them, lower `max_standby_streaming_delay`, or move them to a cascade standby. Otherwise give the standby a faster disk " +
			"or more memory, or write less.",
	},
	{
		code:     "degraded",
		messages: []string{"commits are confirmed by 0 of 1 required standbys, so a failover can lose them"},
		do:       "Start or repair the standbys. Full durability returns when they have caught up.",
	},
	{
		code:     "failover-limit",
		messages: []string{"the next automatic failover would be refused: …"},
		do:       "Find the cause of the failovers with `gausskit history`. Then run `gausskit resume`, which resets the count, or raise `failoverLimit`.",
	},
	{
		code:     "auto-paused",
		messages: []string{"automatic failover has paused itself: …"},
		do:       "Find the cause of the failovers with `gausskit history`, then run `gausskit resume`.",
	},
	{
		code:     "long-pause",
		messages: []string{"automatic failover has been paused for more than an hour (by anna: …)"},
		do:       "Run `gausskit resume`. For longer maintenance, give the pause an end time with `gausskit pause --until`.",
	},
	{
		code:     "long-downtime",
		messages: []string{"in downtime for more than a day: …"},
		do:       "End the downtime with `gausskit downtime NAME --end`, or run `gausskit remove NAME` if the member will not return.",
	},
	{
		code:     "fail-safe-active",
		messages: []string{"m1 continues without its lease (fail-safe mode) while all members confirm it"},
		do:       "Restore etcd, or the primary's connection to it. Do not stop or restart any manager until then.",
	},
	{
		code:     "fail-safe-unavailable",
		messages: []string{"fail-safe mode is not possible: …"},
		do: "Give the named manager an HTTP address that the others can reach, or upgrade it. If the alarm reports an invalid signature, give " +
			"all members the same `replication.password` and reload their managers. If the member is permanently gone, run `gausskit remove " +
			"NAME`.",
	},
	{
		code:     "manager-down",
		messages: []string{"m2: its manager is not running"},
		do:       "Start the manager of MEMBER, or check its connection to etcd. If the member will not return, run `gausskit remove MEMBER`.",
	},
	{
		code:     "manager-silent",
		messages: []string{"m2: its manager has stopped renewing its lease, so its status is out of date"},
		do:       "Check the host of MEMBER and its connection to etcd.",
	},
	{
		code:     "duplicate-name",
		messages: []string{"m3: a second manager uses this name: the member is at 10.0.0.13:5432, and the other at 10.0.0.14:5432. …"},
		do:       "Stop the second manager, or give it a name of its own.",
	},
	{
		code:     "primary-without-lease",
		messages: []string{"m1: the primary has no lease in the store; its standbys still stream from it, so it should still accept writes"},
		do:       "Start the manager of MEMBER, or check its connection to etcd.",
	},
	{
		code:     "former-primary",
		messages: []string{"m1: former primary; it has not reported since it was replaced and cannot commit"},
		do:       "Do not stop the new primary. Check the host of MEMBER; it rejoins as a standby when it returns.",
	},
	{
		code:     "crash-loop",
		messages: []string{"m2: its server has crashed soon after each of its last 3 starts: FATAL: maximum number of prepared transactions reached"},
		do: "Fix the cause that the error names. A standby with damaged data needs `gausskit reinit MEMBER`. If the cause is a parameter, [change it](../operate/parameters.md) with `gausskit edit-config` or in " +
			"the member's file. The change ends the wait, and applies at the next start.",
	},
	{
		code:     "server-down",
		messages: []string{"m2: its server is not running", "m2: its server is not running, because its data is not the cluster's"},
		do:       "Read the server's log and the manager's log on MEMBER. During a pause the manager does not start the server. To replace data that is not the cluster's, run `gausskit reinit --force MEMBER`, which keeps the old files.",
	},
	{
		code: "not-streaming",
		messages: []string{
			"m2: does not stream from the primary",
			"m5: this cascade standby does not stream from any member: …",
		},
		do: "Check the network, `replication.password` and `pg_hba.conf`. If the standby receives no WAL for longer than the setting " +
			"`rejoinAfter`, its manager rewinds or copies the data by itself. A [cascade standby](../operate/cascade.md) " +
			"needs a healthy standby to stream from.",
	},
	{
		code:     "rejoining",
		messages: []string{"m2: its data is being copied or rewound from m1"},
		waits:    true,
		do:       "Wait. A copy takes about as long as a base backup.",
	},
	{
		code:     "probe-failed",
		messages: []string{"probe disk is dead: …"},
		do:       "Fix the problem that the probe has detected. If the write probe has failed, check the member's disk.",
	},
	{
		code:     "member-problem",
		messages: []string{},
		do:       "The manager's log and the server's log on MEMBER have the details.",
	},
	{
		code:     "unconfirmed-commits",
		messages: []string{},
		do: "If a configuration file or `ALTER SYSTEM` changed the setting, the manager restores it; use `gausskit edit-config` to change " +
			"durability. With DCF, run `gs_guc reload -D DATADIR -c synchronous_commit=on` on the leader. " +
			"If `synchronous_commit` is set for a role or database, run `ALTER ROLE ... RESET synchronous_commit` or `ALTER " +
			"DATABASE ... RESET synchronous_commit` and reconnect its sessions. If a replication client uses a member's name, stop the client " +
			"or give it another `application_name`. If the setting is intended, run `gausskit accept unconfirmed-commits --reason TEXT`.",
	},
	{
		code:     "sync-restored",
		messages: []string{},
		waits:    true,
		do:       "The notice ends by itself. Find out which person or tool turned synchronous replication off. The manager's log also records when it was off.",
	},
	{
		code:     "other-manager",
		messages: []string{},
		do: "Pause the other tool (`patronictl pause`, `cm_ctl pause`), so that it leaves the server running. Then stop it, and disable its " +
			"automatic start.",
	},
	{
		code:     "foreign-standby",
		messages: []string{},
		do: "Give the client its own `application_name` and slot, or stop it. If the client is a server that runs on a copy of a member's data " +
			"directory, remove the line that includes `gausskit.conf` from `postgresql.conf` and the line `synchronous_standby_names` from " +
			"`postgresql.auto.conf`.",
	},
	{
		code:     "unsafe-setting",
		messages: []string{},
		do: "Remove the setting from `server.parameters` or the server's files and reload the manager. For a subscription, run `ALTER " +
			"SUBSCRIPTION NAME SET (synchronous_commit = on)` in its database. openGauss 2.1 needs an upgrade. Sessions whose commits need not wait for a standby can run `SET synchronous_commit = " +
			"off` themselves.",
	},
	{
		code:     "clock-skew",
		messages: []string{"the clock of … is … the other hosts' clocks", "the clock of … is … the clock of …"},
		do: "Compare `date -u` on the hosts with a reliable clock, and turn on time synchronization where it is wrong, as with " +
			"`timedatectl set-ntp true`. The member needs no restart.",
	},
	{
		code:     "durability-lowered",
		messages: []string{"the cluster was created again or restored with durability.k 0 instead of 1, so a failover can lose more writes; …"},
		do: "Restore the former `durability.k` and `durability.quorum` with `gausskit edit-config`, and add the same settings to every member file. To accept the " +
			"lower durability, delete `former-durability.json` in the run directory of each member that reports it.",
	},
	{
		code:     "no-new-connections",
		messages: []string{},
		do:       "End any session that has locked a shared catalog. Look at the server's log and at the host's process and memory limits. If the cluster is paused, run `gausskit resume`.",
	},
	{
		code:     "checksums-differ",
		messages: []string{},
		do: "If the primary has checksums, run `gausskit reinit` for each standby that has none. Otherwise switch over to a standby that has " +
			"them first.",
	},
	{
		code:     "tablespace-shared",
		messages: []string{"the tablespace in … is shared with the instance in …, so they can overwrite each other's tables"},
		do: "Stop the other instance. Give it a copy of the tablespace directory and change its link in `pg_tblspc`, or remove its data " +
			"directory. Then run `gausskit verify`, and `gausskit reinit MEMBER` if the member is a damaged standby.",
	},
	{
		code:     "foreign-timeline",
		messages: []string{},
		do: "Stop the restored copy, or restart it with `archive_mode = off`. Then run `gausskit switchover`, which moves the cluster to a " +
			"higher timeline, or clean up the archive: remove the history file that the alarm names, and the WAL segments whose names begin " +
			"with the same eight digits. If that timeline has the number of the primary's, remove nothing: switch over, and take a new backup.",
	},
	{
		code:     "logical-slots-at-risk",
		messages: []string{},
		do: "Turn on the [copying of slots](../operate/logical-replication.md), and check that the slot was " +
			"created with `failover = true` and that its subscriber is running. Drop slots that are no longer used. PostgreSQL 16 and earlier " +
			"cannot copy slots.",
	},
	{
		code:     "leftover-logical-slots",
		messages: []string{},
		do: "Set the subscribers up again on the primary, then run `SELECT pg_drop_replication_slot('NAME')` on the standby for each slot. " +
			"Switching back to that member keeps the slots only [under some conditions](../operate/logical-replication.md#postgresql-16-and-earlier).",
	},
	{
		code:     "parameters-not-applied",
		messages: []string{},
		do: "Fix the cause on that host, or override the value in the member's file, and then reload the member. To withdraw the change " +
			"instead, run `gausskit edit-config --server --undo N` with the number from `gausskit history --server`.",
	},
	{
		code: "archive-failing",
		messages: []string{
			"WAL archiving fails at …",
			"WAL archiving makes no progress at …",
			"the WAL archive may have a gap from a change of primary: …",
			"the WAL archive has a gap from … to …, which this member could not archive as the primary, …",
			"the WAL archive has a gap up to …, which a former primary has not archived, …",
		},
		do: "Read the error of `archive_command` in the server's log on MEMBER, and repair the archive. The server retries by itself. Never " +
			"delete WAL files by hand. If a gap cannot be filled, run `gausskit backup`. After a backup by " +
			"other means, delete the directory that the alarm names.",
	},
	{
		code:     "backup-unusable",
		messages: []string{"the last verification of a backup failed: …"},
		do: "Read `backup-verify.log` in the run directory of the host that ran the command. Correct the command or the archive, or take a new " +
			"backup. After a wrong page checksum, repair the primary's data first. The alarm ends when `gausskit backup verify` succeeds on any host.",
	},
	{
		code:     "backup-failed",
		messages: []string{"the scheduled backup failed: …", "backup repository …"},
		do: "Correct the repository, its credentials or `backup.run`. The manager's log on MEMBER has the tool's output. The manager retries by itself. " +
			"If the repository has lost its backups, run `gausskit backup --start-over` on the primary's host.",
	},
	{
		code:     "archive-not-owned",
		messages: []string{"the archive … belongs to other hosts (…), so this cluster writes nothing to it"},
		do: "On a clone, set another `backupRepository.location`, or remove that block. If this cluster has replaced the hosts in the message, " +
			"run `gausskit backup --take-over` on the primary's host.",
	},
	{
		code:     "backups-unrelated",
		messages: []string{"backup repository …: it has the backups of another cluster of this name (archive …), so this database is not backed up"},
		do: "If this cluster should have the data of those backups, stop the applications, and run `gausskit restore --to latest`. On shared storage, " +
			"[restore to a new pool](../opengauss/shared-storage.md#back-up-and-restore) instead. Otherwise set another `backupRepository.location`.",
	},
	{
		code:     "archive-damaged",
		messages: []string{"the archive has lost …, so it cannot be used"},
		do: "Remove the lifecycle rule or the job that deletes files in the repository. Then put the files back, or run `gausskit backup --start-over` " +
			"on the primary's host, which creates them again and takes a full backup. An encrypted archive needs a new `location` instead.",
	},
	{
		code:     "recovery-point-late",
		messages: []string{"the recovery point does not advance: …", "a restore cannot reach the latest commits: …"},
		do: "Correct the other alarms about the archive or the backups first. If the repository lacks a file for good, run " +
			"`gausskit backup --full` on the primary's host. After a gap in the WAL, the primary takes a backup by itself.",
	},
	{
		code:     "backup-in-future",
		messages: []string{"backup … is dated …, which is in the future, so a restore to a time cannot use it"},
		do: "Check the date on every host. If it is right, run `gausskit backup --drop-future` on the primary's host, which takes a full backup and " +
			"then deletes those from the future. If the clocks are behind, correct them instead.",
	},
	{
		code:     "setup-failed",
		messages: []string{"cannot apply the section setup: …"},
		do:       "The message has the statement and the server's reason. Correct the member file or the database. The manager retries by itself.",
	},
	{
		code:     "password-pending",
		messages: []string{"the change of the replication password is not complete: …"},
		do:       "Give the named members the same `replication.password` and reload them, or upgrade their managers. If the server rejects the password, choose another. Otherwise fix the cause that the alarm names.",
	},
	{
		code:     "restoring",
		messages: []string{},
		waits:    true,
		do:       "Wait. `restore.log` in the member's run directory has the output of the backup tool and the server.",
	},
	{
		code:     "restore-stalled",
		messages: []string{"the restore to … cannot continue, because …"},
		do:       "Run `gausskit restore --status`, which shows the cause and the command that continues.",
	},
	{
		code:     "restore-absent",
		messages: []string{"gausskit restore has continued without …, which has yet to join the current database"},
		do:       "Start that member, which then sets its data aside and copies the primary. If its host is lost, add another member.",
	},
	{
		code:     "restore-skipped",
		messages: []string{},
		do: "To keep the cluster's current database, remove `setup.restore` and restart the managers. Otherwise, [restore into a new " +
			"cluster](../operate/restore.md).",
	},
	{
		code: "archiving-differs",
		messages: []string{
			"archive_mode is on for m1, but off for m4: no WAL is archived while m4 is the primary",
			"m1 archives its WAL, but archive_command is empty or does nothing for m4: …",
			"restore_command is set for m1, but not for m4: …",
			"archive_command names different backup tools or stanzas for m4 and m1: …",
			"restore_command names different backup tools or stanzas for m4 and m1: …",
		},
		do: "Give every member the same archive parameters, and restart the servers that show a pending restart. If the member without them " +
			"has been the primary, the archive lacks that WAL, so take a new backup.",
	},
	{
		code:     "archive-disabled",
		messages: []string{},
		do: "[Give the cluster its own archive](../operate/backup-tools.md#give-the-new-cluster-its-own-archive): put the restore ID into each " +
			"parameter that the alarm lists, reload the managers, and restart the servers that show a pending restart. If the cluster is only a temporary " +
			"copy, remove the parameters that the alarm lists instead.",
	},
	{
		code:     "data-damaged",
		messages: []string{"its data is damaged: database \"orders\", public.items: …"},
		do: "For a damaged index, run `REINDEX INDEX` on the primary. Otherwise check the disk of MEMBER, then follow the alarm's text. For a standby of an intact primary, run `gausskit reinit MEMBER`. If rows " +
			"differ, compare them first, because MEMBER may have the only right copy. For the other cases, see [Clear the alarm](../operate/verify.md#clear-the-alarm).",
	},
	{
		code:     "data-unchecked",
		messages: []string{"its data could not be checked after the …"},
		do: "Fix the cause that the alarm names. The manager tries again at least every five minutes, and at once after `gausskit restart " +
			"MEMBER`.",
	},
	{
		code:     "data-checking",
		messages: []string{"its data is being checked after the …"},
		waits:    true,
		do:       "Wait. The check normally takes a few seconds.",
	},
	{
		code:     "disk-low",
		messages: []string{"disk space is low: /var/lib/gausskit/data (data, wal) has 12.0 GiB of 100.0 GiB free (12.0%); …"},
		do: "Free space or enlarge the volume. If the WAL grows, look for [archive-failing](#archive-failing) and " +
			"[slot-retention](#slot-retention). Standbys usually fill up at the same rate, so a switchover does not help.",
	},
	{
		code:     "disk-full",
		messages: []string{"a disk is almost full: …"},
		do:       "Free space or enlarge the volume now. Never delete files from `pg_wal` or `pg_xlog`: the server needs them to start.",
	},
	{
		code: "files-missing",
		messages: []string{"the tablespace in … is missing; mount its volume …", "the WAL directory … is missing or empty; mount its volume",
			"tablespace files are missing: …", "the tablespace in … is older than the data directory; …", "the WAL lacks the last checkpoint at …"},
		do: "Mount the missing volume of the tablespace or the WAL. If the files are lost or outdated, run `gausskit reinit MEMBER`. A lost " +
			"volume needs `--force`. So does the only synchronous standby, and writes then wait for the copy. If MEMBER is the primary, first " +
			"switch over, or run `gausskit failover` if its server is stopped. Do not reinitialize a healthy standby from a damaged primary. If " +
			"every member lacks the files, restore the tables from a backup or drop them. See [Tablespaces](../opengauss/setup.md#tablespaces).",
	},
	{
		code:     "wal-retention",
		messages: []string{"the primary retains … MiB of WAL, and will retain WAL …"},
		do: "Bring the standby back, or run `gausskit remove NAME`. If all members and the other site are streaming, drop the inactive physical " +
			"slots that `pg_replication_slots` shows, and restart the primary's server if the alarm stays. See [WAL " +
			"retention](../opengauss/setup.md#wal-retention).",
	},
	{
		code:     "slot-retention",
		messages: []string{"replication slots hold WAL that can fill the disk: …"},
		do: "Restart the slot's consumer. If the slot belongs to a member that will not return, run `gausskit remove NAME`. Drop any other " +
			"unused slot on MEMBER with `SELECT pg_drop_replication_slot('NAME')`.",
	},
	{
		code:     "rejoin-held",
		messages: []string{},
		do:       "Do not restart or reinitialize MEMBER before you have saved the rows that only it has. The next step depends on the cause in the alarm's text. `gausskit reinit` needs `--force` if no other standby is streaming.",
	},
	{
		code:     "no-cluster",
		messages: []string{"the store has no cluster \"orders\""},
		do: "Check the cluster name and the store's prefix and address, or start the first manager. `gausskit list --all` shows the existing " +
			"clusters.",
	},
	{
		code:     "store-unreachable",
		messages: []string{"m1 cannot use the store, so its view of the other members is out of date: …"},
		do: "Check etcd with `etcdctl endpoint health`, or the embedded store with `gausskit store status`. Also check this member's network " +
			"connection and credentials.",
	},
	{
		code:     "host-fenced",
		messages: []string{"the host of … was off and has not rejoined, so the cluster runs on one host"},
		do:       "Repair the host or its link, and power it on. It rejoins by itself.",
	},
	{
		code:     "host-unreachable",
		messages: []string{"the store has no majority without …, ", "the store does not start without …, where an operator may have continued while this host was down"},
		do:       "Run `gausskit status` on this host, which says what the device reports. Start the other member, or restore the link or the device. If that host is lost for good, [continue without it](../deploy/two-hosts.md#continue-without-a-confirmation).",
	},
	{
		code:     "store-degraded",
		messages: []string{},
		do:       "If a host is restarting, wait. Otherwise run `gausskit store status`, and start the member or witness that it names, or read `store.log` in its store directory. For a host that is permanently lost, see [the embedded store](../deploy/store.md#the-embedded-store).",
	},
	{
		code:     "store-recovery",
		messages: []string{},
		do: "End a pause or a downtime if the alarm asks for it, because both can keep a running manager from reporting. " +
			"Start the managers that the alarm names, with the same `store.endpoints`. If one is permanently lost, make sure that its server is " +
			"not running and run `gausskit failover --force MEMBER`, which can lose writes. In a DCF group or on shared storage, run `gausskit " +
			"remove MEMBER` instead. If the alarm names two histories, [compare them and export the rows that you " +
			"need](snapshots.md) before you choose. If the chosen member failed before its " +
			"promotion, start it and repeat the command.",
	},
	{
		code:     "database-replaced",
		messages: []string{},
		do: "Decide which database to keep, and export any rows that you need from the other. To keep the database of MEMBER, stop all managers, " +
			"run `gausskit set-aside` on each host that has the other one, and run `gausskit forget CLUSTER`. With the embedded store, move the " +
			"store directories of the remaining hosts elsewhere instead of running `forget`. Start the members whose data you keep, and then " +
			"the others. To discard the database of MEMBER and copy the current primary's, run `gausskit reinit --force MEMBER`.",
	},
	{
		code:     "no-database",
		messages: []string{},
		do: "Start a member that has the data. To begin from a backup, add `setup.restore` to the member file and restart the manager. " +
			"For a new, empty database, set `setup.create: true` instead, and give it an empty WAL archive and its own place for backups. " +
			"Otherwise its first backup would become the newest one.",
	},
	{
		code:     "panic-recovered",
		messages: []string{},
		do: "Report the stack in the log line `recovered from a panic` to the program's maintainers. Then restart the manager, " +
			"because the failed code may have left its state inconsistent. That clears the alarm.",
	},
	{
		code:     "records-not-saved",
		messages: []string{},
		do: "Free space on the volume of the run directory, or fix its permissions. `gausskit status` shows the error, and the manager retries " +
			"by itself.",
	},
	{
		code:     "store-full",
		messages: []string{},
		do: "Run `etcdctl compact --physical REVISION` with the revision from `etcdctl endpoint status -w fields`, then `etcdctl defrag --cluster` and " +
			"`etcdctl alarm disarm`. The managers recover without a restart. Then [turn on automatic " +
			"compaction](../deploy/store.md#compaction-and-quota).",
	},
	{
		code:     "store-nearly-full",
		messages: []string{},
		do: "Run `etcdctl compact --physical REVISION` with the revision from `etcdctl endpoint status -w fields`, then `etcdctl defrag --cluster`. [Turn " +
			"on automatic compaction](../deploy/store.md#compaction-and-quota), or raise `--quota-backend-bytes`.",
	},
	{
		code:     "certificate-expiring",
		messages: []string{"certificate expires soon: …", "DCF reads certificates only when the server starts"},
		do: "Replace the files on MEMBER, then reload its manager with `systemctl reload gausskit-member` or SIGHUP. If the alarm names DCF, run " +
			"`gausskit restart MEMBER` instead.",
	},
	{
		code:     "certificate-expired",
		messages: []string{"certificate has expired: …"},
		do: "Replace the files on MEMBER now, then reload its manager with `systemctl reload gausskit-member` or SIGHUP. If the alarm names DCF, run " +
			"`gausskit restart MEMBER` instead.",
	},
	{
		code:     "majority-lost",
		messages: []string{"the group has lost its majority"},
		do:       "Start the missing members. If they are lost, let one member continue alone with `gausskit run-mode`.",
	},
	{
		code:     "minority-mode",
		messages: []string{"m1 runs in minority mode, or is about to (…), as requested by anna"},
		do:       "Bring the other hosts back. The group returns to normal mode when a majority has the data.",
	},
	{
		code: "group-copying",
		messages: []string{
			"the group is being set up: only m1 has the data until it has been copied to a majority",
			"some members are kept stopped until their data has been copied from the leader",
		},
		waits: true,
		do:    "Wait. The data is copied to one member at a time.",
	},
	{
		code:     "no-main-standby",
		messages: []string{"standby cluster of orders: there is no main standby"},
		do:       "Start a member of this site.",
	},
	{
		code: "source-unreachable",
		messages: []string{
			"standby cluster: no primary of orders has answered since …",
			"standby cluster: m1 does not stream from orders",
		},
		do: "Check the primary site, the network between the sites and the replication password. If the primary site is lost, run `gausskit " +
			"promote-cluster`.",
	},
	{
		code:     "superseded",
		messages: []string{"superseded: south at … was promoted to replace this cluster"},
		do: "Decide [which site's writes to keep](../operate/site-failover.md). `gausskit sdr start -m disaster_standby` makes " +
			"this site a standby of the other site; `gausskit promote-cluster --force` keeps this site's writes and supersedes the other site.",
	},
	{
		code:     "no-source",
		messages: []string{"this cluster accepts no writes and follows no other cluster"},
		do:       "Run `gausskit follow-cluster` or `gausskit promote-cluster`.",
	},
	{
		code: "partner-writable",
		messages: []string{
			"south at … was promoted to replace this cluster, and both accept writes",
			"south at … accepts writes, too",
		},
		do: "Unless the other site is only a test copy, stop one of the two sites immediately. If the other site was promoted while this " +
			"cluster was paused, `gausskit resume` stops this cluster.",
	},
	{
		code:     "partner-unreachable",
		messages: []string{"no server of south has answered since …, so this cluster would not notice its promotion"},
		do:       "Check the network between the sites. If the partner will not return, remove it with `gausskit partner`.",
	},
}, readinessAdvice...)
