// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pgdata reads and changes the files of a PostgreSQL data directory and of the run
// directory next to it: the control file, postmaster.pid, WAL segments, timeline histories,
// tablespace links and the engine's marker files.
//
// It runs no program and opens no connection. Callers must serialize changes and must know
// whether the server is running.
package pgdata
