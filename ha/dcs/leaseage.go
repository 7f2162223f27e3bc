// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import (
	"context"
	"time"
)

// LeaseAger is an optional interface of a [Store] that can report on a lease without
// renewing it. The cluster status can then show that a member has stopped renewing its lease before
// that lease expires.
type LeaseAger interface {
	// LeaseAge returns the time since the lease was granted or last renewed, accurate to
	// one second. It returns [ErrLeaseNotFound] for a lease that has expired.
	LeaseAge(ctx context.Context, id LeaseID) (time.Duration, error)
}
