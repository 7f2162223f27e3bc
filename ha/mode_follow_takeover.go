// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file handles servers that another tool, such as openGauss's gs_sdr, has configured for a
// standby cluster. An engine neither promotes such a server nor changes its upstream until it is
// allowed to take the server over.
//
// F9: a server may be taken over only while the records in the store determine the members' roles.
// That is the case if the cluster follows another cluster (so that no member is promoted), or if it
// was promoted to replace its partner. Each server is therefore always controlled by either the
// other tool or gausskit, even if only some members have a manager or a manager exits during the
// take-over.
//
// An engine that is not a [ServerTaker] never gets this permission. Its server is left unchanged,
// even if the engine reports that another tool has configured the server.

// problem returns a message if the engine cannot take the server over, and "" otherwise.
func (s *Self) problem(o *Observation) string {
	if !o.Untaken || s.CanTake {
		return ""
	}
	return "another tool has set the server up for a standby cluster, and this member's engine cannot take it over"
}

// takeOverStandby takes over a running standby once the cluster's leader has been taken over. Until
// then, the standby keeps the other tool's upstream.
func (d grantArbiter) takeOverStandby(up Upstream, lead *Member) {
	leaderTaken := lead != nil && !lead.Status.Untaken
	if !up.TakeOver || up.Address == "" || !d.in.View.Obs.Answers || !leaderTaken {
		return
	}
	d.startTakeOver(up)
}

// startTakeOver starts the take-over, which restarts the server.
func (d *decider) startTakeOver(up Upstream) {
	d.follow(Action{Upstream: up, Limit: d.set.PromoteLimit})
}

// takeOverMain takes over a main standby's server once the source cluster has been observed, or
// immediately if there is no source to follow.
func (d sourceArbiter) takeOverMain(up Upstream) {
	if up.TakeOver && (up.Address != "" || d.c.Following.held()) {
		d.startTakeOver(up)
	}
}

// takeOverNow takes over the server of a main standby that is about to be promoted.
func (d sourceArbiter) takeOverNow() {
	if d.engine.ready() {
		d.startTakeOver(Upstream{TakeOver: true})
	}
}
