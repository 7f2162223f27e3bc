// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// A primary that cannot write its configuration, as on a full disk, stays asynchronous after its standby
// has returned.
func TestPrimaryThatCannotEndItsDegradationReportsIt(t *testing.T) {
	ctx, primary, standby := newPair(t)
	store := memory.New()
	admin := ha.NewAdmin(store, "c1", "test")
	set := patient(ha.Durability{K: 1, Degrade: time.Second})
	primary.manageWith(ctx, t, store, set)
	eventually(ctx, t, func() bool {
		s := statusOf(t, admin)
		return s.Writable && s.Members[0].Status.Degraded && primary.observe(ctx, t).Sync.K == 0 // not only adopted without a set
	})
	file := filepath.Join(primary.cfg.DataDir, "gausskit.conf")
	mountOver(t, file, file) // a mount point cannot be replaced

	standby.manageWith(ctx, t, store, set)
	eventually(ctx, t, func() bool {
		s := statusOf(t, admin)
		return len(s.Members) == 2 && s.Members[0].Status.Writable && !s.Members[0].Status.Degraded
	})
	if s := statusOf(t, admin); s.Degraded == nil || s.Degraded.K != 0 {
		t.Errorf("status shows the degradation %+v, want one to 0 standbys", s.Degraded)
	}
	primary.wantAnswer(ctx, t, "SHOW synchronous_standby_names", "")
}
