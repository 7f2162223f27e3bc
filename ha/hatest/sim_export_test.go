// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

// WithEstimates returns the options for engines that report their recovery time.
func WithEstimates(o Options) Options {
	o.estimates = true
	return o
}
