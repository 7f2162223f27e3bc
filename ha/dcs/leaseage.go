// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import (
	"context"
	"time"
)

// LeaseAger is an optional interface of a [Store] that reports the age of a lease without renewing
// it. This lets the cluster status show an unresponsive member even before its lease expires.
type LeaseAger interface {
	// LeaseAge returns the time since the lease was granted or last renewed, accurate to
	// one second. It returns [ErrLeaseNotFound] for a lease that has expired.
	LeaseAge(ctx context.Context, id LeaseID) (time.Duration, error)
}
