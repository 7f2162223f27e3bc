// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package opengauss runs openGauss: it reads what the server and its tools say,
// does what they can do, and is the engine for package ha.
//
//	e, err := opengauss.New(opengauss.Config{
//		Member: "m1", DataDir: "/srv/m1", Host: "10.0.0.1", Port: 5432,
//		Peers: []opengauss.Peer{{"m2", "10.0.0.2", 5432}, {"m3", "10.0.0.3", 5432}},
//	})
//
// # Reading
//
// Every reader takes text or bytes and gives a value, and every value writes
// itself back in openGauss's form, byte for byte.
//
//   - [ParseQuery], [ParseBuildQuery]: "gs_ctl query" and "gs_ctl querybuild".
//   - [ReadResult], [ReadGuc]: what came of a run of gs_ctl or gs_guc. Their
//     exit codes lie: a switchover that ran out of time exits 0.
//   - [ParseStateFile], [ParseControlData], [ParsePIDFile], [ParseConnLock],
//     [ReadRecord]: the files of a data directory. The reform page of shared
//     storage is package dms's Control.
//   - [ParseClusterStatus]: the tables of "cm_ctl query" and "gs_om -t status".
//   - [ReadHAState], [ReadSender], [ReadReceiver], [ReadPaxos], [ReadFollower]:
//     the same records as rows of the server's views. [ReadSlot], [ReadRedo] and
//     [ReadRecovery]: whom WAL is kept for, and how long a standby still applies.
//
// What others decide by is read strictly: a role that is none, a cut answer, a
// position that is no LSN is an error that wraps [ErrFormat], never a zero
// value. What a later release may add is kept: fields in Extra, words in types
// whose IsKnown says so, other lines in Log. All texts are those of LC_ALL=C.
//
// An answer is what was said, not what is. [Query.IsLive] tells an answer of
// the server from one that gs_ctl took from a file that can be hours old.
//
// # Doing
//
//   - [Tool] runs gs_ctl, gs_guc, gs_initdb and pg_controldata, here or through
//     any [Runner]. Success is what the role says afterwards.
//   - [Native] makes gs_ctl's requests of the server without gs_ctl: the same
//     files, signals, lock and guards, without its look once a second.
//   - [Client] asks the server over SQL, and locks a standby's connections as CM
//     does ([Client.Lock]).
//
// Errors name the command, its exit code and the decisive line
// ([CommandError]). One for which ha.Uncertain is true may have happened.
// Options that a release lacks are refused ([ErrUnsupported]). No password is in
// an argument list: what gs_ctl reads from there alone is refused
// ([ErrPasswordArgument]).
//
// # The engine
//
// [Engine] is ha.Engine with all its abilities, and has a probe that writes
// ([Engine.WriteProbe]). The server belongs to its data
// directory, not to the program that started it; a manager that starts again
// finds it by postmaster.pid, which is believed only when its process is a
// gaussdb that works in this directory.
//
// openGauss counts no timelines; it writes a term into every record of its WAL,
// and (term, LSN) is what CM compares. So what package ha calls a timeline is
// openGauss's term here, and a promotion carries the timeline that ha has given
// it as "gs_ctl failover -T" does.
//
// A standby follows one upstream because the others are locked out by
// disable_conn('specify_connection', ...), and is detached by
// 'prohibit_connection': what CM calls lock2 and lock1. The server keeps both in
// disable_conn_file across restarts. All members have channels to all others in
// replconninfo1 to 8, so that any of them can send to any.
//
// A standby of openGauss receives from a primary alone. Behind a standby the
// engine starts the server as a cascade standby; to know, it asks the upstream
// over SQL with Config.Password. A standby that is not fed itself may be about to
// be promoted, and counts as a primary; so does every upstream without a
// password. A server that turns out to be the wrong kind shows no upstream's
// address, so that it is told to follow again.
//
// Whether data of a former primary fits its upstream the servers find out by
// themselves, by the last record's checksum: a standby says "Need repair" and
// why. Rejoin waits for that verdict, then rewinds by "gs_ctl build -b
// incremental", then copies by "-b full". The same verdict ("System id not
// matched") keeps data of another database from being replaced, also by a copy
// that was asked for; but what Init has made and nobody has written to, which a
// mark in RunDir says, is replaced. Where no server starts on the data there is
// no verdict: a copy has to be asked for then, and is made when the data was
// found to be of an upstream's database before.
//
// In postgresql.conf the engine writes port, listen_addresses,
// unix_socket_directory, application_name, synchronous_standby_names,
// most_available_sync, synchronous_commit, hot_standby, wal_receiver_timeout,
// sync_config_strategy (none: members do not overwrite each other's files) and
// the channels, in place and under gs_guc's lock; and Config.Parameters. A primary
// that the engine has not started can still overwrite its standbys' files
// (configuration sync). The lines that are a member's own stay then; the engine
// writes their names in the letters that the server looks for, and writes again
// what else it has told a standby. Beside the data directory, in RunDir, are the
// claim, the note, the log of the start, the Unix socket and marks of work in progress.
//
// A member that is made by a copy gets the settings of its upstream, but for those
// that belong to a member (conf.IsMemberOwn; TLS is among them): a build leaves
// postgresql.conf out. That takes a password; without one it gets the server's
// defaults, and Config.Parameters in any case.
//
// # Who may log in
//
// Into its own server the engine comes over the Unix socket as the operating
// system's user, who is the first user of what Init makes. For other members it is
// Config.User, with a password. pg_hba.conf gets two rules for the address of each
// member, of the other cluster, too, both for database postgres alone: one for
// Config.User, and one that trusts the operating system's user, because gs_ctl
// rewinds over a session for which it can give no password. openGauss lets nobody in
// by that rule but its own tools, from the addresses in its channels. It knows them by
// the name that they give themselves: whoever controls the machine of one member can
// become the first user of the others. OM's own rules are wider: all users, all
// databases. Without the rule each member that has WAL of its own would be copied.
//
// A server that is not meant to be primary has a synchronous standby that does
// not exist, the guard. So a standby that somebody promotes behind the manager's
// back acknowledges nothing, and a promotion never acknowledges a write before
// the set of its PromoteSpec is in force.
//
// # DCF
//
// With Config.DCF the member is a node of a DCF group, and the engine an
// ha.GroupMember for ha.ArbitrationDCF. Start always starts a standby, Promote
// asks the group for a switchover, Observation.Group is
// get_paxos_replication_info(), with the weights of dcf_config; Rejoin copies
// (gs_ctl build -b full) when that is asked for, without starting the data
// before, and otherwise starts it, because the library brings WAL up to date.
// ChangeGroup adds nodes, takes them out and changes their roles, for
// ha.Admin.ChangeGroup. While there is no data, Observation.Group is what
// dcf_node_id and dcf_config in Config.Parameters say, so that members without
// data can found the group. Whose database the two are is not compared before a
// copy; ha's record of the cluster's identity does that.
//
// # Standby clusters
//
// A cluster can follow another one (ha.Config.Source, ha.Admin.FollowCluster). Its
// main standby is a standby behind the other cluster's primary, the others are
// cascade standbys behind it, and "gs_ctl query" calls them so. The role that the
// server itself calls "Main Standby" is that of gs_sdr's standby clusters, which
// cannot be promoted by a request; see Not promised.
//
// The members of both clusters need Config.OtherCluster, and the same User and
// Password: the engine writes a channel to each server there
// (cross_cluster_replconninfo1 to 8) and a rule for the other engines. Where
// OtherCluster is empty these channels are left as they are. A former source is
// rewound or copied by "-b cross_cluster_incremental" and "-b cross_cluster_full",
// which leave its pg_hba.conf alone; a member without data gets the source's.
//
// # Shared storage
//
// A [SharedEngine] is for a member whose database lies on a storage that all
// members share (DSS, DMS; ha.ArbitrationStorage). It registers its host there,
// runs dssserver and gaussdb in the right order, and fences other hosts with
// proof. Which server is primary the database finds out from CM's agent, for which
// package ha/cmagent stands in. Configuration files are left as they are, but for
// CLUSTER_RUN_MODE of dssserver where a storage array copies the log of another cluster.
//
// # Not promised
//
// Native and Engine work on the machine of the server, as its user or as root. The
// second cluster of a disaster recovery that gs_ddr has set up is read and can be driven
// by Tool; the engine refuses its members ([ErrStandbyCluster]). Those of gs_sdr it takes
// over when the managers' cluster follows the other one.
//
// Observation.Silent is always 0 while WAL streams: no view tells when the upstream was
// last heard of. The server itself asks a silent upstream for a sign of life after half of
// wal_receiver_timeout, which is Upstream.Patience, and gives its receiver up after all of it. Then the engine
// asks the upstream once more, for a fifth of that: one that hung up has answered.
//
// gs_ctl takes a password in its arguments alone for copy_secure_files, which is
// refused for that; [Native.CopySecureFiles] copies them without it.
package opengauss
