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

// restoredStore simulates a store that was restored from a backup. The first watch on it reports
// the restore and then delivers no more updates.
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

// TestAdminWatchesARestoredStore checks that Admin.Watch keeps working after the store is restored
// from a backup. Web pages and control planes rely on this, because they never reopen the watch.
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
