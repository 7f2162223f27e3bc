// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import "github.com/gausskit/gausskit/ha/topology"

// holdsReplay reports whether a standby of PostgreSQL or openGauss delays replay, has paused it, or is blocked by a
// query. Such a standby opens a new connection only when it has replayed all of its WAL. Until then
// it can neither confirm that its upstream is lost, nor acknowledge the commits of a new one.
func holdsReplay(m *topology.Member) bool {
	if (m.Kind != topology.PostgreSQL && m.Kind != topology.OpenGauss) || m.Upstream == nil {
		return false
	}
	return m.Upstream.Delay > 0 || !m.Upstream.Applying || m.Hindrance != ""
}

// receivesLater is the risk of pointing a standby that holds its replay at a new upstream.
const receivesLater = "%s receives nothing from %s until it has replayed the WAL that it already has"

func hasFixedTimeline(m *topology.Member) bool { return m.Upstream != nil && m.Upstream.FixedTimeline }

// cannotConfirm reports whether a replica that appears to be streaming may merely be unable to
// notice that its upstream is gone.
func cannotConfirm(m *topology.Member) bool {
	return holdsReplay(m) && m.Receiving() && m.Upstream.Silence >= quietBeforeVerify
}

// inherited returns the synchronous settings that target would have as the successor of old.
func (c *Cluster) inherited(old, target *topology.Member) topology.Sync {
	if target.Sync.Fixed {
		return target.Sync
	}
	rule := c.serving(old).Sync
	rule.Fixed = false
	return rule
}

// addsNames reports whether a promotion adds names to the list of synchronous standbys: that of the
// old primary, and those of the replicas if too few of them are listed.
func addsNames(rule topology.Sync) bool { return len(rule.Names) > 0 && !rule.Fixed }
