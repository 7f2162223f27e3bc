// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package filelock

import (
	"errors"
	"os"
)

// Try is unsupported on this platform; servers run only on Linux.
func Try(*os.File) error { return errors.ErrUnsupported }
