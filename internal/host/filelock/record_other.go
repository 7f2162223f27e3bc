// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package filelock

import "os"

// TryRecord takes the same lock as Try. openGauss, which uses record locks, runs only on Linux.
func TryRecord(f *os.File) error { return Try(f) }
