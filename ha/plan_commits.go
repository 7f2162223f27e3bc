// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"
)

// This file says what a plan does to commits by taking a standby away.

// planAbsence adds the risk of stopping a standby's server. The clause says how long the server is absent.
func (p *Plan) planAbsence(c *Cluster, m *Member, during string) {
	t := c.traits()
	switch {
	case t.arbitration.hasGroup() && m.Status.Group.Weight > 0 && !spared(c, m.Name):
		p.risk("writes are blocked %s, because the group has no majority without it", during)
		return
	case !counted(c.Rules, m.Name):
		return
	}
	leaves := func(name MemberID) bool { return name == m.Name || c.Member(name).given() }
	others := slices.DeleteFunc(c.confirmers(c.Grant.Holder), leaves)
	spare := func(name MemberID) bool { return !counted(c.Rules, name) }
	switch t.commitsWith(len(others)) {
	case commitsBlock:
		p.risk("writes are blocked %s, because too few other standbys can confirm them", during)
	case commitsDegrade:
		p.risk("%s", t.degradeRisk(len(others), during))
	default:
		if len(slices.DeleteFunc(others, spare)) < t.currentK {
			p.risk("commits wait for a few seconds, until another standby has joined the synchronous set")
		}
	}
}

// degradeRisk describes the commits of a primary that is left with too few standbys, and degrades.
func (t traits) degradeRisk(standbys int, during string) string {
	text := fmt.Sprintf("commits wait for up to %v (durability.degrade), and then ", t.degrade)
	if standbys > 0 {
		return text + fmt.Sprintf("need only %d of %d confirmations %s", standbys, t.k, during)
	}
	return text + fmt.Sprintf("need no confirmation %s, so a failure of the primary would need an operator and can lose them", during)
}

// whyNeeded says why a member's data is not spared.
func (c *Cluster) whyNeeded(m *Member) string {
	if c.traits().arbitration.hasGroup() {
		return fmt.Sprintf("the group has no majority without %s", m.Name)
	}
	holder := c.Grant.Holder
	others := without(c.confirmers(holder), m.Name)
	text := fmt.Sprintf("%s has the only copy besides %s's that the synchronous set relies on: %d of %d required other standbys can confirm commits",
		m.Name, holder, len(others), c.Settings.Durability.K)
	var states []string
	for i := range c.Members {
		if o := &c.Members[i]; o != m && o.Name != holder && !slices.Contains(others, o.Name) {
			states = append(states, string(o.Name)+" "+o.whyNotConfirming())
		}
	}
	if states != nil {
		text += " (" + strings.Join(states, ", ") + ")"
	}
	return text
}
