// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// This file implements the end of a run that has a standby cluster. The standby cluster settles and
// then becomes the primary cluster.

// sourceSettled reports whether a standby cluster is healthy: it has one main standby, which
// streams from the other cluster's primary if there is one, and all other members stream from the
// main standby.
func (c *Cluster) sourceSettled(r *ha.Cluster) bool {
	lead, p := c.member(r.Grant.Holder), c.other.primary()
	if r.GrantRev == 0 || lead == nil || !lead.alive || lead.machine.State != ha.StateMainStandby || r.RequestRev != 0 {
		return false
	}
	if p == nil { // members that have diverged are rejoined once there is a primary
		return lead.db.running
	}
	if !lead.stream.connected || lead.stream.up != p {
		return false
	}
	for _, m := range c.members {
		if m != lead && (!m.alive || m.machine.State != ha.StateStandby || !m.stream.connected || m.stream.up != lead) {
			return false
		}
	}
	return true
}

// switchBack is the last step of a run that has a standby cluster. It waits for the cluster to
// settle, and then swaps the roles of the two clusters.
func (c *Cluster) switchBack(bound time.Duration) {
	o := &c.other
	if o.c == nil {
		return
	}
	for _, what := range []string{"start", "even", "reach"} {
		_ = doSource(c, []string{what})
	}
	if !c.resolveSplit(bound) {
		return
	}
	c.runUntil(c.now+int64(bound), func() bool { return c.Records().RequestRev == 0 })
	for range 4 {
		if c.Records().FollowingRev == 0 {
			return
		}
		if !c.Settle(bound) {
			c.judge.fail("recovery: the standby cluster did not become stable within %v: %s", bound, c.unsettled())
			return
		}
		if !c.allFit() { // an operator would not request the switchover if no member can be promoted
			c.runUntil(c.now+int64(bound), c.allFit)
		}
		o.split = false
		o.stop()
		_ = doPromoteCluster(c, []string{""})
		c.runUntil(c.now+int64(bound), func() bool { return c.Records().RequestRev == 0 })
		if c.Records().FollowingRev != 0 {
			// The promotion was refused because WAL is missing. Resume the source cluster, so that
			// the missing WAL arrives before the next attempt.
			o.promote(o.lead, newCluster)
		}
	}
	if c.Records().FollowingRev != 0 {
		c.judge.fail("recovery: the standby cluster is not promoted: %s", c.unsettled())
	}
}

// resolveSplit ends a split brain between the two clusters. The cluster under test detects that the
// other cluster was promoted, and an operator decides which cluster's writes to keep.
func (c *Cluster) resolveSplit(bound time.Duration) bool {
	o := &c.other
	c.runUntil(c.now+int64(bound), func() bool { return c.Records().RequestRev == 0 })
	c.runUntil(c.now+int64(bound), func() bool { return c.Records().FollowingRev != 0 || c.Primary() != "" })
	if c.Records().FollowingRev == 0 && o.primary() != nil {
		if c.Records().PartnerRev == 0 {
			c.Order(ha.Order{Kind: ha.OrderPartner, Source: o.named()})
		}
		if !c.runUntil(c.now+int64(bound), func() bool { return c.Records().FollowingRev != 0 || o.primary() == nil }) {
			// A promoted cluster skips a fixed number of timelines. If the cluster under test has
			// since held more elections than that number, the timelines no longer show which
			// promotion came later. An alarm reports this case.
			p := ha.StatusOf("", c.Records()).Partner
			if p == nil || !p.Status.Writable || p.Newer {
				c.judge.fail("F6: both clusters accept writes although they can reach each other: %s", c.unsettled())
				return false
			}
			o.stop()
		}
	}
	for r := c.Records(); r.FollowingRev != 0 && len(r.Following.Addresses) == 0; r = c.Records() {
		decide := doFollowCluster
		if mix(c.opt.Seed)%3 == 0 {
			decide = doPromoteCluster
		}
		if !c.runUntil(c.now+int64(bound), func() bool { return c.Records().GrantRev != 0 }) {
			c.judge.fail("recovery: the cluster that was superseded has no main standby: %s", c.unsettled())
			return false
		}
		_ = decide(c, []string{"force"})
		c.runUntil(c.now+int64(bound), func() bool { return c.Records().RequestRev == 0 })
		if c.judge.broken != "" {
			return false
		}
	}
	return true
}

// allFit reports whether every member considers itself able to become primary.
func (c *Cluster) allFit() bool {
	return !slices.ContainsFunc(c.Records().Members, func(m ha.Member) bool { return m.Alive() && m.Status.Unfit != "" })
}
