// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package opengauss operates openGauss. It parses the output of the server and its tools, performs
// their operations, and provides the engine for package ha.
//
//	e, err := opengauss.New(opengauss.Config{
//		Member: "m1", DataDir: "/srv/m1", Host: "10.0.0.1", Port: 5432,
//		Peers: []opengauss.Peer{{"m2", "10.0.0.2", 5432}, {"m3", "10.0.0.3", 5432}},
//	})
//
// Pass the engine to ha.Start. The examples of [New] are complete programs that create and run a streaming cluster
// and a DCF group, and that of [NewShared] runs a cluster on shared storage. "go doc -http" shows them.
//
// # Parsing
//
// Each parser turns text or bytes into a value, and each value can format itself exactly as
// openGauss does.
//
//   - [ParseQuery], [ParseBuildQuery]: "gs_ctl query" and "gs_ctl querybuild".
//   - [ReadResult], [ReadGuc]: the result of running gs_ctl or gs_guc. Their
//     exit codes are unreliable: a switchover that times out exits 0.
//   - [ParseStateFile], [ParseControlData], [ParsePIDFile], [ParseConnLock],
//     [ReadRecord]: the files of a data directory. For the reform page of shared
//     storage, see Control in package dms.
//   - [ParseClusterStatus]: the tables of "cm_ctl query" and "gs_om -t status".
//   - [ReadHAState], [ReadSender], [ReadReceiver], [ReadPaxos], [ReadFollower]:
//     the same records as rows of the server's views. [ReadSlot], [ReadRedo] and
//     [ReadRecovery]: replication slots, and a standby's remaining replay.
//
// Values that decisions depend on are parsed strictly. An unknown role, truncated output or an
// invalid LSN is an error that wraps [ErrFormat], never a zero value. Additions by later releases
// are preserved: fields in Extra, values in types that have an IsKnown method, and other lines in
// Log. All output is expected in LC_ALL=C.
//
// A parsed result can be stale. [Query.IsLive] distinguishes a response from the server from one
// that gs_ctl read from a file, which can be hours old.
//
// # Operations
//
//   - [Tool] runs gs_ctl, gs_guc, gs_initdb and pg_controldata, locally or through
//     any [Runner]. Success is judged by the server's role afterwards.
//   - [Native] sends gs_ctl's requests to the server without gs_ctl. It uses the same
//     files, signals, lock and checks, but polls more often than once per second.
//   - [Client] queries the server over SQL, and locks a standby's connections as CM
//     does ([Client.Lock]).
//
// Errors name the command, its exit code and the decisive output line ([CommandError]). If
// ha.Uncertain is true for an error, the operation may have happened. Options that a release lacks
// are rejected ([ErrUnsupported]). Passwords never appear in argument lists, so a command is
// rejected if gs_ctl accepts its password only as an argument ([ErrPasswordArgument]).
//
// # The engine
//
// [Engine] implements ha.Engine and its optional interfaces, and provides a write probe
// ([Engine.WriteProbe]). The server belongs to its data directory, not to the program that started
// it. A restarted manager finds the server through postmaster.pid, and trusts that file only if the
// process is a gaussdb running in that directory.
//
// openGauss does not use timelines. It writes a term into every WAL record, and CM compares (term,
// LSN). What package ha calls a timeline is therefore openGauss's term, and a promotion passes the
// timeline from package ha to the server as "gs_ctl failover -T" does.
//
// A standby follows one upstream because disable_conn('specify_connection', ...) locks out the
// others, and it is detached with 'prohibit_connection'. CM calls these lock2 and lock1. The server
// keeps both in disable_conn_file across restarts. Every member has channels to all others in
// replconninfo1 to 8, so any member can stream to any other.
//
// An openGauss standby streams only from a primary. To follow a standby, the engine starts the
// server as a cascade standby; it learns the upstream's role over SQL, with Config.Password. An
// upstream standby that is not streaming itself may be about to be promoted, and is treated as a
// primary. If no password is configured, every upstream is treated as a primary. If the server was
// started as the wrong kind of standby, the engine reports no upstream address, so that the manager
// calls Follow again.
//
// The servers compare the checksum of the last WAL record to detect whether a former primary has
// diverged from its upstream. On a mismatch the standby reports "Need repair" with a reason. Rejoin
// waits for that verdict, then rewinds with "gs_ctl build -b incremental", and falls back to a copy
// with "-b full". The verdict "System id not matched" prevents the data of another database from
// being replaced, even by a requested copy. The exception is a database that Init created and that
// was never written to, as a marker in RunDir records. If no server can start on the data, there is
// no verdict. A copy must then be requested, and the copy is made only if an earlier check showed
// that the data is the same database as an upstream's.
//
// In postgresql.conf the engine writes port, listen_addresses, unix_socket_directory,
// application_name, synchronous_standby_names, most_available_sync, synchronous_commit,
// hot_standby, wal_receiver_timeout, sync_config_strategy (none, so that members do not overwrite
// each other's files), the channels and Config.Parameters. It edits the file in place, under
// gs_guc's lock. A primary that the engine did not start can still overwrite its standbys' files
// (configuration sync). Member-specific lines survive that, because the engine spells their names
// as the server expects, and the engine rewrites the other settings that it gave the standby.
// RunDir, next to the data directory, holds the manager's lock file and its saved ha.Note, the
// startup log, the Unix socket and markers for work in progress.
//
// A build omits postgresql.conf, so a member created by a copy inherits its upstream's settings,
// except the member-specific ones (conf.IsMemberOwn, which include TLS). That requires a password;
// without one the member gets the server's defaults. Config.Parameters apply in either case.
//
// # Behaviour of the server
//
//   - It ignores a promotion whose term does not exceed its current one.
//   - A receiver needs over a second to start, which must not look like a failed primary. The engine queries
//     the primary's role meanwhile.
//   - It does not report pending restarts, so the engine compares pg_settings with the files.
//   - It compares its data with an upstream's only when it tries to follow, so a rejoin first removes the marker
//     of unused data. If the database turns out to be different, no WAL can have arrived, and the engine restores
//     the marker if copying is forbidden.
//   - A request to detach or to change the upstream at the wrong moment leaves a standby without a receiver for
//     3 to 5 s, or delays a promotion by 20 s; see [Client.Lock].
//
// # Authentication
//
// The engine connects to its own server over the Unix socket as the operating system user, who is
// the initial user of a database created by Init. It connects to other members as Config.User, with
// a password. pg_hba.conf gets two rules for the address of each member, including those of the
// other cluster, both limited to database postgres. One is for Config.User. The other trusts the
// operating system user, because gs_ctl rewinds over a session for which it cannot supply a
// password. openGauss applies that rule only to its own tools connecting from the addresses in its
// channels, but it recognizes those tools by the name that they report. Anyone who controls one
// member's machine can therefore act as the initial user of the other members. OM's own rules are
// broader, covering all users and databases. Without the rule, every member with diverged WAL would
// need a full copy.
//
// A server that should not be primary is configured with a nonexistent synchronous standby, the
// guard. A standby that is promoted without the manager's knowledge therefore acknowledges nothing,
// and a promotion never acknowledges a write before the synchronous set of its PromoteSpec is in
// effect.
//
// # DCF
//
// With Config.DCF the member is a node of a DCF group, and the engine is an ha.GroupMember for
// ha.ArbitrationDCF. All members describe the same [dcf.Mesh], and each passes its own settings:
//
//	mesh := dcf.Mesh{Params: dcf.Settings{"dcf_ssl": "off"}} // "on" encrypts only if the server has TLS files
//	for i, ip := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
//		node := dcf.Node{ID: i + 1, Addr: netip.MustParseAddrPort(ip + ":16683"), Role: dcf.RoleFollower}
//		name := fmt.Sprint("m", i+1)
//		mesh.Members = append(mesh.Members, dcf.Member{Name: name, Node: node, DataPath: "/srv/" + name + "/dcf_data"})
//	}
//	nodes, err := mesh.Settings()
//	// ...
//	e, err := opengauss.New(opengauss.Config{
//		Member: "m1", DataDir: "/srv/m1", Host: "10.0.0.1", Port: 5432, Password: password,
//		Peers: []opengauss.Peer{{"m2", "10.0.0.2", 5432}, {"m3", "10.0.0.3", 5432}},
//		DCF:   true, Parameters: nodes[0].Settings,
//	})
//	// ...
//	err = ha.Run(ctx, ha.Config{
//		Cluster: "orders", Name: "m1", Address: "10.0.0.1:5432", Engine: e, Store: store,
//		Settings: ha.Settings{Arbitration: ha.ArbitrationDCF},
//	})
//
// One member creates the database, and runs in minority mode until the others have copied it. The group is complete
// when the cluster's status is Writable and its Group.Minority is nil. A DataPath outside DataDir must be a directory
// that the server's user can write in or create.
//
// Start always starts a standby, and Promote asks the group for a switchover.
// Observation.Group comes from get_paxos_replication_info(), with the weights from dcf_config. If a
// copy is requested, Rejoin copies (gs_ctl build -b full) without starting the existing data first.
// Otherwise it just starts the server, because the library brings the WAL up to date. ChangeGroup
// adds nodes, removes them and changes their roles, for ha.Admin.ChangeGroup. While the member has
// no data, Observation.Group comes from dcf_node_id and dcf_config in Config.Parameters, so that
// members without data can create the group. The engine does not compare database identities before
// a copy; package ha's record of the cluster's identity does that.
//
// # Standby clusters
//
// A cluster can follow another (ha.Config.Source, ha.Admin.FollowCluster). Its main standby is a
// standby of the other cluster's primary, the other members are cascade standbys of the main
// standby, and "gs_ctl query" reports them that way. The server's own role "Main Standby" belongs
// to gs_sdr's standby clusters and cannot be promoted by a request; see the section "Not promised".
//
// The members of both clusters need Config.OtherCluster, and the same User and Password. The engine
// writes a channel to each server of the other cluster (cross_cluster_replconninfo1 to 8) and a
// rule for that cluster's engines. It removes the channels, the rules and that cluster's slots when
// a server is no longer listed or its access is revoked (ha.Admin.RevokeAccess). Channels that the
// engine did not write are kept. A former source is rewound with "-b cross_cluster_incremental" or
// copied with "-b cross_cluster_full", which preserve its pg_hba.conf. A member without data gets
// the source's file.
//
// # Shared storage
//
// A [SharedEngine] runs a member whose database is on storage that all members share (DSS, DMS;
// ha.ArbitrationStorage). It registers its host at the storage, runs dssserver and gaussdb in the
// right order, and fences other hosts and verifies the result. The database learns which server is
// primary from CM's agent, which package ha/cmagent replaces. Configuration files are left
// unchanged, except for dssserver's CLUSTER_RUN_MODE when a storage array replicates another
// cluster's WAL.
//
// # Not promised
//
// Native and Engine must run on the server's machine, as its user or as root. A standby cluster set
// up by gs_ddr can be inspected and operated with Tool, but the engine rejects its members
// ([ErrStandbyCluster]). It adopts the members of a gs_sdr standby cluster if the managed cluster
// follows the other one.
//
// Observation.Silent is normally 0 while WAL is streaming, because no view shows when the upstream
// last sent a message. The server itself pings a silent upstream after half of
// wal_receiver_timeout, and terminates its receiver after the whole timeout. The timeout is set
// from Upstream.Patience. The engine then queries the upstream once more, for a fifth of that time.
// An upstream that closed the connection counts as having responded. A receiver does not time out after
// its clock was set back; on Linux, Silent then shows how long its connection has received nothing.
//
// For copy_secure_files, gs_ctl accepts a password only as an argument, so that command is
// rejected. [Native.CopySecureFiles] copies the files without gs_ctl.
package opengauss
