// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package archive archives the WAL that a PostgreSQL server would not archive itself, and watches
// the archive for timelines of other servers.
//
// A standby has no archiver, and a promoted standby archives only the WAL that it writes. WAL that
// a failed primary had not yet archived would be missing forever, and a restore cannot get past a
// gap. The package therefore runs the server's archive_command and restore_command itself.
package archive
