// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gsdata reads and changes the files of an openGauss data directory and of the run
// directory next to it: the state and permissions of the data, tablespaces, and the engine's marker
// files and records.
//
// It runs no program and opens no connection. Callers must serialize changes and must know
// whether the server is running.
package gsdata
