// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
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

// slotCopyGrace is how long the standbys have to copy a slot before an alarm is raised. PostgreSQL's
// slot sync worker sleeps for up to half of this time.
const slotCopyGrace = time.Minute

// slotsAtRisk returns the text of AlarmSlotsAtRisk, or "". The "since" map records when each slot
// was first found missing on a standby. The second result is the updated map, for use in the next
// call.
func slotsAtRisk(uncopied map[string][]MemberID, since map[string]time.Time, now time.Time) (string, map[string]time.Time) {
	var overdue []string
	next := map[string]time.Time{}
	for slot, members := range uncopied {
		next[slot] = since[slot]
		if next[slot].IsZero() {
			next[slot] = now
		}
		if now.Sub(next[slot]) < slotCopyGrace {
			continue
		}
		overdue = append(overdue, fmt.Sprintf("%s (missing on %s)", slot, display.Names(members)))
	}
	slices.Sort(overdue)
	if len(overdue) == 0 {
		return "", next
	}
	return "a change of primary could lose these logical replication slots: " + strings.Join(overdue, "; "), next
}
