// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package atomicfile

import "io/fs"

// OwnerOf returns the zero Owner on this platform.
func OwnerOf(fs.FileInfo) Owner { return Owner{} }
