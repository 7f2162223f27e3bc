// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest

// WithoutEstimates returns the options for engines that report no recovery time.
func WithoutEstimates(o Options) Options {
	o.estimates = false
	return o
}

// WithClients returns the options for a cluster whose clients take part in planned changes.
func WithClients(o Options) Options {
	o.clients = true
	return o
}
