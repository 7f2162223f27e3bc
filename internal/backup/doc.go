// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package backup is the home of backups, WAL archives and restores. It has what the packages below it share: the
// description of a [Member], the [Engine] of its database, and its [Archive] in a repository. Package ha/member only
// validates the member file, and fills in a Member.
//
// # The packages
//
//	archiver    stores the WAL of openGauss, and decides which of two segments belongs in the archive
//	take        takes one backup
//	check       restores the newest backup into a scratch directory
//	upkeep      the manager's jobs: schedules, expiry, recovery point and alarms
//	repository  runs pgBackRest, gs_probackup and rclone, and decides what is due, what expires and what serves a time
//	restore     fills a data directory, replays the WAL, and checks the result against the target
//	inplace     coordinates "gausskit restore" between the members; setaside moves their files
//
// The packages archivesetup, dssdb, exclusive and schedule are small tools of those. WAL that a change of primary would
// leave out of any archive is the engines' concern; see their packages internal/archive.
//
// # One segment
//
//  1. The manager sets archive_command ([Member.WithArchiving]), and writes the script that it names (upkeep/archiving.go).
//  2. The primary's manager creates the archive ([Archive.Prepare]). Each member that owns it writes a permit to its
//     run directory ([Archive.Permit]). A clone gets none, so it archives nothing.
//  3. The server finishes a segment, and runs the script, which needs no manager. For PostgreSQL, the script runs pgBackRest.
//     For openGauss, it runs package archiver, and the later term wins if two primaries have one of that name.
//     On shared storage, the manager reads the WAL and runs the script ([Archive.ShipWAL]).
//  4. The primary lists the WAL since the last backup, and advances the recovery point (upkeep/point.go).
//  5. The segment is deleted with the last backup that precedes it.
//
// # One backup
//
//  1. The primary reads the catalog every minute (upkeep/keeper.go), and [repository.Archive.Due] says that a backup is due.
//  2. Package take confirms that the member is still the primary, runs the tool, confirms that again, and records the
//     result, which the other members copy ([NewerResults]).
//  3. A standby verifies it on schedule (package check).
//  4. An operator runs "gausskit restore". [repository.Catalog.Choose] picks the archive and the backup for the time, and
//     package inplace stops the cluster and sets its files aside. A new cluster with setup.restore skips that.
//  5. The engine of one member runs a [restore.Job] with the commands from [Access.Choose]. The job replays the segments, and
//     compares the end of the WAL with the target. The restored database then starts an archive of its own.
//  6. The backup expires once [repository.Archive.NeededFulls] no longer counts its full backup (upkeep/expire.go).
package backup
