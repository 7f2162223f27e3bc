// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgbouncer pauses and resumes the PgBouncer in front of a proxy during planned changes.
package pgbouncer
