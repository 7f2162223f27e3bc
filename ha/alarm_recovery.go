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
// It offers a command that can lose writes only if a member is absent or has lost WAL.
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
		whose, wayOut := "their managers", "gausskit failover --force MEMBER"
		if len(absent) < len(awaited) {
			whose = "the manager of " + strings.Join(absent, ", ")
		}
		if c.Settings.Arbitration.databaseElects() {
			wayOut = "gausskit remove MEMBER"
		}
		steps = append(steps, fmt.Sprintf("start %s with this store. If one is lost, run %q, which can lose writes", whose, wayOut))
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
		return `run "gausskit start"`
	case c.Paused() && m.Name != c.Reign.Holder:
		return `run "gausskit resume", because standbys report no position during a pause`
	case m.Down():
		return fmt.Sprintf(`run "gausskit downtime %s --end", so that its server can start`, m.Name)
	case m.Status.Short != 0:
		return fmt.Sprintf("%s has lost WAL, as after a restore from a snapshot, so run %s with the member that has the most WAL, which can lose writes",
			m.Name, forceAny)
	}
	return fmt.Sprintf("the server of %s has yet to report the end of its WAL", m.Name)
}

const forceAny = `"gausskit failover --force MEMBER"`

// noPrimaryDataText describes a recovery that a standby without saved records began.
func noPrimaryDataText(standby MemberID) string {
	return fmt.Sprintf("the store has no records of this cluster, and %s has a standby's data and no saved records: "+
		"start the manager of the former primary. If that member is lost or already runs as a standby, compare the members' rows and run %s, which can lose writes", standby, forceAny)
}

// missingDataText describes a recovery in which the members that have another database, or none, may have had a
// later primary.
func missingDataText(database, withOther, withNone string) string {
	if withOther != "" {
		return fmt.Sprintf("the store was recovered with database %s, but another database is on %s, and may be the later one. "+
			`To keep that one, see "gausskit explain database-replaced". Otherwise run %s`, database, withOther, forceAny)
	}
	return fmt.Sprintf("the store was recovered, and the data of %s is missing, so the other members may lack later writes: "+
		"mount the volumes, and start every host that has data, including recently added members. If that data is lost, run %s with the member that has the most WAL, which can lose writes", withNone, forceAny)
}

// keepSideCommand returns the command that keeps the data of one side of a fork.
func keepSideCommand(side []*Member) string {
	if len(side) == 0 {
		return forceAny + " with a member that has not reported yet"
	}
	best := slices.MaxFunc(side, func(a, b *Member) int { return a.position().compare(b.position()) })
	return fmt.Sprintf(`"gausskit failover --force %s" to keep its data (timeline %d, up to %s)`, best.Name, best.position().timeline, best.position().lsn)
}

// twoHistoriesText asks the operator to choose a side of a fork.
func twoHistoriesText(one, other []*Member) string {
	return fmt.Sprintf("the members hold two different histories, because hosts or the store were restored from a snapshot; "+
		"both may have acknowledged writes, so compare their rows. No primary is chosen until you run either %s, or %s. The other side saves its WAL and is then overwritten",
		keepSideCommand(one), keepSideCommand(other))
}

// choiceFailedText asks the operator to choose again, because the chosen member's promotion was not recorded.
func choiceFailedText(chosen MemberID) string {
	return fmt.Sprintf("the members still hold two different histories, because %[1]s was chosen and did not complete its promotion; it may have acknowledged writes. "+
		`No primary is chosen until you start %[1]s and run "gausskit failover --force %[1]s" again. If it is lost, compare the rows of the other members and run %[2]s`, chosen, forceAny)
}

// promotedDataText describes a member that has the data of a promoted cluster, and is configured to follow its former source.
func promotedDataText(member MemberID, cluster, source string) string {
	return fmt.Sprintf("%[1]s has the data of a promoted cluster, and standbyOf would make it follow %[2]s and discard its writes. "+
		`To keep them: stop all managers, remove standbyOf from the member files, run "gausskit forget %[3]s", and start the former primary first. `+
		"To follow %[2]s: move the data directory of %[1]s away", member, source, cluster)
}

// otherDatabaseText describes a member whose database the store no longer names.
func otherDatabaseText(own, named string) string {
	return fmt.Sprintf("has this cluster's database %s, but the store names database %s, as after a lost store or an upgrade that was undone by force. "+
		`No data is overwritten. Run "gausskit explain database-replaced" to see how to keep either database`, own, named)
}

// cannotCreateText describes a member without data that may not create the cluster's database.
const cannotCreateText = "the cluster has no database, and this member does not create one, because a backup may exist. Start a member that has the data, " +
	"or add setup.restore to the member file and restart the member. For a new, empty database, set setup.create instead, and use an empty WAL archive"

// lostWALText returns the message that tells operators about a member's missing WAL.
func lostWALText(had LSN) string {
	return fmt.Sprintf("its server restarted with less WAL than before, when it had replayed up to %v; it is excluded from elections until it has followed a primary", had)
}
