// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"strings"
)

// missingSlots returns the logical slots of one member that another member lacks.
func missingSlots(from, to *Member) []string {
	there := strings.Fields(to.Status.LogicalSlots)
	return slices.DeleteFunc(strings.Fields(from.Status.LogicalSlots), func(name string) bool { return slices.Contains(there, name) })
}

// planLogicalSlots lists in the plan the logical slots that exist on the primary but not on the
// target.
func (p *Plan) planLogicalSlots(c *Cluster, target MemberID) {
	from, to := c.Member(c.Reign.Holder), c.Member(target)
	if from == nil || to == nil {
		return
	}
	if missing := missingSlots(from, to); len(missing) > 0 {
		p.risk("%s lacks these logical replication slots of %s, so their subscribers have to be set up again: %s",
			target, from.Name, strings.Join(missing, ", "))
	}
}

// uncopiedSlots maps each logical slot of the primary to the successors that lack it. Successors that
// are not streaming are ignored, because other alarms report them.
func uncopiedSlots(c *Cluster, primary MemberID, successors []MemberID) (lacking map[string][]MemberID) {
	for _, name := range successors {
		m := c.Member(name)
		if !m.Alive() || !m.Status.Streaming || m.Down() {
			continue
		}
		for _, slot := range missingSlots(c.Member(primary), m) {
			if lacking == nil {
				lacking = map[string][]MemberID{}
			}
			lacking[slot] = append(lacking[slot], name)
		}
	}
	return lacking
}
