// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"os"
)

// ScratchDir creates a private directory for short-lived files. It uses the run directory, because a
// container may have no writable /tmp. It uses the system's temporary directory if the run
// directory is missing or full. Root tries that one first, because the server's user could replace
// an entry of the run directory.
func ScratchDir(runDir, prefix string) (string, error) {
	first, second := runDir, ""
	if os.Getuid() == 0 {
		first, second = second, first
	}
	dir, err := os.MkdirTemp(first, prefix)
	if err == nil {
		return dir, nil
	}
	dir, again := os.MkdirTemp(second, prefix)
	if again != nil {
		return "", errors.Join(err, again)
	}
	return dir, nil
}
