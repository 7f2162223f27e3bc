// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gsconf maintains the engine's lines in postgresql.conf and pg_hba.conf of an openGauss
// server, and the records that distinguish them from the operator's lines. Package conf parses and
// locks the files.
//
// It runs no program and opens no connection. Callers must serialize changes and reload the server.
package gsconf
