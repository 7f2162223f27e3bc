// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// restoredStore reports to its first watch that the store was restored, and then sends nothing
// more.
type restoredStore struct {
	dcs.Store
	told atomic.Bool
}

func (s *restoredStore) Watch(ctx context.Context, prefix string) <-chan dcs.Update {
	if s.told.Swap(true) {
		return s.Store.Watch(ctx, prefix)
	}
	out := make(chan dcs.Update, 1)
	out <- dcs.Update{Err: dcs.ErrWentBack}
	context.AfterFunc(ctx, func() { close(out) })
	return out
}

// TestAdminWatchesARestoredStore covers web pages and control planes, which keep one watch for as
// long as they run.
func TestAdminWatchesARestoredStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		store := memory.New()
		defer store.Close()
		admin := ha.NewAdmin(&restoredStore{Store: store}, "orders", "me")
		if _, ok := <-admin.Watch(ctx); !ok {
			t.Error("no status within a minute")
		}
	})
}
