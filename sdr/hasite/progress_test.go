// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// TestLockOfAnEarlierRun verifies that a run waits for the lease of a killed run to expire, even if
// both runs have the same host and PID, as they do in a container.
func TestLockOfAnEarlierRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memory.New()
		lease, err := store.Grant(t.Context(), 10*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		host, _ := os.Hostname()
		old := fmt.Appendf(nil, `{"by":"ann","run":"earlier","host":%q,"pid":%d}`, host, os.Getpid())
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "north/sdr/lock", Value: old, Lease: lease}}}); err != nil {
			t.Fatal(err)
		}
		unlock, err := hasite.New(store, "north", "ann").Progress().Lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := unlock(); err != nil {
			t.Error(err)
		}
	})
}
