// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package api

import "time"

// Or returns the duration, or the fallback if it is not set or is out of range.
func (d *Duration) Or(fallback time.Duration) time.Duration {
	if d == nil {
		return fallback
	}
	value, err := time.ParseDuration(string(*d))
	if err != nil {
		return fallback
	}
	return value
}
