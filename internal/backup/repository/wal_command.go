// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"fmt"
)

// WALCommand returns the restore_command, and its variables, that reads the archive of the local database.
func (s Setup) WALCommand(ctx context.Context) (command string, env []string, err error) {
	name, err := s.Archive()
	if err != nil {
		return "", nil, err
	}
	a, err := readArchive(ctx, s.Tool(), name)
	if err != nil {
		return "", nil, err
	}
	if len(a.Backups) == 0 {
		return "", nil, fmt.Errorf("the archive %s has no backup", name)
	}
	_, command, env, err = s.Tool().Restore(ctx, name, a.Latest().Label)
	return command, env, err
}
