// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
)

// lockConf takes the same lock as gs_guc. The real server ignores a reload while another process
// holds the lock.
func lockConf(path string) (*os.File, error) {
	return datadir.Lock(filepath.Clean(path) + ".lock")
}
