// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package sql implements the SQL of the simulated gaussdb: the statements that its users send, and
// a clear error for all others.
//
// Statements: SELECT over one table, view, function or subquery with WHERE,
// ORDER BY, LIMIT and the aggregates count, max, min, sum, avg, string_agg without
// GROUP BY; INSERT with VALUES or SELECT, ON DUPLICATE KEY UPDATE, RETURNING; UPDATE;
// DELETE; TRUNCATE; CREATE and DROP TABLE; CREATE DATABASE; transactions with savepoints; SET,
// SHOW, RESET, ALTER SYSTEM; COPY of whole tables; CREATE, ALTER and DROP USER.
// There are no joins, indexes or sequences. The only constraints are the primary key and NOT NULL.
// Everything runs as READ COMMITTED.
package sql
