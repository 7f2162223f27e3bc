// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package restore holds the parts of restoring a backup that the PostgreSQL and openGauss engines
// share. It runs the backup tool, supervises the temporary server that replays the archived WAL,
// and keeps the restored cluster away from the archive of the cluster that was backed up.
package restore
