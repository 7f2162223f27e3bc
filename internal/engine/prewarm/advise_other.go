// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package prewarm

import (
	"io"
	"os"
)

// willNeed reads a part of a file into the page cache.
func willNeed(f *os.File, offset, length int64) error {
	_, err := io.Copy(io.Discard, io.NewSectionReader(f, offset, length))
	return err
}
