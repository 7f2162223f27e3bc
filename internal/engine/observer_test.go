// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

func TestObserverAbandonsOnlyAHungObservation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b engine.Observer
		// The third observation is not started, because the second one is still running.
		for i, step := range []struct {
			takes time.Duration
			hangs bool
		}{{4 * time.Second, false}, {10 * time.Second, true}, {0, true}, {0, false}} {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			o, err := b.Observe(ctx, func(context.Context) (ha.Observation, error) {
				<-time.After(step.takes)
				return ha.Observation{Running: true}, nil
			})
			cancel()
			if errors.Is(err, engine.ErrObservationHangs) != step.hangs || o.Running == step.hangs {
				t.Errorf("observation %d: running = %v, %v; want %+v", i, o.Running, err, step)
			}
		}
	})
}
