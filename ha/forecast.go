// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha/internal/alarms"
	"github.com/gausskit/gausskit/internal/readiness"
)

// FailoverForecast says what would happen if the primary failed now. It is the result of an election with
// [DefaultPolicy] on the members' latest reports. Under load, another standby may be ahead when the primary fails.
type FailoverForecast struct {
	// Successor is the member that would be promoted without an operator. It is empty if there is none.
	Successor MemberID `json:"successor,omitempty"`
	// Lossless is true if the successor would have every acknowledged write. Otherwise LossReason says why
	// not, and Behind is the WAL that it lacked at its last report.
	Lossless   bool       `json:"lossless"`
	LossReason LossReason `json:"lossReason,omitempty"`
	Behind     Bytes      `json:"behind,omitempty"`

	// Obstacle says why there is no successor.
	Obstacle string `json:"obstacle,omitempty"`
	// Intended is true if an operator has chosen the obstacle, such as a pause or the members' tags.
	Intended bool `json:"intended,omitempty"`
	// Limited is true if the obstacle is Settings.FailoverLimit.
	Limited bool `json:"limited,omitempty"`
	// DelaySeconds is how long the default failover limit would delay the failover.
	DelaySeconds float64 `json:"delaySeconds,omitempty"`

	// HostLostSeconds, ServerKilledSeconds and SwitchoverSeconds bound the time until the next confirmed
	// commit, provided that nothing else fails. They add up the timeouts, the delay and the estimated replay;
	// see [ExpectedOutage] for typical times. The first two are omitted if too few standbys would remain to
	// confirm commits, and all are omitted if there is no successor.
	HostLostSeconds     float64 `json:"hostLostSeconds,omitempty"`
	ServerKilledSeconds float64 `json:"serverKilledSeconds,omitempty"`
	SwitchoverSeconds   float64 `json:"switchoverSeconds,omitempty"`
}

// forecast returns nil unless the cluster has a writable primary that the managers would have to replace.
func (c *Cluster) forecast(primary *Member, wall int64) *FailoverForecast {
	serves := primary.Alive() && primary.Status.Writable && c.Reign.Promoted
	if !serves || !c.elects() || suspected(c) {
		return nil
	}
	p, limit := c.previewElection(previewOptions{wall: wall}), c.failoverLimit(c.Settings, wall)
	switch {
	case len(c.Members) == 1:
		return &FailoverForecast{Obstacle: "the cluster has no other member", Intended: true}
	case p.Chosen == "":
		return &FailoverForecast{Obstacle: p.obstacle(), Intended: p.allExcludedOnPurpose()}
	case c.Paused():
		return &FailoverForecast{Obstacle: "the cluster is paused", Intended: !c.Pause.Automatic, Limited: c.Pause.Automatic}
	case p.set.Approve:
		return &FailoverForecast{Obstacle: "the promotion of " + string(p.Chosen) + " would need an operator's approval", Intended: true}
	case p.set.Fencing == FenceStopped:
		return &FailoverForecast{Obstacle: "the fencing level allows only planned changes", Intended: true}
	case limit.refuses(p.Loss):
		return &FailoverForecast{Obstacle: fmt.Sprintf("failoverLimit is reached (automatic failovers within %v: %d)", p.set.FailoverWindow, limit.recent), Limited: true}
	}
	f := &FailoverForecast{Successor: p.Chosen, Lossless: p.Loss.Kind == LossSafe, Behind: p.Behind, DelaySeconds: limit.delay.Seconds()}
	_, f.LossReason = p.lossOf(p.c.Member(p.Chosen))
	f.setBounds(&p, limit.delay)
	return f
}

// allExcludedOnPurpose reports whether tags and downtimes exclude every standby.
func (p *preview) allExcludedOnPurpose() bool {
	for _, v := range p.Verdicts {
		if v.Member != p.c.Reign.Holder && !oneOf(v.Reason, ReasonNeverPromote, ReasonCascade, ReasonDowntime) {
			return false
		}
	}
	return true
}

// storeElection covers two election rounds of etcd with its default timeouts.
const storeElection = 4 * time.Second

// archiveAllowance covers the engine's timeouts for a WAL archive that does not respond.
const archiveAllowance = 10 * time.Second

// setBounds adds to Settings.Bound the waits that depend on the cluster's state.
func (f *FailoverForecast) setBounds(p *preview, delay time.Duration) {
	c, set := p.c, p.set
	set.Durability.Quorum = c.Reign.Quorum // the mode in effect
	bound, confirmers := set.Bound(), syncMembers{c: c, me: p.Chosen, slow: true}
	var replay, retries time.Duration
	confirming := 0
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == p.Chosen || confirmers.has(m) {
			replay = max(replay, m.Status.RecoveryTime)
		}
		if confirmers.has(m) && m.Status.Streaming && !m.warns(readiness.DetachBlocked) {
			confirming++
		}
		if m.Alive() && m.warns(readiness.PromotionBlocked) { // it may be elected first
			retries += bound.NodeCrash.Decide + set.PromoteLimit
		}
	}
	seconds := func(d time.Duration) float64 { return math.Ceil((d + replay + retries + archiveAllowance).Seconds()) }
	f.SwitchoverSeconds = seconds(bound.Switchover.Total())
	if confirming < set.Durability.K {
		if set.Durability.Degrade == 0 {
			return
		}
		delay += set.Durability.Degrade
	}
	if !f.Lossless && c.has(p.mayHaveMoreWAL) {
		delay += set.PromoteLimit
	}
	if c.Reign.FailSafe != nil {
		delay += set.TTL // the members' pledges must expire
	}
	if !c.Reign.Quorum {
		bound.NodeCrash.Detect += set.TTL // if the host also ran etcd's leader, the next leader restarts the lease
	}
	bound.NodeCrash.Detect += storeElection
	f.HostLostSeconds, f.ServerKilledSeconds = seconds(bound.NodeCrash.Total()+delay), seconds(bound.ServerCrash.Total()+delay)
}

func (f *FailoverForecast) summary() alarms.Forecast {
	if f == nil {
		return alarms.Forecast{}
	}
	return alarms.Forecast{Obstacle: f.Obstacle, Intended: f.Intended, Limited: f.Limited}
}
