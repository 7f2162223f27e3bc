// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gausskit is a Go SDK for high availability of openGauss and PostgreSQL.
//
// The module's root contains no code. Import the package that you need.
//
// High availability:
//
//   - [github.com/gausskit/gausskit/ha] is an embeddable state machine that keeps one
//     server of a cluster writable, and never two.
//     [github.com/gausskit/gausskit/ha/wal] defines its WAL positions and sizes.
//   - [github.com/gausskit/gausskit/ha/dcs] defines the interface to a coordination
//     store. [github.com/gausskit/gausskit/ha/dcs/etcd] implements it for
//     clusters, and [github.com/gausskit/gausskit/ha/dcs/memory] for tests and
//     single programs.
//   - [github.com/gausskit/gausskit/ha/dcs/embedded] runs etcd inside the members.
//     [github.com/gausskit/gausskit/ha/dcs/embedded/control] connects to that store and
//     administers it without linking etcd's server.
//   - [github.com/gausskit/gausskit/ha/postgres] is the engine for PostgreSQL 12 and
//     later. [github.com/gausskit/gausskit/ha/opengauss] is the engine for openGauss,
//     and parses the output of its server and tools into typed values.
//   - [github.com/gausskit/gausskit/ha/params] keeps the server parameters and
//     pg_hba.conf rules of a whole cluster in the store.
//   - [github.com/gausskit/gausskit/ha/guard] kills a server whose manager is frozen
//     or dead, [github.com/gausskit/gausskit/ha/watchdog] resets the machine with
//     the Linux watchdog, and [github.com/gausskit/gausskit/ha/probe] monitors disks.
//   - [github.com/gausskit/gausskit/ha/member] builds a complete member from a
//     configuration file. [github.com/gausskit/gausskit/ha/patroni] writes that file
//     from Patroni's configuration.
//   - [github.com/gausskit/gausskit/ha/deploy] creates and changes a cluster on its hosts, from one file.
//     [github.com/gausskit/gausskit/ha/deploy/deploytest] simulates those hosts.
//   - [github.com/gausskit/gausskit/ha/upgrade] upgrades the database servers of a cluster.
//   - [github.com/gausskit/gausskit/ha/httpapi] serves health checks, status and
//     operator requests over HTTP, for one member or many clusters. Its web page is
//     [github.com/gausskit/gausskit/ha/httpapi/page].
//     [github.com/gausskit/gausskit/ha/metrics] exports a member's Prometheus metrics.
//   - [github.com/gausskit/gausskit/ha/cmagent] replaces CM's agent, serving membership
//     and locks to unmodified dssserver and gaussdb.
//   - [github.com/gausskit/gausskit/ha/hatest] simulates whole clusters in virtual
//     time with injected faults, and provides the conformance suites for engines
//     and stores.
//
// Applications:
//
//   - [github.com/gausskit/gausskit/ha/client] provides pgx pools that follow the primary, and
//     transactions that survive a failover.
//   - [github.com/gausskit/gausskit/ha/proxy] forwards TCP connections to the primary or the standbys.
//   - [github.com/gausskit/gausskit/ha/route] tracks the members' roles for the client and the proxy.
//
// Clusters that gausskit did not build:
//
//   - [github.com/gausskit/gausskit/ha/topology] discovers a cluster from one address and
//     analyzes its problems.
//   - [github.com/gausskit/gausskit/ha/topology/mysql] is its driver for MySQL and MariaDB.
//     The others are [github.com/gausskit/gausskit/ha/topology/postgres] and
//     [github.com/gausskit/gausskit/ha/topology/opengauss], and
//     [github.com/gausskit/gausskit/ha/topology/topologytest] is their conformance suite.
//   - [github.com/gausskit/gausskit/ha/topology/render] draws a cluster as text, Mermaid or SVG.
//   - [github.com/gausskit/gausskit/ha/topology/recovery] plans and executes failovers and repairs.
//   - [github.com/gausskit/gausskit/ha/topology/monitor] polls and recovers many clusters.
//   - [github.com/gausskit/gausskit/ha/topology/monitorapi] serves its page, API and metrics.
//   - [github.com/gausskit/gausskit/ha/topology/service] runs a monitor from a configuration file.
//
// Disaster recovery:
//
//   - [github.com/gausskit/gausskit/sdr] maintains a second cluster at another site
//     that can take over.
//   - [github.com/gausskit/gausskit/sdr/gssdr] reads and writes the files of openGauss's
//     disaster recovery tools, gs_sdr and gs_ddr.
//   - [github.com/gausskit/gausskit/sdr/hasite] implements a site for a cluster managed
//     by package ha.
//   - [github.com/gausskit/gausskit/sdr/omsite] implements a site for an openGauss cluster
//     operated with its own tools. [github.com/gausskit/gausskit/sdr/omsite/omsitetest] simulates two of them.
//
// openGauss's files, settings and logins:
//
//   - [github.com/gausskit/gausskit/lint] finds mistakes in the files of a whole cluster.
//   - [github.com/gausskit/gausskit/ha/opengauss/gausspgx] lets pgx v5 log in to openGauss.
//   - [github.com/gausskit/gausskit/ha/opengauss/conf] edits postgresql.conf and
//     pg_hba.conf, preserving the rest of each file.
//   - [github.com/gausskit/gausskit/ha/opengauss/release] describes the capabilities
//     of each release.
//   - [github.com/gausskit/gausskit/replconn] reads, writes and checks
//     replconninfoN and cross_cluster_replconninfoN values.
//   - [github.com/gausskit/gausskit/dcf] reads, writes and checks dcf_config
//     and the DCF parameters. [github.com/gausskit/gausskit/dcf/dcflog] runs a
//     node of a DCF group, giving your own program a replicated log.
//
// Shared storage and memory (resource pooling):
//
//   - [github.com/gausskit/gausskit/respool] generates and checks the files and
//     commands of such a cluster from a single description.
//   - [github.com/gausskit/gausskit/dss] covers DSS, the shared storage: its
//     configuration, its command, and the files on a running server, which
//     [github.com/gausskit/gausskit/dss/dssapi] accesses through the C library.
//     [github.com/gausskit/gausskit/dss/volume] reads volumes without a server, and
//     [github.com/gausskit/gausskit/dss/dsstest] is a server in memory for tests.
//   - [github.com/gausskit/gausskit/dms] covers DMS, the shared memory: parameters, reforms
//     and error numbers. [github.com/gausskit/gausskit/dms/dmsapi] queries its library.
//   - [github.com/gausskit/gausskit/plan] describes work on several machines as steps
//     that can be reviewed, run, interrupted, resumed and undone.
//     [github.com/gausskit/gausskit/plan/sshexec] runs their programs over SSH.
//
// Everything builds without cgo. With cgo, dss/dssapi, dms/dmsapi and dcf/dcflog load their C
// libraries at run time.
//
// Members need Linux. All packages also compile for macOS, and for Windows except ha/member,
// ha/patroni, ha/guard, ha/dcs/embedded and ha/topology/service. On Windows, a call that would
// manage a server, run a local program, or lock or replace a file returns an error that matches
// [errors.ErrUnsupported].
package gausskit
