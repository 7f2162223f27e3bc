// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// recoveryWaitText describes a store recovery that waits for members.
func (c *Cluster) recoveryWaitText(awaited []MemberID) string {
	cause, saved := "the store was empty", fmt.Sprintf("term %d, primary %s", c.Reign.Term, c.Reign.Holder)
	if c.Recovery.Restored {
		cause = "the store may have had older records than the databases"
	}
	if c.Reign.Term == 0 {
		saved = "before the first term"
	}
	var absent, steps []string
	for _, name := range awaited {
		if m := c.Member(name); !c.reported(m) {
			absent = append(absent, string(name))
		} else if step := c.recoveryStep(m); !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	if len(absent) > 0 {
		steps = append(steps, fmt.Sprintf("no manager of %s has reported to this store", strings.Join(absent, ", ")))
	}
	return fmt.Sprintf("%s and was refilled by %s (%s). Waiting for %s, which may have newer data: %s",
		cause, c.Recovery.By, saved, display.Names(awaited), strings.Join(steps, "; "))
}

// recoveryStep says what keeps a running manager from reporting the end of its WAL.
func (c *Cluster) recoveryStep(m *Member) string {
	switch {
	case c.rivalsHolder(m):
		return fmt.Sprintf("the server of %s must stop accepting writes", m.Name)
	case c.Pause.Stopped:
		return "the cluster is stopped"
	case c.Paused() && m.Name != c.Reign.Holder:
		return "standbys report no position during a pause"
	case m.Down():
		return fmt.Sprintf("%s is in downtime, so its server is not started", m.Name)
	case m.Status.Short != 0:
		return fmt.Sprintf("%s has lost WAL, as after a restore from a snapshot", m.Name)
	}
	return fmt.Sprintf("the server of %s has yet to report the end of its WAL", m.Name)
}

// noPrimaryDataText describes a recovery that a standby without saved records began.
func noPrimaryDataText(standby MemberID) string {
	return fmt.Sprintf("the store has no records of this cluster, and %s has a standby's data and no saved records", standby)
}

// missingDataText describes a recovery in which the members that have another database, or none, may have had a
// later primary.
func missingDataText(database, withOther, withNone string) string {
	if withOther != "" {
		return fmt.Sprintf("the store was recovered with database %s, but another database is on %s, and may be the later one", database, withOther)
	}
	return fmt.Sprintf("the store was recovered, and the data of %s is missing, so the other members may lack later writes", withNone)
}

// sideText names the best member of one side of a fork.
func sideText(side []*Member) string {
	if len(side) == 0 {
		return "a member that has not reported yet"
	}
	best := slices.MaxFunc(side, func(a, b *Member) int { return a.position().compare(b.position()) })
	return fmt.Sprintf("%s (timeline %d, up to %s)", best.Name, best.position().timeline, best.position().lsn)
}

// twoHistoriesText asks the operator to choose a side of a fork.
func twoHistoriesText(one, other []*Member) string {
	choice := fmt.Sprintf("%s, or of %s", sideText(one), sideText(other))
	if len(one)+len(other) == 0 {
		choice = "one side; no member has reported its position yet"
	}
	return fmt.Sprintf("the members hold two different histories, because hosts or the store were restored from a snapshot; "+
		"both may have acknowledged writes. No primary is chosen until an operator keeps the data of %s. The other side saves its WAL and is then overwritten", choice)
}

// choiceFailedText asks the operator to choose again, because the chosen member's promotion was not recorded.
func choiceFailedText(chosen MemberID) string {
	return fmt.Sprintf("the members still hold two different histories, because %[1]s was chosen and did not complete its promotion; it may have acknowledged writes", chosen)
}

// promotedDataText describes a member that has the data of a promoted cluster, and is configured to follow its former source.
func promotedDataText(member MemberID, source string) string {
	return fmt.Sprintf("%[1]s has the data of a promoted cluster, and standbyOf would make it follow %[2]s and discard its writes", member, source)
}

// otherDatabaseText describes a member whose database the store no longer names.
func otherDatabaseText(own, named string) string {
	return fmt.Sprintf("has this cluster's database %s, but the store names database %s, as after a lost store or an upgrade that was undone by force. "+
		"No data is overwritten", own, named)
}

// cannotCreateText describes a member without data that may not create the cluster's database.
const cannotCreateText = "the cluster has no database, and this member does not create one, because a backup may exist"

// lostWALText returns the message that tells operators about a member's missing WAL.
func lostWALText(had LSN) string {
	return fmt.Sprintf("its server restarted with less WAL than before, when it had replayed up to %v; it is excluded from elections until it has followed a primary", had)
}
