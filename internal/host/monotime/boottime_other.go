// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package monotime

import "time"

// boottime is unavailable on this platform, so only Go's clock is used.
func boottime() (time.Duration, bool) { return 0, false }
