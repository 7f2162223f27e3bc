// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package repository keeps a cluster's backups and archived WAL in a directory:
//
//	DATABASE/wal/SEGMENT.gz
//	DATABASE/wal/SEGMENT.replaced-TERM.gz    a segment that a later primary has replaced; see [Term]
//	DATABASE/terms/TERM/                     empty; the primary of that term has used the archive
//	DATABASE/base/BEGIN_END/                 the files of pg_basebackup or gs_basebackup, in tar format
//
// DATABASE is the system identifier, followed by the restore ID if the database has one. A new, a
// restored and an upgraded database therefore never write to the archive of an earlier one.
package repository
