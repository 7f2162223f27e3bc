// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gausskit is the Go SDK for the high availability of openGauss and
// PostgreSQL.
//
// The module's root holds no code: import the package that has what you need.
//
// High availability:
//
//   - [github.com/gausskit/gausskit/ha] keeps one database of a cluster
//     writable, and never two: an embeddable role state machine.
//     [github.com/gausskit/gausskit/ha/wal] has its log positions and sizes.
//   - [github.com/gausskit/gausskit/ha/dcs] is what ha needs from a
//     coordination store. [github.com/gausskit/gausskit/ha/dcs/etcd] is one for
//     clusters, [github.com/gausskit/gausskit/ha/dcs/memory] one for tests and
//     single programs.
//   - [github.com/gausskit/gausskit/ha/dcs/embedded] runs etcd inside the members.
//     [github.com/gausskit/gausskit/ha/dcs/embedded/control] connects to that store and
//     administers it without linking etcd's server.
//   - [github.com/gausskit/gausskit/ha/postgres] is the engine for PostgreSQL
//     servers, 12 and later, [github.com/gausskit/gausskit/ha/opengauss] the one
//     for openGauss, with what its server and tools say as typed values.
//   - [github.com/gausskit/gausskit/ha/guard] ends a server whose manager is frozen
//     or dead, [github.com/gausskit/gausskit/ha/watchdog] resets the machine with
//     Linux's watchdog, and [github.com/gausskit/gausskit/ha/probe] looks after disks.
//   - [github.com/gausskit/gausskit/ha/member] is a whole member, made from a
//     configuration file.
//   - [github.com/gausskit/gausskit/ha/httpapi] serves a member, or many clusters,
//     over HTTP: health checks, status, orders. Its operators' page is
//     [github.com/gausskit/gausskit/ha/httpapi/page].
//     [github.com/gausskit/gausskit/ha/metrics] tells Prometheus of a member.
//   - [github.com/gausskit/gausskit/ha/cmagent] serves membership and locks to stock
//     dssserver and gaussdb, in the place of CM's agent.
//   - [github.com/gausskit/gausskit/ha/hatest] simulates whole clusters in
//     virtual time, with faults, and holds the conformance suites for engines
//     and stores.
//
// Disaster recovery:
//
//   - [github.com/gausskit/gausskit/sdr] keeps a second cluster, at another site, that
//     can take over.
//   - [github.com/gausskit/gausskit/sdr/gssdr] reads and writes the files of openGauss's
//     tools for that, gs_sdr and gs_ddr.
//   - [github.com/gausskit/gausskit/sdr/hasite] is a site for that whose cluster package ha
//     runs.
//   - [github.com/gausskit/gausskit/sdr/omsite] is a site for that whose openGauss cluster
//     its own tools run.
//
// openGauss's files, settings and logins:
//
//   - [github.com/gausskit/gausskit/ha/opengauss/gausspgx] lets pgx v5 log in.
//   - [github.com/gausskit/gausskit/ha/opengauss/conf] edits postgresql.conf and
//     pg_hba.conf like a careful person.
//   - [github.com/gausskit/gausskit/ha/opengauss/release] knows what each release
//     can do.
//   - [github.com/gausskit/gausskit/replconn] reads, writes and checks
//     replconninfoN and cross_cluster_replconninfoN values.
//   - [github.com/gausskit/gausskit/dcf] reads, writes and checks dcf_config
//     and the DCF parameters, and [github.com/gausskit/gausskit/dcf/dcflog] runs a
//     node of a DCF group: a replicated log for your own program.
//
// Shared storage and memory (resource pooling):
//
//   - [github.com/gausskit/gausskit/respool] describes such a cluster once, and
//     makes and checks its files and commands from that.
//   - [github.com/gausskit/gausskit/dss] is DSS, the storage: its configuration,
//     its command, and files on a running server, for which
//     [github.com/gausskit/gausskit/dss/dssapi] calls C.
//     [github.com/gausskit/gausskit/dss/volume] reads volumes without a server.
//   - [github.com/gausskit/gausskit/dms] is DMS, the memory: parameters, reforms
//     and error numbers. [github.com/gausskit/gausskit/dms/dmsapi] asks its library.
//   - [github.com/gausskit/gausskit/plan] is work on several machines as steps that
//     are shown, run, stopped, gone on with and taken back;
//     [github.com/gausskit/gausskit/plan/sshexec] runs their programs over SSH.
//
// Everything builds without cgo. With it dss/dssapi, dms/dmsapi and dcf/dcflog open
// the C library that they are for when the program runs.
package gausskit
