// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package verify checks that a database server can read its data, and that the members of a cluster
// hold the same data.
//
// [Quick] samples every relation of one server. It works on a primary or a hot standby, of PostgreSQL
// or openGauss, and needs only a superuser connection.
//
// [Cluster] checks every page on every member, and compares the members' rows. It sends requests
// through the store to each member's [Agent], which runs them on the local server. No request contains
// SQL. docs/operate/verify.md is the manual.
//
// To compare the members, each hashes its visible rows in runs of 64 blocks. Different hashes may come from
// concurrent writes, so the check narrows them down to blocks, and lists their row versions three times: on the
// primary, and on each standby once it has replayed that far. A row version becomes visible once and invisible
// once, so if the primary shows it before and after a standby's read, the standby must show it too, and the other
// way round. Only a row version that breaks this rule in every round is reported.
//
// The planner runs the functions in a table's indexes, so the quick check plans no query on a user's table,
// and the full check plans its queries with the rights of the table's owner; see [session.chooseAccess].
//
// A [Finding] is either damage or a relation that could not be checked. Damage is reported only after
// it has been seen twice in the same file, so concurrent DDL and writes cause no false report.
package verify
