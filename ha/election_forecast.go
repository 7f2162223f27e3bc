// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/pair/turns"
)

// FailoverForecast says what would happen if the primary failed now. It is the result of an election
// on the members' latest reports. Under load, another standby may be ahead when the primary fails.
type FailoverForecast struct {
	// Successor is the member that would be promoted without an operator. It is empty if there is none.
	Successor MemberID `json:"successor,omitempty"`
	// Candidates is set if a custom [Policy] would choose among several members, and the reader does not have
	// that policy; see [Node.Admin]. Successor is then only the choice of [DefaultPolicy].
	Candidates []MemberID `json:"candidates,omitempty"`
	// LastResort is true if the successor has damaged indexes, and would be promoted because no other member can be.
	LastResort bool `json:"lastResort,omitempty"`
	// Despite is any other defect that the successor's engine overlooks once no other member has been elected, such
	// as paused replay; see [Observation].UnfitFor.
	Despite string `json:"despite,omitempty"`
	// Blockers lists the members that confirm commits, but cannot be promoted. If one of them has more WAL than
	// all candidates when the primary fails, the failover needs an operator.
	Blockers []MemberID `json:"blockers,omitempty"`
	// Lossless is true if the successor would have every acknowledged write. Otherwise LossReason says why
	// not, and Behind is the WAL that it lacked at its last report.
	Lossless   bool       `json:"lossless"`
	LossReason LossReason `json:"lossReason,omitempty"`
	Behind     Bytes      `json:"behind,omitempty"`

	// Obstacle says why there is no successor.
	Obstacle string `json:"obstacle,omitempty"`
	// Intended is true if an operator has chosen the obstacle, such as a pause, the members' tags, or a store with two voters.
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
func (c *Cluster) forecast(primary *Member, wall int64, policy Policy) *FailoverForecast {
	serves := primary.Alive() && primary.Status.Writable && c.Reign.Promoted
	if !serves || !c.elects() || suspected(c) {
		return nil
	}
	o := previewOptions{wall: wall, policy: policy}
	p, limit := c.previewElection(o), c.failoverLimit(c.Settings, wall)
	for _, o.waited = range c.lastResortDelays() {
		if p.Chosen != "" {
			break
		}
		p = c.previewElection(o)
	}
	switch {
	case len(c.Members) == 1 && c.awaitsFormerMembers():
		return &FailoverForecast{Obstacle: notJoinedText}
	case len(c.Members) == 1:
		return &FailoverForecast{Obstacle: "the cluster has no other member", Intended: true}
	case p.Chosen == "" && slices.ContainsFunc(p.Verdicts, func(v Verdict) bool { return v.Reason == ReasonChecking }):
		return &FailoverForecast{Obstacle: p.obstacle() + "; a failover would wait for the end of a check"}
	case p.Chosen == "":
		return &FailoverForecast{Obstacle: p.obstacle(), Intended: p.allExcludedOnPurpose()}
	case c.Paused():
		return &FailoverForecast{Obstacle: "the cluster is paused", Intended: !c.Pause.Automatic, Limited: c.Pause.Automatic}
	case p.set.Approve:
		return &FailoverForecast{Obstacle: "the promotion of " + string(p.Chosen) + " would need an operator's approval", Intended: true}
	case p.set.Fencing == FenceStopped:
		return &FailoverForecast{Obstacle: "the fencing level allows only planned changes", Intended: true}
	case needsPromises(p.c) && !suspected(p.c):
		return &FailoverForecast{Obstacle: "a second standby must confirm the primary's failure, and its server does not respond"}
	case limit.refuses(p.Loss):
		return &FailoverForecast{
			Obstacle: fmt.Sprintf("failoverLimit is reached (automatic failovers within %v: %d)", p.set.FailoverWindow, limit.recent),
			Limited:  true,
		}
	}
	if f := c.traits().storeObstacle(primary.Name, c.Member(p.Chosen)); f != nil {
		return f
	}
	f := &FailoverForecast{Successor: p.Chosen, Lossless: p.Loss.Kind == LossSafe, Behind: p.Behind, DelaySeconds: limit.delay.Seconds()}
	_, f.LossReason = p.lossOf(p.c.Member(p.Chosen))
	successor := c.Member(p.Chosen)
	f.LastResort, f.Blockers = successor.isLastResort(), p.c.namesOf(p.mayBlock)
	if successor.Status.UnfitFor != 0 {
		f.Despite = successor.Status.Unfit
	}
	f.setBounds(&p, limit.delay, successor.lastResortDelay())
	if p.c.hidesPolicy(policy) {
		f.setCandidates(&p)
	}
	return f
}

// mayBlock reports whether a member that cannot be promoted could report the furthest position, which
// would exclude all others; see ReasonBehindSeen.
func (p *preview) mayBlock(m *Member) bool {
	counts := confirming(p.c.Rules) && p.final(m) && m.Status.Streaming && !m.cascades(p.c)
	return counts && m.Name != p.Chosen && !m.couldLead(p.c) && m.lastResortDelay() == 0
}

// setCandidates lists the members that an unknown policy could choose, and assumes the largest of their
// losses. It changes the positions in the preview.
func (f *FailoverForecast) setCandidates(p *preview) {
	p.catchUp()
	for i, v := range p.elect("").Verdicts {
		outranked := v.Reason == ReasonCoolDown && !p.cooling(p.Chosen) // by any policy
		if outranked || !oneOf(v.Reason, ReasonChosen, ReasonEligible, ReasonCoolDown) {
			continue
		}
		f.Candidates = append(f.Candidates, v.Member)
		if asynchronous(p.c.Rules) {
			f.Behind = max(f.Behind, p.Verdicts[i].Behind)
		}
	}
	if len(f.Candidates) < 2 {
		f.Candidates = nil
	}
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
func (f *FailoverForecast) setBounds(p *preview, delay, lastResort time.Duration) {
	c, set := p.c, p.set
	t := c.traits().afterPromotion()
	set.Durability.Quorum = t.quorum
	bound, confirmers := set.Bound(), syncMembers{c: c, me: p.Chosen, slow: true}
	var replay, retries time.Duration
	confirming := 0
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == p.Chosen || confirmers.has(m) {
			replay = max(replay, m.Status.RecoveryTime)
		}
		if confirmers.has(m) && m.Status.receivesWAL() && !m.warns(readiness.DetachBlocked) {
			confirming++
		}
		if m.Alive() && m.warns(readiness.PromotionBlocked) { // it may be elected first
			retries += bound.NodeCrash.Decide + set.PromoteLimit
		}
	}
	seconds := func(d time.Duration) float64 { return math.Ceil((d + replay + retries + archiveAllowance).Seconds()) }
	f.SwitchoverSeconds = seconds(bound.Switchover.Total())
	switch t.commitsWith(confirming) {
	case commitsBlock:
		return
	case commitsDegrade:
		delay += t.degrade
	}
	if !f.Lossless && c.has(p.mayHaveMoreWAL) {
		delay += set.PromoteLimit
	}
	if lastResort != 0 {
		delay += lastResort + bound.NodeCrash.Decide // the first election fails
	}
	if c.Reign.FailSafe != nil {
		delay += set.TTL // the members' pledges must expire
	}
	if !t.quorum {
		bound.NodeCrash.Detect += set.TTL // if the host also ran etcd's leader, the next leader restarts the lease
	}
	bound.NodeCrash.Detect += storeElection
	if timeout := c.Member(p.Chosen).fenceTimeout(); timeout != 0 { // the store stops until the host is off
		bound.NodeCrash.Detect += turns.Latest(timeout)
	}
	f.HostLostSeconds, f.ServerKilledSeconds = seconds(bound.NodeCrash.Total()+delay), seconds(bound.ServerCrash.Total()+delay)
}
