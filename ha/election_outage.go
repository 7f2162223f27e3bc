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
	// HostHungSeconds is set for two hosts with fence devices, where a host that hangs must be powered off first.
	// HostLostSeconds then applies to a power loss.
	HostHungSeconds float64 `json:"hostHungSeconds,omitempty"`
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
	primary, t := c.Member(c.Reign.Holder), c.traits()
	out := &outage.Cluster{
		Gauss:   primary != nil && primary.Status.ServerProduct == "openGauss",
		Restart: restart, Paused: c.Paused(), Elects: !c.Paused() && !set.Approve && rulesHold(c.Rules, c.Members, leads),
		Lossless: !asynchronous(c.Rules), Quorum: t.quorum, K: t.k, Degrade: t.degrade,
		LimitSet: c.Settings.RestartLimit != 0, RestartLimit: set.RestartLimit,
		SuspectAfter: set.SuspectAfter, ElectionWait: set.ElectionWait, TTL: set.TTL, Heartbeat: set.Heartbeat,
	}
	for i := range c.Members {
		if m := &c.Members[i]; follows(m) {
			out.FenceTimeout = max(out.FenceTimeout, m.fenceTimeout())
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
func (c *Cluster) expectedOutage(primary *Member, wall int64) *ExpectedOutage {
	s := &primary.Status
	if !primary.Alive() || !s.Writable || !oneOf(s.State, StatePrimary, StateLeading) || s.RecoveryTime == 0 {
		return nil
	}
	var hostLost, hostHung, serverKilled time.Duration
	switch a := c.Settings.Arbitration; {
	case a.hasGroup():
		hostLost = c.groupOutage(primary)
		serverKilled = hostLost // the followers notice only the silence
	case a.sharesData():
		o := c.poolOutlook(primary, wall)
		hostLost, serverKilled = o.HostLost(), o.ServerKilled()
	default:
		o := c.outlook(s.RecoveryTime)
		hostLost, serverKilled = o.HostLost(s.Usage.Connections), o.ServerKilled(s.Usage.Connections)
		hostHung = o.HostHung(s.Usage.Connections)
	}
	if hostLost == 0 && serverKilled == 0 {
		return nil
	}
	return &ExpectedOutage{outage.Seconds(hostLost), outage.Seconds(serverKilled), outage.Seconds(hostHung)}
}

// groupOutage returns how long a DCF group would need to replace its leader, or 0 if the other nodes are no majority.
func (c *Cluster) groupOutage(leader *Member) time.Duration {
	votes, electable := 0, false
	var replay time.Duration
	for i := range c.Members {
		m := &c.Members[i]
		if m == leader || !m.Alive() || !m.Status.Running || !m.Status.Group.Majority {
			continue
		}
		votes += m.Status.Group.Weight
		if m.Status.Group.Role == GroupFollower { // any of them can win
			electable, replay = true, max(replay, m.Status.RecoveryTime)
		}
	}
	if !electable || votes < leader.Status.Group.quorum() {
		return 0
	}
	return leader.Status.RecoveryTime + replay
}

// poolOutlook returns the input of the estimates on shared storage.
func (c *Cluster) poolOutlook(primary *Member, wall int64) *outage.Pool {
	set := c.Settings.WithDefaults()
	succeeds := func(m *Member) bool { return m != primary && judgeSharing(c, m, false) == ReasonEligible }
	automatic := !c.Paused() && !set.Approve && !c.failoverLimit(c.Settings, wall).refuses(Loss{Kind: LossSafe})
	return &outage.Pool{
		Restart: primary.Status.RecoveryTime, Paused: c.Paused(), Elects: automatic && c.has(succeeds),
		Fences:       c.has(func(m *Member) bool { return succeeds(m) && !m.Status.Storage.CannotFence }),
		RestartLimit: set.RestartLimit, TTL: set.TTL, Heartbeat: set.Heartbeat,
	}
}

// given corrects the estimate for a lost host if the failover would be delayed or would not happen.
func (e *ExpectedOutage) given(f *FailoverForecast) *ExpectedOutage {
	switch {
	case e == nil || f == nil || e.HostLostSeconds == 0:
		return e
	case f.Successor == "":
		return &ExpectedOutage{ServerKilledSeconds: e.ServerKilledSeconds}
	}
	delayed := *e
	delayed.HostLostSeconds += f.DelaySeconds
	if e.HostHungSeconds != 0 {
		delayed.HostHungSeconds += f.DelaySeconds
	}
	return &delayed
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
