// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestFailedSwitchoverKeepsTheOldPrimary requests a switchover just after the manager of the only
// standby has died. The old primary must step down and then become primary again.
func TestFailedSwitchoverKeepsTheOldPrimary(t *testing.T) {
	longtest.Skip(t, "the primary waits for the target")
	l := newLab(t, "m1", "m2")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, node := range l.nodes {
		if !l.servers.Server(name).Writable() {
			_ = node.Close(ended) // Close returns an error, because its context is already done
		}
	}
	l.run("switchover", "--yes").wants(t, exitFailed, "did not take over")
}
