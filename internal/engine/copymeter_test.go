// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

func TestCopyMeter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core, logs := observer.New(zap.InfoLevel)
		var m engine.CopyMeter
		var done ha.Bytes
		copyFor := func(seconds int, perSecond ha.Bytes, want string) {
			t.Helper()
			for range seconds {
				<-time.After(time.Second)
				done += perSecond
				m.Report(zap.New(core), done, 1000*ha.MiB)
			}
			if got := m.Progress().String(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		copyFor(1, 10*ha.MiB, "1% (10 of 1000 MiB)")
		copyFor(9, 10*ha.MiB, "10% (100 of 1000 MiB), about 1m30s left")
		copyFor(60, ha.MiB, "16% (160 of 1000 MiB), about 14m0s left") // only the recent speed counts
		if logs.Len() != 3 {
			t.Errorf("logged in 70 s: %v; want logs.Len() = 3", logs.All())
		}
		<-time.After(time.Minute)
		copyFor(0, 0, "16% (160 of 1000 MiB)") // stalled
		done = 0
		copyFor(2, 100*ha.MiB, "20% (200 of 1000 MiB), about 8s left") // a second attempt
		copyFor(9, 100*ha.MiB, "100% (1100 of 1100 MiB)")              // the database has grown
		if m.Reset(); m.Progress() != (ha.CopyProgress{}) {
			t.Errorf("after the copy: %v", m.Progress())
		}
	})
}
