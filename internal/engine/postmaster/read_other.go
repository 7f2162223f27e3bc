// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package postmaster

import "os"

// ReadFile is os.ReadFile on this platform.
func ReadFile(path string) ([]byte, error) { return os.ReadFile(path) }
