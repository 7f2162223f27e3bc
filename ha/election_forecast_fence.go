// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"

	"github.com/gausskit/gausskit/internal/message/readiness"
)

// fenceObstacle returns the reason why a member could not fence the primary's host after its loss. It returns "" if
// the member knows of none, or if a failover needs no device.
func (c *Cluster) fenceObstacle(m *Member) string {
	primary := c.Member(c.Reign.Holder)
	twoVoters := primary != nil && strings.Count(primary.Status.StoreVoters.All, ",") == 1
	if !twoVoters && !oneOf(c.Settings.Fencing, FenceStorage, FenceDevice) {
		return ""
	}
	w, _ := m.Status.Warnings.Get(readiness.FenceBlocked)
	return w.Text
}
