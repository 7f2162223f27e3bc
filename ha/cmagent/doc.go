// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package cmagent replaces the agent of CM, the openGauss cluster manager. Unmodified dssserver and
// gaussdb processes connect to its socket through CM's client library to read the membership list
// and to take locks. The agent is backed by a coordination store (ha/dcs) instead of CM's servers.
//
// Each resource ("dss" for DSS, "dms_res" for DMS) has a versioned list of instances and a set of
// locks. The holder of "dms_reformer_lock" is the database's primary. A [Group] is one resource in
// the store, and follows CM's rules (State): only members take locks, an instance that leaves loses
// its locks in the same transaction, and a version never identifies two different lists. An [Agent]
// serves the groups of one host at $GAUSSHOME/bin/agent.socket.
//
// If the store does not respond in time, the agent responds with "timeout", which makes both
// dssserver and gaussdb keep their current roles. It responds with "no owner" only if the store
// says so, so the side of a partition without quorum never frees a lock.
//
// An instance leaves the list only through [Group.Expel], which fences it first. During fencing the
// list shows it as offline, and no reform (DMS cluster reconfiguration) starts while a member is
// offline. The caller chooses how to fence; dss.Cmd.Fence, for example, evicts a host from the
// storage and verifies that it is unregistered.
//
// A program that maintains the lists itself, instead of leaving that to package ha, must respect
// how the servers use the lists. A database cannot start while the DSS master (the owner of "dss cm
// lock") is dead, so remove a dead instance from the "dss" list before starting another instance. A
// database accepts no connections until its first reform has finished, and no reform starts while a
// member is offline, so add a starting database to "dms_res" only once its server appears in
// [Agent.Clients]. CM's library writes its log to $GAUSSLOG/cm/cm_client and creates only the last
// directory of that path.
//
// Development builds of DSS and DMS read a file instead of querying CM. [SimFile] maintains that
// file.
//
// Source: CM d712af3, src/cm_client and src/cm_agent/cma_connect_client.cpp; how DSS and DMS use
// the library: CBB cd67bf7, cm_res_mgr.
package cmagent
