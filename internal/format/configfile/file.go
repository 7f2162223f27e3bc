// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package configfile

import "github.com/gausskit/gausskit/internal/host/smallfile"

// ErrTooLarge means that a file exceeds the limit of [ReadFile].
//
// read-only
var ErrTooLarge = smallfile.ErrTooLarge

// ReadFile reads a file that the configuration refers to; see [smallfile.Read].
func ReadFile(path string, limit int64) ([]byte, error) { return smallfile.Read(path, limit) }
