// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package untidy provides a PostgreSQL database with the features that production databases have,
// a workload for it, and an oracle that compares servers with what the workload's clients were told.
//
// The database has partitions, large objects, TOAST values, a sequence, prepared transactions, an
// unlogged table, a tablespace, an ICU collation, a table with an odd name, a materialized view,
// pg_prewarm with its background worker, a publication, and a subscription to a busy server outside
// the cluster. Helpers add TLS with client certificates, and members that differ in data checksums
// and minor version.
//
// The oracle uses only SQL, and shares no code with "gausskit verify". It reads every table once
// through its heap and once through each index, and reports:
//
//   - an acknowledged write that is missing, a refused write that is present, or a changed value;
//   - a transaction that is only partly present, or a sequence that would repeat a value;
//   - an index that disagrees with its heap, or a page that cannot be read;
//   - a standby that differs from the primary, also in writes whose outcome is unknown.
//
// [Gauss] is the counterpart for openGauss: two databases, a relative and an absolute tablespace, and heap, Ustore,
// column, partitioned, segment, compressed and unlogged tables. It has no workload; a test changes it in steps.
package untidy
