// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package reuse

import "os"

// TempDir returns the directory for the temporary files of a run.
func TempDir() string { return os.TempDir() }
