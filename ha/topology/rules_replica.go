// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"slices"
	"time"
)

func replicaRules() []rule {
	return []rule{
		{DeadIntermediate, Warning, "An intermediate replica is down, and its running replicas have lost contact with it.",
			"Start it, or move its replicas to another parent.",
			"DeadIntermediateMasterWithSingleReplicaFailingToConnect DeadIntermediateMasterWithSingleReplica " +
				"DeadIntermediateMaster DeadIntermediateMasterAndSomeReplicas", deadIntermediate},
		{UnreachableIntermediate, Warning, "An intermediate replica does not answer, but its own replicas do not confirm that it is down.",
			"Check its load, and the network between it and this host.",
			"UnreachableIntermediateMasterWithLaggingReplicas UnreachableIntermediateMaster", unreachableIntermediate},
		{BrokenCascade, Warning, "A replica is up, but none of its own replicas receives from it.",
			"Read the logs of its replicas, or move them to another parent.",
			"AllIntermediateMasterReplicasFailingToConnectOrDead AllIntermediateMasterReplicasNotReplicating", brokenCascade},
		{DeadReplica, Warning, "A replica, or a server that a member lists, is down.",
			"Start it, or remove it from the cluster.",
			"DeadIntermediateMasterAndReplicas DownInstance DeadStandby DeadCascadeStandby", deadReplica},
		{DivergedHistory, Warning, "A server has WAL that is not part of the primary's history.",
			"Save the transactions that exist only on this server, then rejoin it with a rewind or rebuild it.",
			"", divergedHistory},
		{ErrantTransactions, Warning, "A server has transactions that the primary does not have.",
			"Inspect them in its binary log, then rebuild it. Promoting it would spread them.",
			"ErrantGTIDStructureWarning", errantTransactions},
		{LogPurged, Warning, "The parent has removed log records that a disconnected replica still needs.",
			"Restore the log from an archive, follow a member that still has it, or rebuild the replica.",
			"", logPurged},
		{NeedsRebuild, Warning, "The server reports that it cannot follow without a new copy.",
			"Rebuild it, for example with gs_ctl build.",
			"NeedRepair", needsRebuild},
		{ReplicaNotReceiving, Warning, "A replica is up, but receives nothing from its parent.",
			"Read the replica's log. Check its connection settings and the parent's access rules.",
			"FirstTierReplicaFailingToConnectToMaster", replicaNotReceiving},
		{ReplicaNotApplying, Warning, "A replica does not apply what it receives.",
			"Fix the error if there is one, then resume replay or start the applier.",
			"", replicaNotApplying},
		{ReplicaLagging, Warning, "A replica is more than 10 s, 256 MiB or 10,000 transactions behind.",
			"Check its disks, its network, and queries that block replay.",
			"", replicaLagging},
		{WritableReplica, Warning, "A replica accepts writes.",
			"Make it read-only, or a write to it will make it diverge.",
			"", writableReplica},
		{ReplicaHindered, Notice, "A lock or a lack of connections would hinder the promotion of a replica.",
			"End the backup or the session that holds the lock, or raise max_connections. Until then, a failover prefers another replica.",
			"", replicaHindered},
	}
}

// linked reports whether n is a running replica with a known replication state.
func (n *node) linked() bool { return n.Up() && n.Upstream != nil && n.Upstream.State != "" }

func (n *node) replicaDown() bool { return !n.primary && n.Down() && n.Group == nil }

func deadIntermediate(n *node) finding {
	if !n.replicaDown() || !n.lostByChildren() {
		return finding{}
	}
	single := len(n.children) == 1
	return found("The server is down%s, which cuts off %s.", detail(n.Error), count(len(n.children), "replica")).
		with(n.children...).named(single && n.witnesses == 1, single, n.up == len(n.children))
}

func unreachableIntermediate(n *node) finding {
	if !n.replicaDown() || n.up == 0 || n.lostByChildren() {
		return finding{}
	}
	return n.unconfirmed().named(n.childrenLag())
}

func brokenCascade(n *node) finding {
	if n.primary || !n.Up() || n.up == 0 {
		return finding{}
	}
	// Ignore replicas that receive changes but do not apply them, because a different parent would
	// not help.
	if n.receiving > 0 || !n.noneReplicates() {
		return finding{}
	}
	return found("The server has %s, and none receives from it.", count(len(n.children), "replica")).with(n.children...).named(n.witnesses == n.up)
}

func deadReplica(n *node) finding {
	if !n.replicaDown() || n.up > 0 {
		return finding{}
	}
	f := found("The server is down%s.", detail(n.Error))
	if n.parent != nil && n.parent.Up() && n.parent.streamsTo(n) {
		f = found("The server does not answer%s, but is still connected to %s.", detail(n.Error), n.Parent)
	}
	for _, source := range n.tree.primaries {
		builds := func(d Downstream) bool { return source.feedsBuild(d) && d.onHostOf(n.Member) }
		if source.Up() && slices.ContainsFunc(source.Downstreams, builds) {
			f = found("The server is down while gs_ctl builds it from %s; wait for the build.", source.Address)
		}
	}
	return f.named(len(n.children) > 0, n.parent == nil || n.Kind != OpenGauss, n.parent == n.top)
}

func (n *node) streamsTo(child *node) bool {
	for i := range n.Downstreams {
		if n.Downstreams[i].Member == child.Address {
			return true
		}
	}
	return false
}

// comparedWithMain returns how a member's position compares with the primary's. The collector reads
// the top of a replication chain last, so replicas in that chain cannot falsely appear to be ahead.
// A member of another chain, or of a ring, can appear ahead just because it was read later.
func (n *node) comparedWithMain(p Position) Order {
	main := n.tree.main
	if main == nil || n == main || !n.Up() || !main.Up() {
		return Unknown
	}
	if n.top.ring || sharesWrites(n.top, main) {
		return Unknown
	}
	return p.Compare(main.Received)
}

func (n *node) diverged() bool {
	return n.Received.GTIDs == nil && n.comparedWithMain(n.Received) == Diverged
}

func divergedHistory(n *node) finding {
	if !n.diverged() {
		return finding{}
	}
	main := n.tree.main
	return found("The server is at %s and has %s of WAL that the primary, at %s, does not have.",
		n.Received, main.Received.Lacks(n.Received), main.Received).with(main)
}

func errantTransactions(n *node) finding {
	if n.Applied.GTIDs == nil {
		return finding{}
	}
	if order := n.comparedWithMain(n.Applied); order != Ahead && order != Diverged {
		return finding{}
	}
	if len(n.Sources) > 1 { // its other sources explain the difference
		return finding{}
	}
	main := n.tree.main
	if n.Kind == MariaDB {
		return found("The primary lacks the transactions that end with %.200s.", n.Applied.GTIDs.Subtract(*main.Received.GTIDs)).with(main)
	}
	return found("The primary lacks %.200s.", n.Applied.GTIDs.Subtract(*main.Received.GTIDs)).with(main)
}

func (n *node) purged() bool {
	if !n.linked() || n.Receiving() || n.parent == nil || !n.parent.Up() {
		return false
	}
	has, gone := n.Received, n.parent.Purged
	if has.GTIDs != nil && gone.GTIDs != nil {
		return !has.Contains(gone)
	}
	return has.LSN != 0 && has.LSN < gone.LSN
}

func logPurged(n *node) finding {
	if !n.purged() {
		return finding{}
	}
	return found("The replica needs %s that %s no longer has.", n.Received.Lacks(n.parent.Purged), n.Parent).with(n.parent)
}

func needsRebuild(n *node) finding {
	if !n.Up() || n.NeedsRebuild == "" {
		return finding{}
	}
	return found("The server reports: %s.", n.NeedsRebuild)
}

func replicaNotReceiving(n *node) finding {
	if !n.linked() || n.Receiving() {
		return finding{}
	}
	// Skip the causes that other rules report.
	parentDead := n.parent != nil && n.parent.Down() && !n.parent.extraPrimary() && n.parent.lostByChildren()
	if parentDead || n.diverged() || n.purged() || n.NeedsRebuild != "" {
		return finding{}
	}
	u, from := n.Upstream, "its upstream"
	var related []*node
	if n.parent != nil {
		from, related = n.Parent, []*node{n.parent}
	}
	var f finding
	switch u.State {
	case Streaming:
		f = found("The replica has heard nothing from %s for %s.", from, u.Silence.Round(time.Second/10))
	case Connecting:
		f = found("The replica cannot stream from %s%s.", from, detail(n.receiveError()))
	default:
		f = found("The replica's receiver is stopped%s.", detail(u.Error))
	}
	return f.with(related...).named(u.State == Connecting && n.parent != nil && n.parent.primary)
}

func (n *node) receiveError() string {
	if n.Upstream.Error != "" || n.parent == nil {
		return n.Upstream.Error
	}
	own, parents := n.Received, n.parent.Received
	if own.Timeline != 0 && parents.Timeline != 0 && own.Compare(parents) == Unknown {
		return fmt.Sprintf("it is on timeline %d and the parent on timeline %d, so it may have diverged", own.Timeline, parents.Timeline)
	}
	return ""
}

func replicaNotApplying(n *node) finding {
	if !n.linked() || n.Upstream.Applying {
		return finding{}
	}
	return found("The replica does not apply changes%s.", detail(n.Upstream.ApplyError))
}

func (n *node) lags() bool {
	if !n.Up() || n.Upstream == nil {
		return false
	}
	u, limits := n.Upstream, n.tree.limits
	if u.Lag > u.Delay+limits.Lag {
		return true
	}
	behind := n.Applied.Lacks(n.top.Received)
	return u.Delay == 0 && (behind.Bytes > uint64(limits.LagBytes) || behind.Transactions > limits.LagTransactions)
}

func replicaLagging(n *node) finding {
	if !n.Replicating() || !n.lags() {
		return finding{}
	}
	behind := n.Applied.Lacks(n.top.Received)
	if n.Upstream.Lag == 0 {
		return found("The replica is %s behind.", behind)
	}
	return found("The replica is %s and %s behind.", behind, n.Upstream.Lag.Round(time.Second/10))
}

func replicaHindered(n *node) finding {
	if !n.linked() || n.Hindrance == "" {
		return finding{}
	}
	return found("The replica cannot take over at once: %s.", n.Hindrance)
}

func writableReplica(n *node) finding {
	if n.primary || !n.Up() || !n.Writable {
		return finding{}
	}
	return found("The replica is not read-only.")
}
