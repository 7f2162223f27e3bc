// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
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

// writableAtStart is reported once, on the primary, because it usually applies to all members.
func writableAtStart(n *node) finding {
	if !n.isMain() || len(n.tree.nodes) == 1 {
		return finding{}
	}
	var members []*node
	var addresses []string
	for _, m := range n.tree.nodes {
		if m.Binlog != nil && m.Binlog.WritableAtStart && m.Group == nil {
			members, addresses = append(members, m), append(addresses, m.Address)
		}
	}
	if len(members) == 0 {
		return finding{}
	}
	return found("%s would start writable: %s.", count(len(members), "server"), list(addresses, ", ")).with(members...)
}
