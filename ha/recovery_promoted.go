// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// The configuration of a promoted standby cluster often still names its source. When the store is
// empty and no saved records refill it, that configuration would turn the cluster into a standby
// cluster again, and the rewind would discard everything written since the promotion. So a member
// with such data is fenced until an operator decides.

// followsByConfig reports whether a member's configuration, rather than an operator's request, made
// this a standby cluster.
func (c *Cluster) followsByConfig() bool {
	f := &c.Following
	return c.FollowingRev != 0 && !f.held() && f.End == 0 && f.By == string(c.Identity.By)
}

// hasPromotedData reports whether this member's data may contain writes that the configured source
// cluster lacks. Following the source would discard them. Every promotion starts a new timeline, so
// a copy of the source's primary has no such writes while it is still on the source's timeline.
func (sr *storeRecovery) hasPromotedData() bool {
	c := sr.c
	o := &sr.in.View.Obs
	source := &sr.remote.source
	if sr.set.Arbitration.databaseElects() || !sr.session.recordsLoaded || o.Data != DataPresent {
		return false
	}
	if o.Unserved || o.Untaken {
		return false
	}
	saved := sr.savedRecords()
	if saved != nil && saved.Identity.SystemID != o.SystemID {
		saved = nil
	}
	if c.Identity.SystemID != "" {
		followed := sr.lastSave.Mark != 0 || (saved != nil && saved.FollowingRev != 0)
		ownTimeline := o.SystemID == c.Identity.SystemID && o.Role == RolePrimary && o.Timeline != c.Identity.Timeline
		return c.followsByConfig() && ownTimeline && !followed && !sr.jobStatus.replacesForeign()
	}
	switch {
	case sr.in.Self.Source == nil, saved != nil:
		return false
	case sr.state == StateStarting && source.Far.Address == "":
		return false // no standby cluster is created before the source answers
	case o.Role == RolePrimary:
		return o.Timeline != source.Far.Timeline
	}
	return source.Best.Writable && o.SystemID == source.Best.SystemID && o.Timeline > source.Best.Timeline
}

// fencePromotedData keeps the data of a promoted cluster from following the source cluster again. It
// overrides any trigger that would allow that.
func (sr *storeRecovery) fencePromotedData(t Trigger) Trigger {
	if t == TriggerClosing || t == TriggerShadow || !sr.hasPromotedData() {
		return t
	}
	switch state := sr.state; {
	case state == StateFenced:
		return TriggerSteady
	case (state == StateStarting || state == StateStandby) && !sr.server.mayWrite():
		return TriggerForeign
	}
	return t
}

// promotedDataAlarm explains why a member with a promoted cluster's data is fenced. It returns ""
// for any other member.
func (sr *storeRecovery) promotedDataAlarm() string {
	if sr.state != StateFenced || !sr.hasPromotedData() {
		return ""
	}
	source := &sr.c.Following.Source
	if sr.c.FollowingRev == 0 {
		source = sr.in.Self.Source
	}
	return promotedDataText(sr.in.Self.Name, source.Cluster)
}
