// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap/zapcore"
)

// TestSlowShutdownIsNotAnError checks that a deposed primary logs an error only if the immediate
// shutdown times out, too.
func TestSlowShutdownIsNotAnError(t *testing.T) {
	for _, slowStops := range []int32{1, 2} {
		inLab(t, func(l *lab) {
			logs, logged := logged(zapcore.WarnLevel)
			primary := l.healthy(1, logged)
			var stops atomic.Int32
			l.engines[primary].set(func(ctx context.Context, call string) error {
				if strings.HasPrefix(call, "stop") && stops.Add(1) <= slowStops {
					<-ctx.Done()
				}
				return ctx.Err()
			})
			l.lines[primary].cut(true)
			l.pass(time.Minute)
			l.lines[primary].cut(false)
			log := strings.Join(texts(logs[primary]), "\n")
			if !strings.Contains(log, "warn the fast shutdown did not finish") || strings.Contains(log, "error cannot stop the server") != (slowStops == 2) {
				t.Errorf("log after %d slow stops:\n%s\nwant a warning, and an error only for the second", slowStops, log)
			}
		})
	}
}
