// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestEarlyCheckOfTheUpstreamExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p rewindPreparation
		if known, _ := p.result(); known {
			t.Error("the result is known without a check")
		}
		p.start(t.Context(), func(context.Context) error { return nil }, func(ctx context.Context) { <-ctx.Done() })
		defer p.stop()
		for _, want := range []bool{true, true, false} {
			if known, err := p.result(); known != want || err != nil {
				t.Errorf("after %v: result = %t, %v; want %t", time.Since(p.at), known, err, want)
			}
			<-time.After(3 * time.Minute)
		}
	})
}
