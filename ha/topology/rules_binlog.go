// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"time"
)

// binlogRules apply to MySQL and MariaDB.
func binlogRules() []rule {
	return []rule{
		{MixedLogFormats, Notice, "Replicas of one parent write their binary logs in different formats.",
			"Set binlog_format=ROW on all members, so that each can follow any other.",
			"StatementAndMixedLoggingReplicasStructureWarning StatementAndRowLoggingReplicasStructureWarning " +
				"MixedAndRowLoggingReplicasStructureWarning", mixedLogFormats},
		{NoLoggingReplicas, Notice, "A server has several replicas, and none logs what it applies.",
			"Enable log_bin and log_replica_updates, so that the others can follow a promoted replica.",
			"NoLoggingReplicasStructureWarning", noLoggingReplicas},
		{NoGTID, Notice, "A replica connects by file and position.",
			"Replicate by GTID. Without it, the replica cannot be moved or promoted.",
			"NoFailoverSupportStructureWarning", noGTID},
		{MixedGTIDModes, Notice, "A replica's gtid_mode differs from its parent's.",
			"Finish the change to gtid_mode=ON on all members.",
			"DifferentGTIDModesStructureWarning", mixedGTIDModes},
		{WritableAtStart, Notice, "Servers would accept writes after a restart, even if another primary exists by then.",
			"Set super_read_only (MariaDB: read_only) in the option file of every member.",
			"", writableAtStart},
		{DuplicateServerID, Warning, "Two replicas of one parent, or a replica and its parent, have the same server_id.",
			"Give each member its own server_id. Otherwise they disconnect each other or skip transactions.",
			"", duplicateServerID},
		{FilteredReplica, Notice, "A replica has replication filters, so it holds only part of the data.",
			"Remove the filters and rebuild it if it should be a candidate for promotion.",
			"", filteredReplica},
		{SeveralSources, Notice, "A replica has more than one source. Only the channel within the cluster is analyzed and changed.",
			"Remove the other channels with RESET REPLICA ALL FOR CHANNEL if it should be a candidate for promotion.",
			"", severalSources},
		{LeftoverSource, Notice, "The primary has a replication channel that does not come from a co-primary.",
			"Remove it with RESET REPLICA ALL. A restart would start it.",
			"", leftoverSource},
		{ShortRetryWindow, Notice, "Replicas stop reconnecting after less than an hour without their source.",
			"Raise SOURCE_RETRY_COUNT with CHANGE REPLICATION SOURCE on each of them.",
			"", shortRetryWindow},
	}
}

func (n *node) logsApplied() bool { return n.Binlog != nil && n.Binlog.Enabled && n.Binlog.LogsApplied }

func mixedLogFormats(n *node) finding {
	var formats []string
	for _, c := range n.children {
		if c.logsApplied() && !slices.Contains(formats, c.Binlog.Format) {
			formats = append(formats, c.Binlog.Format)
		}
	}
	if len(formats) < 2 {
		return finding{}
	}
	statement, mixed := slices.Contains(formats, "STATEMENT"), slices.Contains(formats, "MIXED")
	return found("Its replicas log in the formats %s.", list(formats, ", ")).with(n.children...).named(statement && mixed, statement)
}

func noLoggingReplicas(n *node) finding {
	mayLog := func(c *node) bool { return c.Binlog == nil || c.logsApplied() }
	if len(n.children) < 2 || slices.ContainsFunc(n.children, mayLog) {
		return finding{}
	}
	return found("None of its %s logs what it applies.", count(len(n.children), "replica")).with(n.children...)
}

func noGTID(n *node) finding {
	if !n.linked() || n.Binlog == nil || n.Binlog.UsesGTID {
		return finding{}
	}
	return found("The replica does not connect by GTID.")
}

func mixedGTIDModes(n *node) finding {
	if n.parent == nil || n.Binlog == nil || n.parent.Binlog == nil || n.Binlog.GTIDMode == n.parent.Binlog.GTIDMode {
		return finding{}
	}
	return found("gtid_mode is %s, but %s on the parent.", n.Binlog.GTIDMode, n.parent.Binlog.GTIDMode).with(n.parent)
}

// membersWith returns the members whose binary log settings match, excluding members of replication
// groups. It returns results only if n is the primary, so that a setting shared by many members is
// reported once.
func (n *node) membersWith(match func(*Binlog) bool) (members []*node, addresses string) {
	if !n.isMain() || len(n.tree.nodes) == 1 {
		return nil, ""
	}
	var names []string
	for _, m := range n.tree.nodes {
		if m.Binlog != nil && m.Group == nil && match(m.Binlog) {
			members, names = append(members, m), append(names, m.Address)
		}
	}
	return members, list(names, ", ")
}

func writableAtStart(n *node) finding {
	members, addresses := n.membersWith(func(b *Binlog) bool { return b.WritableAtStart })
	if len(members) == 0 {
		return finding{}
	}
	return found("%s would start writable: %s.", count(len(members), "server"), addresses).with(members...)
}

func shortRetryWindow(n *node) finding {
	members, addresses := n.membersWith(func(b *Binlog) bool { return b.RetryWindow > 0 && b.RetryWindow < time.Hour })
	if len(members) == 0 {
		return finding{}
	}
	return found("%s would give up reconnecting, the first after %s: %s.",
		count(len(members), "replica"), members[0].Binlog.RetryWindow, addresses).with(members...)
}

func duplicateServerID(n *node) finding {
	if n.Binlog == nil || len(n.children) == 0 {
		return finding{}
	}
	owners := map[uint32]*node{n.Binlog.ServerID: n}
	for _, c := range n.children {
		if c.Binlog == nil || !c.Up() {
			continue
		}
		if other := owners[c.Binlog.ServerID]; other != nil {
			return found("%s and %s both have server_id %d.", other.Address, c.Address, c.Binlog.ServerID).with(other, c)
		}
		owners[c.Binlog.ServerID] = c
	}
	return finding{}
}

func filteredReplica(n *node) finding {
	if !n.linked() || n.Binlog == nil || !n.Binlog.Filtered {
		return finding{}
	}
	return found("The replica filters what it applies or logs.")
}

func leftoverSource(n *node) finding {
	i := slices.IndexFunc(n.Sources, func(u Upstream) bool { return !n.comesFromChild(u) })
	if !n.mainUp() || i < 0 {
		return finding{}
	}
	return found("The primary has a channel from %s, which is %s.", n.Sources[i].Address, n.Sources[i].State)
}

func severalSources(n *node) finding {
	if !n.linked() || n.Binlog == nil || n.Binlog.Channels < 2 {
		return finding{}
	}
	return found("The replica has %d sources.", n.Binlog.Channels)
}
