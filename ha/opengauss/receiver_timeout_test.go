// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestPatienceSetsTheReceiverTimeout verifies that Patience maps to wal_receiver_timeout. The
// server pings a silent upstream after half of that timeout and disconnects when it expires.
func TestPatienceSetsTheReceiverTimeout(t *testing.T) {
	for patience, want := range map[time.Duration]string{0: "6000ms", time.Second: "1000ms", 10 * time.Second: "10000ms", time.Millisecond: "100ms"} {
		if got := opengauss.Silence(ha.Upstream{Patience: patience}); got != want {
			t.Errorf("patience %v: %s, want %s", patience, got, want)
		}
	}
}
