// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestMinimumTimeoutKeepsAnIdleStream verifies that a standby with the minimum timeout stays
// connected to an idle, healthy upstream.
func TestMinimumTimeoutKeepsAnIdleStream(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	up := c[0].Upstream()
	up.Patience = 100 * time.Millisecond
	if err := c[1].engine.Follow(t.Context(), up); err != nil {
		t.Fatal(err)
	}
	var first opengauss.Channel
	for began := time.Now(); time.Since(began) < 4*time.Second; {
		q, err := c[1].engine.Tool().Query(t.Context())
		if err != nil || q.Receiver == nil {
			t.Fatalf("after %v: %+v, %v; want a receiver", time.Since(began), q.Receiver, err)
		}
		if got := q.Receiver.Channel; first == (opengauss.Channel{}) {
			first = got
		} else if got != first {
			t.Fatalf("after %v it has connected anew: %v, before %v", time.Since(began), got, first)
		}
	}
}
