// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/pair/turns"
)

// fenceObstacle returns the reason why a member could not fence the primary's host after its loss. It returns "" if
// the member knows of none, or if a failover needs no device.
func (c *Cluster) fenceObstacle(m *Member) string {
	if !c.traits().needsDevice {
		return ""
	}
	w, _ := m.Status.Warnings.Get(readiness.FenceBlocked)
	return w.Text
}

// fenceTimeout returns the timeout of the device with which a standby would fence the other voter of the store. It
// returns 0 if the standby would not. A manager of an earlier release does not report its timeout.
func (m *Member) fenceTimeout() time.Duration {
	if v := m.Status.StoreVoters; v.Fences {
		return cmp.Or(v.FenceTimeout, turns.DefaultTimeout)
	}
	return 0
}
