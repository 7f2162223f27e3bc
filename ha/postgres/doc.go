// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package postgres is the engine for PostgreSQL 12 and later. It implements ha.Engine with the
// server programs of a standard installation. It also implements the optional interfaces, except
// those for DCF, shared storage and taking over servers from gs_sdr. An [Engine] represents one
// member: a data directory and the server that runs on it.
//
//	e, err := postgres.New(postgres.Config{
//		Member: "m1", DataDir: "/srv/m1", Port: 5432, Host: "10.0.0.1",
//		Replication: postgres.Replication{Password: password, Networks: []string{"10.0.0.0/24"}},
//	})
//
// # Running as root
//
// PostgreSQL refuses to run as root. If the program runs as root, the engine runs the server and
// all tools as Config.OSUser (by default "postgres", or "nobody" if there is no such user) with
// that user's groups, and makes that user the owner of every file that it writes. The user must be
// able to traverse the parents of the data directory. A directory that root creates with
// os.MkdirTemp has mode 0700, so change it to 0755. If the program is not root, the server runs as
// the program's user. New checks the path and names any inaccessible directory in its error.
//
// # Version selection
//
// If Config.BinDir is empty, the engine uses the binaries that match the major version of the data
// or, if there is no data yet, of the upstream. For a new database it uses the first installation
// in $PATH, or else the newest one installed.
//
// In versions before 13.21, 14.18, 15.13, 16.9 and 17.5, and in all versions of 12, a server that
// has just started may acknowledge commits without waiting for synchronous standbys. The engine
// warns about these versions.
//
// # Server processes
//
// The server is tied to its data directory, not to the program that started it. It runs in its own
// session, logs to RunDir/server.log, and keeps running when the manager exits. A restarted manager
// finds it through postmaster.pid, which is trusted only if the process exists and has the data
// directory as its working directory. Processes that outlive a killed postmaster count as a running
// server until they exit; Start and Stop terminate them. A server whose directory was moved or
// mounted over also counts as running: it keeps running in the old directory, and RunDir/server
// identifies its process. If the manager lacks permission to inspect a process, it reports an
// error, never "stopped". If the disk is unresponsive, the server is identified by its process
// alone.
//
// An empty data directory that used to be a mount point is treated as an unmounted volume, not as a
// new member. Remove RunDir/volume if it is no longer meant to be a mount point.
//
// Disable the distribution's PostgreSQL service. After a reboot it would start a former primary as
// a second primary.
//
// systemd terminates all processes of a unit, including the server, unless the manager's unit
// contains:
//
//	[Service]
//	KillMode=process
//
// # Files
//
// Before a start, the engine checks the permissions of the data directory, the run directory,
// private keys and the password file. It removes any permission that the server would reject, and
// logs each change.
//
// All settings that the engine manages are in gausskit.conf in the data directory. The file is
// replaced atomically (temporary file, sync, rename) and included at the end of postgresql.conf.
// The only other change to postgresql.conf is that a line which the server cannot parse is
// commented out when it blocks an operation, because such a line makes the server ignore every
// configuration file.
//
// A marked block is added at the top of pg_hba.conf and pg_ident.conf. It lets root and the
// server's user connect as the superuser over the Unix socket, lets members connect from
// Replication.Networks with the replication password, and contains the client rules in
// Config.Access.
//
// postgresql.auto.conf holds a second copy of synchronous_standby_names and, on a primary with a
// synchronous set, synchronous_commit = 'true'. Remove both from a restored backup that is to run
// standalone. Other managed settings are removed from that file. On a primary, the engine restores
// its own lines if any of these files is overwritten.
//
// A certificate and key (ssl_cert_file, ssl_key_file) in the data directory are preserved when the
// member's data is rewound or copied. RunDir contains the claim, the note, the password file, the
// log, the socket, any copy that Rejoin is making and the subdirectory "unarchived" for WAL that
// has not been archived yet. Passwords never appear on a command line, in the environment, in a log
// or in a world-readable file.
//
// # Adopting an existing server
//
// Observe finds a running server's socket through postmaster.pid, so it can observe a server that
// another manager has set up, and leave that server unchanged (ha's shadow mode). The process must
// be able to connect over that socket as Config.Superuser; if pg_hba.conf uses peer authentication,
// run it as the server's user. After a takeover, the first change to the server (SetSync, Follow)
// writes the files described above. Settings that require a restart take effect at the next
// restart. The other manager's replication slots are kept; drop them manually.
//
// Members connect as Replication.User. On a primary, Start, Promote and SetSync create that role
// with this member's password if it is missing, and grant any missing privileges. The engine keeps
// checking the role and its access while the server is primary, because a locked or expired role,
// or a replaced pg_hba.conf, would prevent every standby from reconnecting.
//
// # The engine's sessions
//
// Each session sets search_path, the timeouts and every other setting that its statements depend
// on. File, role and database settings therefore cannot affect those statements, and user-defined
// functions cannot shadow built-in ones. Environment variables such as PGSERVICE are ignored.
//
// The sessions connect to database postgres. If it was dropped, they use short-lived connections to
// template1. If clients occupy all connection slots, the engine connects as a WAL sender, which has
// separate slots (max_wal_senders). A primary that rejects this too is assumed to be in its last
// observed state, and ha.Observation.Problem gives the reason; only a primary that does not respond
// is considered failed. A server that has received SIGTERM waits for its last client and accepts no
// connections, so it is treated as unresponsive and restarted. Every three seconds the engine also
// opens a new session, named gausskit:login, to detect a hung postmaster (ha.Observation.Closed).
//
// # Safety
//
// A server that is not meant to be primary is configured with a nonexistent synchronous standby,
// called the guard. A standby that is promoted without the manager's knowledge therefore
// acknowledges no commits. (To take over manually, set synchronous_standby_names with ALTER
// SYSTEM.) Likewise, a promoted server never acknowledges a write before the synchronous set of its
// PromoteSpec is in effect.
//
// A standby that is disconnected just as it starts to receive a new timeline is left with a partial
// segment that hides WAL which the standby has already acknowledged. PostgreSQL panics if such a
// server is promoted. If the server is started manually, it loses that WAL or fails to start. Start
// and Promote remove the segment first; the older timeline's segment contains all of its data.
//
// restart_after_crash is off on a primary, unless set in Parameters. When a backend
// crashes, a primary therefore exits, and Start checks its WAL before it resumes. A postmaster that
// recovers by itself would stop at a damaged record, and write over WAL that the standbys have applied.
//
// Replication slots named gausskit_<member> retain the WAL that a standby still needs, up to
// max_slot_wal_keep_size (8GB unless set in Parameters). A member that falls further behind needs a
// full copy. A standby keeps the same slots for its cascading standbys. PostgreSQL 12 lacks that
// setting, so the primary's engine enforces the limit while it is running: it drops an absent
// member's slot if the slot retains more than 8GB. A slot whose WAL has been removed is recreated.
// A member that leaves an upstream drops its slot there, retrying for ten minutes if the upstream
// is down.
//
// The engine does not manage fsync or full_page_writes. If they are off, a machine crash can lose
// acknowledged writes. When they are on again, the engine flushes the data directory.
// synchronous_commit is at least on whenever there is a synchronous set.
//
// A standby is started with max_connections, max_worker_processes, max_wal_senders,
// max_prepared_transactions and max_locks_per_transaction at least as high as on the primary that
// wrote the WAL, regardless of its configuration files. If the primary raises one of them, a
// running standby stops replaying WAL until it is restarted, and reports ha.Observation.Unfit and
// NeedsRestart. A standby with recovery_min_apply_delay is also Unfit, so use that setting only on
// members that must never be promoted. A standby whose replay was paused manually is promoted only
// if no other standby has been promoted within 15 s of losing the primary.
//
// # Logical replication
//
// Up to PostgreSQL 16, logical slots remain on the old primary. This raises an alarm, because
// subscribers must be set up again after a failover. From version 17, standbys can synchronize
// them: turn on sync_replication_slots and hot_standby_feedback in Parameters, and create the slots
// with failover = true. [Engine.KeepSlots] then drops a former primary's own failover slots so that
// they are synchronized again, and sets synchronized_standby_slots unless that setting is in
// Parameters. Every slot, including those of other programs, retains at most 8GB of WAL. If a
// subscriber may fall further behind, raise max_slot_wal_keep_size in Parameters.
//
// An upstream disconnects an unresponsive member after 5 s. Subscribers, backups and WAL archivers
// use the server's own wal_sender_timeout. If the members subscribe to another database, raise
// wal_receiver_timeout: the engine sets it to 5 s, and it also applies to subscriptions.
//
// # Archiving and restores
//
// A hung archive blocks neither replication nor a change of role. A standby waits three to eight
// seconds for restore_command, and then skips the archive until it responds again.
// A stop waits two seconds for archive_command and
// leaves the remaining files to be archived later.
//
// With archive_mode on, one base backup and the archive can restore the database to any later point
// in time, across all changes of primary. The engine archives a failed primary's remaining WAL
// before it makes that server a standby, rewinds it or replaces its data. An unavailable archive
// does not prevent the member from rejoining; the files are archived later. If the members have a
// restore_command, a new primary also determines what the archive lacks and supplies it from its
// own WAL, so the failed machine need not return. archive_command must refuse to overwrite a file,
// as the PostgreSQL manual requires.
//
// Timeline IDs follow term numbers, and some terms start no timeline. The engine writes placeholder
// history files for the skipped IDs and archives them like any other, because a restore stops at
// the first gap. An archive filled by pg_receivewal lacks these files: copy them from pg_wal of any
// member, or set recovery_target_timeline to the newest timeline.
//
// A member's server restores segments from the archive, but not timeline history files, because a
// restored backup may have archived history files of its own. The engine prefixes restore_command
// with a test that enforces this, and a promotion skips timeline IDs that are already used in the
// archive.
//
// Data that is being restored to a recovery target, or along an older timeline, is rejected with
// [ErrUnfinishedRestore] until the server has reached the target. If the server ran as a member, it
// would replay to the end of the newest timeline.
//
// # Probes
//
// [Engine.WriteProbe] returns a probe for ha.Config.Probes that writes as a client would:
//
//	write := e.WriteProbe(postgres.WriteProbeConfig{})
//	write.Uses = ha.ProbeTriggers // a primary that cannot write releases the leader lock
//
// [Engine.AskPeer] queries another member's server; nodes use it if AskPrimary is on in the
// cluster's settings. WriteProbe and AskPeer each use one connection. [Engine.AskRefusal] checks
// whether that server rejects this member.
//
// # Full copies
//
// The engine makes a full copy if the data cannot be recovered or is not part of the upstream's WAL
// history. A problem that would also affect the copy (an invalid setting, a missing library, a full
// disk) is reported as an error, and the data is kept. A member can be seeded from a backup:
// restore it with its backup_label, and the server fetches the missing WAL from the upstream.
//
// # Limitations
//
// Terms are not stored, because PostgreSQL has no place for them. Start rejects a data directory
// whose postgresql.conf is elsewhere, as in Debian's /etc/postgresql. On systems other than Linux,
// processes are identified by postmaster.pid alone.
package postgres
