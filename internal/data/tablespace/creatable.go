// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tablespace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// CheckCreatable returns an error if one of the tablespaces' directories is missing, and this process could not create it.
func CheckCreatable(dirs []string) error {
	const writeAndSearch = 3
	var errs []error
	for _, dir := range dirs {
		existing := dir
		for isMissing(existing) && existing != filepath.Dir(existing) {
			existing = filepath.Dir(existing)
		}
		if err := posix.Access(existing, writeAndSearch); err != nil && existing != dir {
			errs = append(errs, fmt.Errorf("the directory %s of a tablespace is missing, and cannot be created in %s: %w", dir, existing, err))
		}
	}
	return errors.Join(errs...)
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
