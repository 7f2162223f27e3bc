// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// settled reports whether the cluster is healthy: one writable primary holds the leader lock, and
// all other members recognize that primary and stream from it.
func (c *Cluster) settled() bool {
	if c.opt.Group {
		return c.groupSettled()
	}
	if c.opt.Storage {
		return c.storageSettled()
	}
	if r := c.Records(); r.FollowingRev != 0 {
		return c.sourceSettled(r)
	}
	var p *member
	for _, m := range c.members {
		if m.writable() {
			if p != nil {
				return false
			}
			p = m
		}
	}
	if p == nil || !p.alive || p.machine.State != ha.StatePrimary || c.judge.holder != string(p.name) || p.machine.ReignRev == 0 {
		return false
	}
	for _, m := range c.members {
		if m.machine.State == ha.StateFenced && m.aside != nil {
			continue // its data was replaced by another database
		}
		if m != p && (!m.alive || m.machine.State != ha.StateStandby || (!m.fed(p) && !m.idle(p))) {
			return false
		}
	}
	r := c.Records()
	return r.RequestRev == 0 && !slices.ContainsFunc(r.Members, func(m ha.Member) bool { return m.OrderRev != 0 })
}

// Settle runs until the cluster has one writable primary that all other members follow and no
// request is pending, or until limit has passed. It reports whether the cluster settled.
func (c *Cluster) Settle(limit time.Duration) bool {
	if c.settled() {
		return true
	}
	last := int64(0)
	return c.runUntil(c.now+int64(limit), func() bool {
		if c.now-last < int64(50*time.Millisecond) {
			return false
		}
		last = c.now
		return c.settled()
	})
}
