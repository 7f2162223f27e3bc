// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package prewarm_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/engine/prewarm"
	"github.com/gausskit/gausskit/internal/host/wait"
)

func TestPacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streaming := true
		p := prewarm.Pacer{Rate: 1 << 20, GoOn: func() bool { return streaming }}
		for range 2 {
			wait.For(t.Context(), time.Hour) // gives no credit
			began := time.Now()
			for range 1280 {
				if err := p.Take(t.Context(), 8192); err != nil {
					t.Fatal(err)
				}
			}
			if took := time.Since(began); took < 9900*time.Millisecond || took > 10*time.Second {
				t.Errorf("10 MiB at 1 MiB/s took %v, want 10s", took)
			}
		}
		streaming = false
		if err := p.Take(t.Context(), 1); !errors.Is(err, prewarm.ErrNotStreaming) {
			t.Errorf("Take() = %v without streaming, want %v", err, prewarm.ErrNotStreaming)
		}
	})
}
