// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// Writes that a degraded primary acknowledged alone are protected by a mark in its asynchronous rule.
// The mark is stored before the first such write, and is removed with the rule.

// markedDegraded reports whether the rules show that a degraded primary may have the only copy of a
// write.
func markedDegraded(rules []SyncRule) bool {
	return slices.ContainsFunc(rules, func(r SyncRule) bool { return r.Degraded })
}

// withDegradedMark returns the rules with the mark on a primary's asynchronous rule, or nil if the mark
// is already there or no such rule exists.
func withDegradedMark(rules []SyncRule, primary MemberID) []SyncRule {
	i := slices.IndexFunc(rules, SyncRule{Primary: primary}.equal)
	if i < 0 || rules[i].Degraded {
		return nil
	}
	marked := slices.Clone(rules)
	marked[i].Degraded = true
	return marked
}

// degraded reports whether the last primary may have acknowledged writes alone because of
// Durability.Degrade. Managers of earlier releases write no mark, so the setting counts too.
func (c *Cluster) degraded(set Settings) bool {
	return markedDegraded(c.Rules) || (set.Durability.Degrade > 0 && len(c.Rules) > 0 && asynchronous(c.Rules))
}

// mayLackDegradedWrites reports whether nothing proves that a member has a degraded primary's writes.
// The primary's last published position is no proof, because it can be a heartbeat old.
func (e elector) mayLackDegradedWrites(m *Member) bool {
	return markedDegraded(e.c.Rules) && JudgeLoss(e.lossInput(m.Name)).Kind != LossSafe
}
