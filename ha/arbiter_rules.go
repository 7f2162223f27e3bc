// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file lists what each arbitration supports and forbids, so that validation and plans need not
// name the modes.

// sharesData reports whether all members use one copy of the data.
func (a Arbitration) sharesData() bool { return a == ArbitrationStorage }

// supportsPartner reports whether the cluster can follow another one, or be replaced by it.
func (a Arbitration) supportsPartner() bool { return a != ArbitrationDCF }

func (a Arbitration) check() []string {
	var f faults
	f.add(a > ArbitrationStorage, "Arbitration %d: no such arbitration", a)
	return f
}

// arbitrationFaults lists the settings that the arbitration forbids.
func (s Settings) arbitrationFaults() (f faults) {
	switch s.Arbitration {
	case ArbitrationDCF:
		f.add(s.Durability != (Durability{}), "Durability: not allowed with Arbitration dcf, where the group's majority confirms commits")
		f.add(s.FailBack != (FailBack{}), "FailBack: not allowed with Arbitration dcf; set priorities on the DCF nodes instead")
		f.add(s.Fencing != FenceNone, "Fencing %v: not allowed with Arbitration dcf, where only a majority can commit", s.Fencing)
		f.add(s.Approve, "Approve: not allowed with Arbitration dcf, where the group elects its own leader")
		f.add(s.AskPrimary, "AskPrimary: not allowed with Arbitration dcf, where the group elects its own leader")
	case ArbitrationStorage:
		f.add(s.Durability != (Durability{}), "Durability: not allowed with Arbitration shared storage, which has a single copy of the data")
		f.add(s.FailBack != (FailBack{}), "FailBack: not allowed with Arbitration shared storage; set member priorities instead")
		f.add(s.Fencing != FenceNone, "Fencing %v: not allowed with Arbitration shared storage, which always fences at the storage", s.Fencing)
		f.add(s.AskPrimary, "AskPrimary: not allowed with Arbitration shared storage, where standbys do not detect failures")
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
		bad(c.Shadow, "Shadow: not allowed with Arbitration shared storage; start the managers without Shadow")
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
	return vouched(c, name) || confirmed(c, name)
}
