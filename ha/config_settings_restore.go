// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"time"
)

// Restore makes an engine create the database of a new cluster from a backup, instead of creating
// an empty one. It has no effect once the cluster has a database. See docs/operate/restore.md.
//
// If neither Time nor Name is set, recovery stops at the target that the program has written to the
// restored configuration, or else at the end of the WAL archive.
type Restore struct {
	// Run is the absolute path and the arguments of the program that fills the empty data directory.
	// It runs in that directory, as the server's user. If Run is empty, nothing is restored.
	Run []string
	// Env holds additional environment variables for the program, as name=value.
	Env []string
	// Limit is the timeout for the program. Zero means no timeout. It does not apply to WAL replay.
	Limit time.Duration
	// WALCommand is the restore_command that reads the source cluster's WAL archive. The default is
	// the restore_command in the restored configuration. "none" replays only the WAL in the backup.
	WALCommand string
	// Time stops recovery after the last transaction that committed at or before this time.
	Time time.Time
	// Name stops recovery at the restore point that pg_create_restore_point created with this name.
	Name string
	// AcceptEnd accepts a restore that ends at or after this position although the archive has later
	// WAL, which is missing, unreadable or damaged. By default, such a restore fails.
	AcceptEnd LSN
	// Choose, if set, selects the backup just before the restore. Its results replace Run and WALCommand,
	// and both commands get the variables in env. After an error, it is called again for the next attempt.
	Choose func(ctx context.Context) (run []string, walCommand string, env []string, err error)
}

// Alarms about a cluster that starts from a backup.
const (
	AlarmRestoring       AlarmCode = "restoring"
	AlarmRestoreSkipped  AlarmCode = "restore-skipped"
	AlarmArchiveDisabled AlarmCode = "archive-disabled"
)
