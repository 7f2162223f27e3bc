// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/internal/fields"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// This file defines the arbitrations, and lists what each supports and forbids, so that validation and
// plans need not name the modes.

// Arbitration selects the mechanism that decides which member accepts writes.
type Arbitration uint8

// The arbitration modes.
const (
	// ArbitrationGrant means that the leader lock in the store determines the primary. The lock is
	// protected by its holder's lease or by its synchronous standbys; see [Durability].
	ArbitrationGrant Arbitration = iota
	// ArbitrationDCF means that the servers form a group that elects its own leader by majority vote,
	// as openGauss does with DCF. Managers start servers, publish the result of elections, and
	// execute requests. Tags, probes and downtimes affect only those requests, not the group's own
	// elections. If no member has data, one creates the database and leads alone until a majority
	// has a copy.
	ArbitrationDCF
	// ArbitrationStorage means that all members share one database on shared storage, as openGauss
	// does with DSS and DMS. The server that owns the database's lock ([LockReformer]) becomes the
	// primary, and the others run as standbys. Managers maintain the storage's member list, fence
	// lost members off from the storage, and then move the lock. See [StorageMember].
	ArbitrationStorage
)

var arbitrationNames = [...]string{"grant", "dcf", "shared storage"} // read-only

// String returns the name of the arbitration mode in lower case.
func (a Arbitration) String() string { return enum.StoredName(a, arbitrationNames[:]) }

// MarshalText returns the same text as String.
func (a Arbitration) MarshalText() ([]byte, error) { return enum.Marshal(a, arbitrationNames[:]) }

// UnmarshalText parses the text that String returns.
func (a *Arbitration) UnmarshalText(text []byte) error {
	return enum.Unmarshal(a, arbitrationNames[:], text)
}

// sharesData reports whether all members use one copy of the data.
func (a Arbitration) sharesData() bool { return a == ArbitrationStorage }

// hasGroup reports whether the servers form a DCF group.
func (a Arbitration) hasGroup() bool { return a == ArbitrationDCF }

// supportsPartner reports whether the cluster can follow another one, or be replaced by it.
func (a Arbitration) supportsPartner() bool { return a != ArbitrationDCF }

func (a Arbitration) check() []string {
	var f fields.Faults
	f.Report(a > ArbitrationStorage, "Arbitration %d: no such arbitration", a)
	return f
}

// arbitrationFaults lists the settings that the arbitration forbids.
func (s Settings) arbitrationFaults() (f fields.Faults) {
	switch s.Arbitration {
	case ArbitrationDCF:
		f.Report(s.Durability != (Durability{}), "Durability: not allowed with Arbitration dcf, where the group's majority confirms commits")
		f.Report(s.FailBack != (FailBack{}), "FailBack: not allowed with Arbitration dcf; set priorities on the DCF nodes instead")
		f.Report(s.Fencing != FenceNone, "Fencing %v: not allowed with Arbitration dcf, where only a majority can commit", s.Fencing)
		f.Report(s.Approve, "Approve: not allowed with Arbitration dcf, where the group elects its own leader")
		f.Report(s.AskPrimary, "AskPrimary: not allowed with Arbitration dcf, where the group elects its own leader")
	case ArbitrationStorage:
		f.Report(s.Durability != (Durability{}), "Durability: not allowed with Arbitration shared storage, where the cluster has a single copy of the data")
		f.Report(s.FailBack != (FailBack{}), "FailBack: not allowed with Arbitration shared storage; set member priorities instead")
		f.Report(s.Fencing != FenceNone, "Fencing %v: not allowed with Arbitration shared storage, which always fences at the storage", s.Fencing)
		f.Report(s.AskPrimary, "AskPrimary: not allowed with Arbitration shared storage, where standbys do not detect failures")
	}
	return f
}

// checkArbitration reports the parts of the configuration that the arbitration forbids.
func (c *Config) checkArbitration(bad func(wrong bool, format string, args ...any)) {
	if c.Settings.Arbitration == ArbitrationDCF {
		_, ok := c.Engine.(GroupMember)
		bad(c.Engine != nil && !ok, "settings: Arbitration dcf: the engine does not support this mode")
		bad(c.Shadow, "Shadow: not allowed with Arbitration dcf, where the database elects its leader; start the managers without Shadow")
		bad(c.Watchdog != nil && c.WatchdogMode != WatchdogOff, "Watchdog: not allowed with Arbitration dcf, where writes do not depend on a lease")
	}
	if c.Settings.Arbitration == ArbitrationStorage {
		_, ok := c.Engine.(StorageMember)
		bad(c.Engine != nil && !ok, "settings: Arbitration shared storage: the engine does not support this mode")
		bad(c.Watchdog != nil && c.WatchdogMode != WatchdogOff, "Watchdog: not allowed with Arbitration shared storage, where writes do not depend on a lease")
	}
}

// spared reports whether a member's data can be discarded safely. That is the case if enough other
// standbys confirm writes, or if the synchronous rules guarantee that other members have every
// confirmed write.
func spared(c *Cluster, name MemberID) bool {
	switch c.Settings.Arbitration {
	case ArbitrationDCF:
		return groupSpared(c, name)
	case ArbitrationStorage:
		return true // the member has no data of its own
	}
	return expendable(c, name) || confirmed(c, name)
}

// judgeLead returns why the database could not make a member its primary in place of the current one, or
// ReasonEligible.
func judgeLead(c *Cluster, m *Member, force bool) Reason {
	switch {
	case m.Name == c.Grant.Holder:
		return ReasonIsPrimary
	case c.Settings.Arbitration == ArbitrationStorage:
		return judgeStorageLead(c, m, force)
	}
	return judgeGroupLead(c, m, force)
}

// handOverSteps describes how the database moves its primary role.
func (a Arbitration) handOverSteps(from, to MemberID) []string {
	if a == ArbitrationStorage {
		return []string{
			fmt.Sprintf("%s asks the server of %s to hand over", to, from),
			fmt.Sprintf("the server of %s becomes a standby and passes the database's primary lock to %s; no data is copied", from, to),
		}
	}
	return []string{
		fmt.Sprintf("%s asks the group to elect it", to),
		fmt.Sprintf("the server of %s exits when it loses the leadership, and its manager restarts it", from),
	}
}

const noFailover = "the database elects its leader itself"

// noLeader returns why a database that chooses its own primary accepts no switchover while it has no primary.
func (a Arbitration) noLeader() string {
	if a == ArbitrationStorage {
		return "there is no primary to switch over from; request a failover"
	}
	return "the group has no leader"
}
