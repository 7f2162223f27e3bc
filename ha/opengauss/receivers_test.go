// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// streams waits until a standby streams.
func (m *member) streams(t testing.TB) {
	t.Helper()
	var last ha.Observation
	defer func() {
		if !last.Streaming {
			t.Logf("%s: %+v", m.cfg.Member, last)
		}
	}()
	await(t, "streaming", func() bool {
		o, err := m.engine.Observe(t.Context())
		last = o
		return err == nil && o.Streaming
	})
}
