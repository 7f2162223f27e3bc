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

// Replace returns the next value of a setting. It is 0, which selects the default, if d was removed from the spec.
// A setting that was never in the spec keeps its current value.
func (d *Duration) Replace(previous *Duration, current time.Duration) time.Duration {
	if d == nil && previous == nil {
		return current
	}
	return d.Or(0)
}
