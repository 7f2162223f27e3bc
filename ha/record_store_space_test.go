// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// leaselessStore rejects every request for a lease with the given cause.
type leaselessStore struct {
	dcs.Store
	cause error
}

func (s leaselessStore) Grant(context.Context, time.Duration) (dcs.LeaseID, error) {
	return 0, &dcs.UnavailableError{Op: "grant", Cause: s.cause}
}

// TestStoreFullFollowsTheErrorNotItsText checks the flag by which the HTTP API decides that the store
// still serves reads.
func TestStoreFullFollowsTheErrorNotItsText(t *testing.T) {
	for cause, want := range map[error]bool{dcs.ErrFull: true, errors.New(dcs.ErrFull.Error()): false} {
		inLab(t, func(l *lab) {
			cfg := l.config("m1")
			cfg.Store = leaselessStore{cfg.Store, cause}
			node := l.start(cfg)
			l.eventually(time.Minute, "a store problem", func() bool { return node.Status().StoreProblem != "" })
			if s := node.Status(); s.StoreFull != want {
				l.Errorf("StoreFull = %v with the problem %q, want %v", s.StoreFull, s.StoreProblem, want)
			}
		})
	}
}
