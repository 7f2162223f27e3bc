// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package storewatch follows a store over time: its records, and its use of its quota.
package storewatch

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Snapshots yields the current records under a prefix, and again after each change, until ctx is
// done. It restarts the watch if the store was restored from a backup.
func Snapshots(ctx context.Context, store dcs.Store, prefix string) iter.Seq[dcs.Snapshot] {
	return func(yield func(dcs.Snapshot) bool) {
		watch := func() (again bool) {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			for u := range store.Watch(ctx, prefix) {
				if errors.Is(u.Err, dcs.ErrWentBack) {
					return true
				}
				if u.Err == nil && !yield(u.Snapshot) {
					break
				}
			}
			return false
		}
		for watch() {
		}
	}
}

const (
	spaceInterval = 5 * time.Second
	spaceTimeout  = 2 * time.Second
)

// Space asks a store how much of its quota is in use. It returns false if that is unknown.
func Space(ctx context.Context, store dcs.Store) (dcs.Space, bool) {
	reporter, ok := store.(dcs.SpaceReporter)
	if !ok {
		return dcs.Space{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, spaceTimeout)
	defer cancel()
	space, err := reporter.Space(ctx)
	return space, err == nil
}

// PollSpace calls report with each result until ctx is done. For a store without a quota it returns
// immediately.
func PollSpace(ctx context.Context, store dcs.Store, report func(dcs.Space)) {
	if _, ok := store.(dcs.SpaceReporter); !ok {
		return
	}
	for ctx.Err() == nil {
		if space, ok := Space(ctx, store); ok {
			report(space)
		}
		select {
		case <-time.After(spaceInterval):
		case <-ctx.Done():
		}
	}
}
