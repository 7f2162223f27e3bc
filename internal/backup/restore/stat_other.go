// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package restore

import (
	"time"

	"github.com/gausskit/gausskit/internal/host/posix"
)

func changeTime(string) (time.Time, error) { return time.Time{}, posix.Require() }

func spaceIn(string) (free, total uint64, err error) { return 0, 0, posix.Require() }
