// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgxread keeps pgx from discarding the error of a failed read.
//
// While pgx 5.12 waits for the result of a statement without arguments, it peeks at the next message
// and ignores the error (MultiResultReader.NextResult). The caller then gets "conn closed", which
// hides the cause. That error also claims that the statement was not sent, so database/sql sends it
// again, even if the server has committed it.
//
// The peek leaves the connection open if its error is a timeout, and pgx then reads again and reports
// that result. [Wrap] makes the first failure look like a timeout to the peek, and to nothing else.
package pgxread
