// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgconf parses and edits PostgreSQL's configuration files: postgresql.conf,
// postgresql.auto.conf, pg_hba.conf, pg_ident.conf, the file that the engine manages, and libpq's
// password file.
//
// It runs no program and opens no connection, so callers must reload the server themselves.
package pgconf
