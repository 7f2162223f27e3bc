// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hba splits the pg_hba.conf rules of PostgreSQL and openGauss into fields, and compares them by
// their text, to find a rule that an earlier one hides. It does not validate rules, resolve host names
// or know the members of roles.
package hba
