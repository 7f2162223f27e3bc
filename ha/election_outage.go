// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/internal/outage"
)

// ExpectedOutage estimates how long writes would stop if the primary failed now. A value is omitted if
// it is unknown, or if writes would not resume without an operator or the failed member.
type ExpectedOutage struct {
	HostLostSeconds     float64 `json:"hostLostSeconds,omitempty"`     // the server and its manager fail together
	ServerKilledSeconds float64 `json:"serverKilledSeconds,omitempty"` // the server crashes, and its manager keeps running
}

// outlook returns the input of the estimates, given the primary's RecoveryTime.
func (c *Cluster) outlook(restart time.Duration) *outage.Cluster {
	set := c.Settings.WithDefaults()
	follows := func(m *Member) bool { // Streaming is already false when the primary has crashed
		s := &m.Status
		attached := s.State == StateStandby && s.Running && s.Upstream == c.Reign.Holder && !s.Dry
		return attached && m.Alive() && !m.cascades(c)
	}
	leads := func(m *Member) bool { return follows(m) && m.couldLead(c) && !m.Status.Lags && m.Status.Short == 0 }
	primary := c.Member(c.Reign.Holder)
	out := &outage.Cluster{
		Gauss:   primary != nil && primary.Status.ServerProduct == "openGauss",
		Restart: restart, Paused: c.Paused(), Elects: !c.Paused() && !set.Approve && rulesHold(c.Rules, c.Members, leads),
		Lossless: !asynchronous(c.Rules), Quorum: c.Reign.Quorum, K: set.Durability.K, Degrade: set.Durability.Degrade,
		LimitSet: c.Settings.RestartLimit != 0, RestartLimit: set.RestartLimit,
		SuspectAfter: set.SuspectAfter, ElectionWait: set.ElectionWait, TTL: set.TTL, Heartbeat: set.Heartbeat,
	}
	for i := range c.Members {
		if m := &c.Members[i]; follows(m) {
			out.Standbys = append(out.Standbys, outage.Standby{
				Replay:   m.Status.RecoveryTime,
				Leads:    leads(m),
				Confirms: !m.Status.Tags.NeverSync && m.Status.Unfit == "",
			})
		}
	}
	return out
}

// expectedOutage returns nil if there is no estimate for the primary.
func (c *Cluster) expectedOutage(primary *Member) *ExpectedOutage {
	if s := &primary.Status; !primary.Alive() || !s.Writable || s.State != StatePrimary || s.RecoveryTime == 0 {
		return nil
	}
	o, sessions := c.outlook(primary.Status.RecoveryTime), primary.Status.Usage.Connections
	if e := (ExpectedOutage{outage.Seconds(o.HostLost(sessions)), outage.Seconds(o.ServerKilled(sessions))}); e != (ExpectedOutage{}) {
		return &e
	}
	return nil
}

// given corrects the estimate for a lost host if the failover would be delayed or would not happen.
func (e *ExpectedOutage) given(f *FailoverForecast) *ExpectedOutage {
	switch {
	case e == nil || f == nil || e.HostLostSeconds == 0:
		return e
	case f.Successor == "":
		return &ExpectedOutage{ServerKilledSeconds: e.ServerKilledSeconds}
	}
	return &ExpectedOutage{e.HostLostSeconds + f.DelaySeconds, e.ServerKilledSeconds}
}

// sitsOut reports whether a member is the primary that has just crashed, and needs a long recovery to
// learn its position. An election does not wait for it, unless a synchronous rule requires its report.
func (c *Cluster) sitsOut(name MemberID, recovery time.Duration) bool {
	crashed := c.Reign.Holder == name && c.Reign.Released && c.Reign.Failure == FailureCrash
	return crashed && outage.Slow(recovery) && !asynchronous(c.Rules)
}

// setReplayDelays sets Candidate.ReplayDelay.
func (c *Cluster) setReplayDelays(able []Candidate) {
	delays := convert(able, func(x Candidate) time.Duration { return c.Member(x.Member).Status.RecoveryTime })
	outage.Delays(delays)
	for i, delay := range delays {
		able[i].ReplayDelay = delay
	}
}
