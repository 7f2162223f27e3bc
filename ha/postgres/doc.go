// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package postgres is the engine for PostgreSQL 12 and later: it implements
// ha.Engine with the server programs of a standard installation. It also implements the
// optional interfaces, except those for DCF, shared storage and taking over servers from
// gs_sdr. One [Engine] represents one member: a data directory and the server that runs on it.
//
//	e, err := postgres.New(postgres.Config{
//		Member: "m1", DataDir: "/srv/m1", Port: 5432, Host: "10.0.0.1",
//		Replication: postgres.Replication{Password: password, Networks: []string{"10.0.0.0/24"}},
//	})
//
// # Running as root
//
// PostgreSQL refuses to run as root. When the program is root, the engine runs
// the server and all tools as Config.OSUser (postgres, or nobody where there is
// no such user) with that user's groups, and gives it every file that it
// writes. The user must be able to enter the directories above the data
// directory: one made by os.MkdirTemp as root is closed (0700), so give it mode
// 0755. When the program is not root, the server runs as its user. New checks the
// way, and its error names the directory that is closed.
//
// # Which release
//
// Without Config.BinDir the programs are those of the release that the data are of, or
// that the upstream has when there are no data yet; for a new database the first in
// $PATH, or the newest that is installed.
//
// In releases before 13.21, 14.18, 15.13, 16.9 and 17.5, and in all of 12, the server may
// acknowledge commits right after a start before it waits for synchronous standbys. The
// engine warns of them.
//
// # Whose the server is
//
// The server belongs to its data directory, not to the program that started
// it: it runs in a session of its own, writes to RunDir/server.log, and goes on
// when the manager ends. A manager that starts again finds it by
// postmaster.pid, which is believed only when its process lives and works in
// this directory. Processes that outlive a killed postmaster count as running
// until they are gone; Start and Stop end them. So does a server whose directory was
// moved, or mounted over: it goes on there, and RunDir/server names its process. What
// the manager may not look at is an error, never "stopped". On a disk that does not answer
// the server is known by its process alone.
//
// A data directory that was a mount point and is empty counts as a volume that is not
// mounted, not as a new member. Remove RunDir/volume if it is to be none any more.
//
// Disable the unit by which the distribution starts PostgreSQL. After a restart of the
// machine it would start a former primary as a second one.
//
// systemd ends all processes of a unit, the server among them, unless the manager's
// unit says
//
//	[Service]
//	KillMode=process
//
// # What is written where
//
// Before a start the engine removes, and logs, the permissions that the server would refuse:
// from the data directory, the run directory, private keys and the password file.
//
// In the data directory, gausskit.conf holds all settings that the engine
// manages. It is replaced as a whole (temporary file, sync, rename) and
// included at the end of postgresql.conf, which is otherwise left alone. Only a line that
// the server cannot read becomes a comment there when it is in the way: with one, the server
// takes no setting from any file.
// pg_hba.conf and pg_ident.conf get a marked block at their top: the superuser
// may come in over the Unix socket as root or as the server's user, members
// with the replication password from Replication.Networks, clients by
// Config.Access. postgresql.auto.conf has a second copy of synchronous_standby_names and, on a
// primary with a synchronous set, synchronous_commit = 'true'; remove both from a restored
// backup that is to run alone. Other settings of ours there are removed. A primary restores
// its lines in all these files when they are overwritten. Certificate and key (ssl_cert_file, ssl_key_file) that lie in the
// data directory stay the member's own when its data are rewound or copied. Beside the
// data directory, in RunDir: the claim, the note, the password file, the log, the socket,
// the copy that a Rejoin is making, and in unarchived what the archive has not taken
// yet. No password is on a command line, in the environment, in a log or in
// a world-readable file.
//
// # Servers that another program has set up
//
// Observe finds a running server's socket by postmaster.pid, so a server that
// another manager has set up can be looked at as it is (ha's shadow mode). The
// process must be allowed in as Config.Superuser over that socket: run it as the
// server's user where pg_hba.conf says peer. After a take-over the first change
// of the server (SetSync, Follow) writes the files above; what only a restart
// brings into force waits for the next one. Slots of the other manager stay; drop them.
//
// Members come in as Replication.User. Start, Promote and SetSync of a primary make that
// role where it is missing, with the password that this member has, and give it the
// rights that it lacks. As long as the server is primary they are looked after: a role that
// was locked, or that expires, and a pg_hba.conf that was exchanged would keep out every
// standby that comes back. On a server that nothing changes they have to be given by hand,
// in database postgres:
//
//	CREATE ROLE gausskit LOGIN REPLICATION PASSWORD '...';
//	GRANT EXECUTE ON FUNCTION pg_catalog.pg_ls_dir(text, boolean, boolean) TO gausskit;
//	GRANT EXECUTE ON FUNCTION pg_catalog.pg_stat_file(text, boolean) TO gausskit;
//	GRANT EXECUTE ON FUNCTION pg_catalog.pg_read_binary_file(text) TO gausskit;
//	GRANT EXECUTE ON FUNCTION pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean) TO gausskit;
//
// # Sessions of the engine
//
// Each sets search_path, timeouts and all else that its statements depend on, so that no
// setting of a file, role or database changes them, and nobody's functions are called in
// place of the server's. Variables such as PGSERVICE are not read.
//
// They log in to the database postgres. Where that was dropped they use template1, for a
// moment each time. When clients have taken all connections, the engine comes in among
// those that send WAL, which have places of their own (max_wal_senders). A primary that
// refuses that as well is taken for what it was last: only one that is silent is given up.
// The reason is in ha.Observation.Problem. A server that was sent a SIGTERM waits for its last
// client and lets nobody in; it counts as one that does not answer, and is started again.
// Every three seconds the engine also opens a new session, as gausskit:login, to find a
// postmaster that hangs (ha.Observation.Closed).
//
// # Safety
//
// A server that is not meant to be primary has a synchronous standby that does
// not exist, the guard. So a standby that somebody promotes behind the
// manager's back acknowledges nothing (set synchronous_standby_names with ALTER
// SYSTEM to take that over by hand), and a promotion never acknowledges a
// write before the set of its PromoteSpec is in force.
//
// A standby that is cut off while it begins to receive a new timeline keeps a half-received
// segment, which hides WAL that it has confirmed: PostgreSQL ends with a PANIC when such a
// server is promoted, and lacks that WAL, or does not start, when it is started by hand.
// Start and Promote remove the segment first; all of it is in the one of the older timeline.
//
// restart_after_crash is left on: when a session crashes, the same postmaster
// recovers in place in the same role, which is quicker than any manager, and a
// manager whose lease ends meanwhile stops it like any other.
//
// Replication slots named gausskit_<member> keep the WAL that a standby still
// needs, up to max_slot_wal_keep_size (8GB unless Parameters say otherwise): a
// member that stays away longer is copied anew. A standby that feeds cascade
// standbys keeps such slots for them, too. PostgreSQL 12 has no such bound: there the
// primary's engine drops slots of absent members that hold more than 8GB, as long as it
// runs. A slot whose WAL was removed is made anew. Who leaves an upstream drops its slot
// there, and tries that for ten minutes if it is down. fsync and full_page_writes are the
// user's; without them acknowledged writes can be lost in a crash of the machine.
// synchronous_commit is at least on while there is a synchronous set.
//
// A standby is started with at least the max_connections, max_worker_processes,
// max_wal_senders, max_prepared_transactions and max_locks_per_transaction that its WAL
// was written with, whatever its files say. When the primary gets more while the standby
// runs, that applies no more WAL until it is started again; ha.Observation.Unfit and
// NeedsRestart say so. Unfit, too, is one that has a recovery_min_apply_delay: set that on
// members that are never to be promoted. One whose replay was paused by hand is promoted
// when 15 s after the loss of the primary no other has been.
//
// # Logical replication
//
// Up to PostgreSQL 16 logical slots stay on the old primary, which is an alarm: after a
// failover subscribers have to be set up again. From 17 on standbys can copy them: set
// sync_replication_slots and hot_standby_feedback to on in Parameters, and create the slots
// with failover = true. [Engine.KeepSlots] then drops a former primary's own failover slots,
// so that they are copied again, and sets synchronized_standby_slots unless Parameters do.
// Slots of all programs keep 8GB of WAL at most; where a subscriber may be away for longer,
// raise max_slot_wal_keep_size in Parameters.
//
// A member that vanishes is given up by its upstream after 5 s. Subscribers, backups and
// archives have the server's own wal_sender_timeout. Where members subscribe to another
// database, raise wal_receiver_timeout, which the engine sets to 5 s and which holds for
// subscriptions, too.
//
// # Archive and restores
//
// Neither a promotion nor a planned stop waits for an archive that hangs: after ten
// seconds the standby goes on without restore_command, and after two the stop leaves to a
// later time what archive_command has not taken.
//
// Where archive_mode is on, one base backup and the archive restore the database to any
// moment since, over all changes of the primary. What a primary had not archived when it
// was lost is archived before its data follow another server, are rewound or copied; an
// archive that is away does not keep the member out, it gets the files later. With
// restore_command set on the members, a new primary also finds out what the archive
// lacks, and gives it that from its own WAL: the lost machine need not come back.
// archive_command must refuse to overwrite a file, as PostgreSQL's manual asks.
//
// Terms number the timelines, and some terms begin none. Their history files say that they
// were left out, and are archived like all others: a restore stops at the first gap. Where
// pg_receivewal fills the archive, these files are missing: copy them there from pg_wal of
// any member, or name the newest timeline in recovery_target_timeline.
//
// A member's server restores segments from the archive, but no timeline history files: a
// restored backup may have archived its own. The engine puts a test for that in front of
// restore_command, and a promotion skips the timelines that are taken in the archive.
//
// Data that is being restored to a recovery target, or along an older timeline, is refused
// until the server has got there ([ErrUnfinishedRestore]); as a member it would go on to
// the end of the newest one.
//
// # Probes
//
// [Engine.WriteProbe] writes as a client would, for ha.Config.Probes:
//
//	write := e.WriteProbe(postgres.WriteProbeConfig{})
//	write.Uses = ha.ProbeTriggers // a primary that cannot write gives the grant away
//
// [Engine.AskPeer] asks another member's server; nodes use it when the cluster's
// settings say AskPrimary. Both have one connection each. [Engine.AskRefusal] finds out
// whether that server turns this member away.
//
// # Copies
//
// Data are copied anew when they cannot be recovered, or have no part in the upstream's WAL.
// What would meet the copy as well (a setting that the server refuses, a library that is not
// installed, a full disk) is an error, and the data stay. A member can be seeded from a
// backup: restore it with its backup_label, and the WAL that it lacks comes from the
// upstream.
//
// # Not promised
//
// Terms are not stored: PostgreSQL has no place for them. A data directory
// whose postgresql.conf lies elsewhere (Debian's /etc/postgresql) is refused at
// Start. Outside Linux processes are known by postmaster.pid alone.
package postgres
