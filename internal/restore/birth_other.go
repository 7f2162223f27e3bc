// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package restore

import "time"

// birthTime returns the zero time, because only Linux is asked when a file was created.
func birthTime(string) time.Time { return time.Time{} }
