// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !cgo || !linux

package libdss

import (
	"github.com/gausskit/gausskit/internal/clib"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// Load always fails in this build: the DSS library requires cgo and Linux.
func Load(dsscall.Settings) (dsscall.Library, string, error) { return nil, "", clib.ErrNoCgo }
