// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// RecoveryWait is a store recovery that waits for members.
type RecoveryWait struct {
	Restored        bool // the store had old records, instead of none
	By, Primary     string
	Term            uint64
	Paused, Stopped bool
	DatabaseElects  bool
	Members         []Awaited
}

// Awaited is a member that a store recovery waits for.
type Awaited struct {
	Name     string
	Reported bool // its manager is running with this store
	Writable bool // its server accepts writes, although it is not the last primary
	Down     bool // it is in downtime, so its manager does not start its server
	LostWAL  bool // it has less WAL than it had, so it reports no position
}

// String returns the text of the alarm. It offers a command that can lose writes only if a member is absent or has lost WAL.
func (w RecoveryWait) String() string {
	cause, saved := "the store was empty", fmt.Sprintf("term %d, primary %s", w.Term, w.Primary)
	if w.Restored {
		cause = "the store may have had older records than the databases"
	}
	if w.Term == 0 {
		saved = "before the first term"
	}
	var names, absent, steps []string
	for _, m := range w.Members {
		names = append(names, m.Name)
		if !m.Reported {
			absent = append(absent, m.Name)
		} else if step := w.step(m); !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	if len(absent) > 0 {
		whose, wayOut := "their managers", "gausskit failover --force MEMBER"
		if len(absent) < len(names) {
			whose = "the manager of " + strings.Join(absent, ", ")
		}
		if w.DatabaseElects {
			wayOut = "gausskit remove MEMBER"
		}
		steps = append(steps, fmt.Sprintf("start %s with this store. If one is lost, run %q, which can lose writes", whose, wayOut))
	}
	return fmt.Sprintf("%s and was refilled by %s (%s). Waiting for %s, which may have newer data: %s",
		cause, w.By, saved, strings.Join(names, ", "), strings.Join(steps, "; "))
}

// step says what keeps a running manager from reporting the end of its WAL.
func (w RecoveryWait) step(m Awaited) string {
	switch {
	case m.Writable:
		return fmt.Sprintf("the server of %s must stop accepting writes", m.Name)
	case w.Stopped:
		return `run "gausskit start"`
	case w.Paused && m.Name != w.Primary:
		return `run "gausskit resume", because standbys report no position during a pause`
	case m.Down:
		return fmt.Sprintf(`run "gausskit downtime %s --end", so that its server can start`, m.Name)
	case m.LostWAL:
		return fmt.Sprintf("%s has lost WAL, as after a restore from a snapshot, so run %s with the member that has the most WAL, which can lose writes", m.Name, forceAny)
	}
	return fmt.Sprintf("the server of %s has yet to report the end of its WAL", m.Name)
}

const forceAny = `"gausskit failover --force MEMBER"`

// NoPrimaryData describes a recovery that a standby without saved records began.
func NoPrimaryData(standby string) string {
	return fmt.Sprintf("the store has no records of this cluster, and %s has a standby's data and no saved records: "+
		"start the manager of the former primary. If that member is lost or already runs as a standby, compare the members' rows and run %s, which can lose writes", standby, forceAny)
}

// MissingData describes a recovery in which the members that have another database, or none, may have had a
// later primary.
func MissingData(database, withOther, withNone string) string {
	if withOther != "" {
		return fmt.Sprintf("the store was recovered with database %s, but another database is on %s, and may be the later one. "+
			`To keep that one, see "gausskit explain database-replaced". Otherwise run %s`, database, withOther, forceAny)
	}
	return fmt.Sprintf("the store was recovered, and the data of %s is missing, so the other members may lack later writes: "+
		"mount the volumes, and start every host that has data, including recently added members. If that data is lost, run %s with the member that has the most WAL, which can lose writes", withNone, forceAny)
}

// Side is the member with the most WAL on one side of a fork. It is zero if no member of that side has reported.
type Side struct {
	Member   string
	Timeline uint32
	End      wal.LSN
}

// command returns the command that keeps this side's data.
func (s Side) command() string {
	if s.Member == "" {
		return forceAny + " with a member that has not reported yet"
	}
	return fmt.Sprintf(`"gausskit failover --force %s" to keep its data (timeline %d, up to %s)`, s.Member, s.Timeline, s.End)
}

// TwoHistories asks the operator to choose a side of a fork.
func TwoHistories(one, other Side) string {
	return fmt.Sprintf("the members hold two different histories, because hosts or the store were restored from a snapshot; "+
		"both may have acknowledged writes, so compare their rows. No primary is chosen until you run either %s, or %s. The other side saves its WAL and is then overwritten",
		one.command(), other.command())
}

// ChoiceFailed asks the operator to choose again, because the chosen member's promotion was not recorded.
func ChoiceFailed(chosen string) string {
	return fmt.Sprintf("the members still hold two different histories, because %[1]s was chosen and did not complete its promotion; it may have acknowledged writes. "+
		`No primary is chosen until you start %[1]s and run "gausskit failover --force %[1]s" again. If it is lost, compare the rows of the other members and run %[2]s`, chosen, forceAny)
}

// PromotedData describes a member that has the data of a promoted cluster, and is configured to follow its former source.
func PromotedData(member, cluster, source string) string {
	return fmt.Sprintf("%[1]s has the data of a promoted cluster, and standbyOf would make it follow %[2]s and discard its writes. "+
		`To keep them: stop all managers, remove standbyOf from the member files, run "gausskit forget %[3]s", and start the former primary first. `+
		"To follow %[2]s: move the data directory of %[1]s away", member, source, cluster)
}

// OtherDatabase describes a member whose database the store no longer names.
func OtherDatabase(own, named string) string {
	return fmt.Sprintf("has this cluster's database %s, but the store names database %s, as after a lost store or an upgrade that was undone by force. "+
		`No data is overwritten. Run "gausskit explain database-replaced" to see how to keep either database`, own, named)
}

// CannotCreate describes a member without data that may not create the cluster's database.
const CannotCreate = "the cluster has no database, and this member does not create one, because a backup may exist. Start a member that has the data, " +
	"or add setup.restore to the member file and restart the member. For a new, empty database, set setup.create instead, and use an empty WAL archive"

// LostWAL returns the message that tells operators about a member's missing WAL.
func LostWAL(had wal.LSN) string {
	return fmt.Sprintf("its server restarted with less WAL than before, when it had replayed up to %v; it is excluded from elections until it has followed a primary", had)
}
