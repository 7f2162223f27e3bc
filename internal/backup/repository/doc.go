// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package repository operates a cluster's backup repository with pgBackRest or gs_probackup. It configures
// and runs the tool, reads its catalog, and decides which backup to take, to restore or to expire.
// For gs_probackup, rclone moves the files to and from a bucket.
//
// A repository has one directory for each cluster name, and in it one archive for each database that the
// cluster has had: a stanza of pgBackRest, or an instance of gs_probackup. The archive's name is derived from
// the data directory whenever it is used. A restored or upgraded database therefore starts a new archive
// without any change of the configuration, and no database can write to the archive of another. A clone
// has the same database, and is kept out by the archive's list of owners.
package repository
