// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libdss

import (
	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/dsscall"
)

// Load fails without cgo and on systems other than Linux, which DSS does not support.
func Load(dsscall.Settings) (dsscall.Library, string, error) { return nil, "", clib.ErrNoCgo }
