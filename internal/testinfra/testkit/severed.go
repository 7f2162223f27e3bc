// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Severed wraps a store so that a test can simulate losing the connection to it.
type Severed struct {
	dcs.Store
	Off atomic.Bool
}

func (s *Severed) gone(ctx context.Context) error {
	if !s.Off.Load() {
		return nil
	}
	<-ctx.Done()
	return &dcs.UnavailableError{Op: "ask", Cause: ctx.Err()}
}

// Load implements dcs.Store.
func (s *Severed) Load(ctx context.Context, prefix string) (dcs.Snapshot, error) {
	if err := s.gone(ctx); err != nil {
		return dcs.Snapshot{}, err
	}
	return s.Store.Load(ctx, prefix)
}

// Commit implements dcs.Store.
func (s *Severed) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if err := s.gone(ctx); err != nil {
		return 0, err
	}
	return s.Store.Commit(ctx, txn)
}

// KeepAlive implements dcs.Store.
func (s *Severed) KeepAlive(ctx context.Context, id dcs.LeaseID) error {
	if err := s.gone(ctx); err != nil {
		return err
	}
	return s.Store.KeepAlive(ctx, id)
}

// Grant implements dcs.Store.
func (s *Severed) Grant(ctx context.Context, ttl time.Duration) (dcs.LeaseID, error) {
	if err := s.gone(ctx); err != nil {
		return 0, err
	}
	return s.Store.Grant(ctx, ttl)
}
