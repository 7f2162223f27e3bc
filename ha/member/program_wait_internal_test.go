// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

func TestLateShutdownDoesNotBlameAnAbsentHook(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	n := newNotifier(func() *Config { return &Config{} }, zap.NewNop())
	n.changed(ha.StateChange{To: ha.StateStopped})
	for range 20 { // select chooses at random
		if err := n.wait(ended); err != nil {
			t.Fatalf("wait without a hook = %v, want nil", err)
		}
	}
}
