// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"time"
)

// blockedAfter is how long a commit may wait for an apparently connected replica before it counts
// as blocked.
const blockedAfter = 2 * time.Second

func primaryRules() []rule {
	return []rule{
		{DeadPrimary, Critical, "The primary is down, and all of its replicas are up and have lost contact with it.",
			"Start the primary, or fence it and fail over.",
			"DeadCoMaster DeadMaster", deadPrimary},
		{DeadPrimaryAndSomeReplicas, Critical, "The primary is down, some replicas cannot be probed, and the others have lost contact with it.",
			"Check the network first. A failover can lose writes that only the missing replicas have.",
			"DeadCoMasterAndSomeReplicas DeadMasterAndSomeReplicas", deadPrimaryAndSomeReplicas},
		{DeadPrimaryAndReplicas, Critical, "The primary is down, and none of its replicas can be probed.",
			"Check the network between this host and the cluster, then start the servers.",
			"DeadMasterAndReplicas", deadPrimaryAndReplicas},
		{DeadPrimaryWithoutReplicas, Critical, "The primary is down and has no replicas.",
			"Start the primary, or restore it from a backup.",
			"DeadMasterWithoutReplicas", deadPrimaryWithoutReplicas},
		{UnreachablePrimary, Critical, "The primary does not answer, but its replicas do not confirm that it is down.",
			"Check the primary's load, and the network between it and this host. Do not fail over unless it is fenced.",
			"UnreachableCoMaster UnreachableMasterWithLaggingReplicas UnreachableMaster", unreachablePrimary},
		{UnavailablePrimary, Critical, "The primary answers with an error: it is starting, stopping or out of connections.",
			"Read the primary's log.",
			"", unavailablePrimary},
		{NoPrimary, Critical, "No member is a primary, and no replica names one.",
			"Start the primary, or promote the replica that has received the most.",
			"", noPrimary},
		{ReadOnlyPrimary, Critical, "The primary rejects writes.",
			"Unless a switchover is in progress or the server was fenced, turn read-only mode off.",
			"NoWriteableMasterStructureWarning", readOnlyPrimary},
		{MultiplePrimaries, Critical, "A second primary accepts writes.",
			"Stop the writes to one of them now. Save the transactions that exist only on that server, then rejoin it as a replica.",
			"DuplicatePrimary", multiplePrimaries},
		{CommitsBlocked, Critical, "Fewer synchronous replicas are connected than a commit needs, or a commit has waited for 2 s.",
			"Bring the synchronous replicas back. Lowering the required number releases commits that no replica has.",
			"LockedSemiSyncMaster LockedSemiSyncMasterHypothesis", commitsBlocked},
		{SyncFellBack, Critical, "Synchronous replication is configured, but commits return without it.",
			"Bring the synchronous replicas back. Until they have caught up, a failover can lose acknowledged writes.",
			"NotEnoughValidSemiSyncReplicasStructureWarning", syncFellBack},
		{DeadFormerPrimary, Warning, "A former primary is down, and another primary has replaced it.",
			"Do not start it as it is, because it would accept writes. Rejoin or rebuild it.",
			"", deadFormerPrimary},
		{StrayPrimary, Warning, "A read-only server follows no member, and another primary exists.",
			"Rejoin it as a replica, or remove it from the cluster.",
			"", strayPrimary},
		{NoReplicaReplicating, Warning, "The primary is up, but none of its replicas is replicating.",
			"Repair the replicas. New writes exist on the primary only.",
			"AllCoMasterReplicasNotReplicating MasterSingleReplicaNotReplicating MasterSingleReplicaDead " +
				"AllMasterReplicasNotReplicating AllMasterReplicasNotReplicatingOrDead", noReplicaReplicating},
		{NoReplicas, Notice, "The primary has no connected or known replicas.",
			"Add a replica. If one exists but is disconnected, give its address too.",
			"MasterWithoutReplicas", noReplicas},
		{SyncNotStrict, Notice, "A setting lets commits return before the synchronous replicas have them.",
			"Change these settings if a failover must not lose acknowledged writes.",
			"", syncNotStrict},
	}
}

func (n *node) isMain() bool { return n == n.tree.main }

// mainDown reports whether the primary is down. It ignores groups, which replace their own primary.
func (n *node) mainDown() bool { return n.isMain() && n.Down() && n.Group == nil }

func (n *node) mainUp() bool { return n.isMain() && n.Up() }

// lostByChildren reports whether a member's running replicas confirm that it is down. A replica
// whose receiver is stopped counts only if the member's host also refuses connections.
func (n *node) lostByChildren() bool {
	confirmed := n.witnesses > 0 || (n.up > 0 && n.Failure == Refused)
	return confirmed && n.receiving == 0 && n.unknown == 0
}

func (n *node) childrenLag() bool {
	return !slices.ContainsFunc(n.children, func(c *node) bool { return !c.lags() })
}

func replicasHave(n int) string {
	if n == 1 {
		return "replica has"
	}
	return count(n, "replica") + " have"
}

func deadPrimary(n *node) finding {
	if !n.mainDown() || !n.lostByChildren() || n.up < len(n.children) {
		return finding{}
	}
	return found("The primary is down%s, and its %s lost it.", detail(n.Error), replicasHave(n.up)).with(n.children...).named(n.inRing())
}

func deadPrimaryAndSomeReplicas(n *node) finding {
	if !n.mainDown() || !n.lostByChildren() || n.up == len(n.children) {
		return finding{}
	}
	return found("The primary is down%s, %d of %s cannot be probed, and the others do not receive from it.",
		detail(n.Error), len(n.children)-n.up, count(len(n.children), "replica")).with(n.children...).named(n.inRing())
}

func deadPrimaryAndReplicas(n *node) finding {
	if !n.mainDown() || len(n.children) == 0 || n.up > 0 {
		return finding{}
	}
	return found("The primary is down%s, and its %s cannot be probed.", detail(n.Error), count(len(n.children), "replica")).with(n.children...)
}

func deadPrimaryWithoutReplicas(n *node) finding {
	if !n.mainDown() || len(n.children) > 0 {
		return finding{}
	}
	return found("The primary is down%s, and no replica is known.", detail(n.Error))
}

func unreachablePrimary(n *node) finding {
	if !n.mainDown() || n.up == 0 || n.lostByChildren() {
		return finding{}
	}
	return n.unconfirmed().named(n.inRing(), n.childrenLag())
}

func (n *node) unconfirmed() finding {
	if n.receiving == 0 {
		return found("The server does not answer%s, and no replica can confirm that it is down.", detail(n.Error)).with(n.children...)
	}
	return found("The server does not answer%s, but it still streams to %s.", detail(n.Error), count(n.receiving, "replica")).with(n.children...)
}

func unavailablePrimary(n *node) finding {
	if !n.isMain() || n.Failure != Unavailable {
		return finding{}
	}
	return found("The primary cannot be probed: %s.", n.Error)
}

// noPrimary detects a cluster without a primary, and attaches the finding to the first member. A
// standby site has no primary by design.
func noPrimary(n *node) finding {
	t := n.tree
	if n != t.nodes[0] || t.main != nil {
		return finding{}
	}
	// A replica that streams from an unknown server has an upstream, even if the probe cannot see it.
	mayHaveOne := func(m *node) bool {
		hidden := m.Upstream != nil && (m.Receiving() || m.Upstream.State == "")
		return m.Role == MainStandby || (m.parent == nil && hidden)
	}
	if slices.ContainsFunc(t.nodes, mayHaveOne) {
		return finding{}
	}
	return found("There is no primary among the %s.", count(len(t.nodes), "known member"))
}

func readOnlyPrimary(n *node) finding {
	if !n.mainUp() || n.Writable {
		return finding{}
	}
	if n.Manager == CM {
		return found("The primary is read-only%s. CM sets that mode while a disk is nearly full, and ends it when there is space again.", detail(n.State))
	}
	return found("The primary is read-only%s.", detail(n.State))
}

// sharesWrites reports whether two members belong to the same multi-primary group, in which every
// member may accept writes.
func sharesWrites(a, b *node) bool {
	if a.Group == nil || b.Group == nil || (a.Group.Kind != Galera && a.Group.Kind != GroupReplication) {
		return false
	}
	return a.Group.Name == b.Group.Name
}

func (n *node) extraPrimary() bool { return n.primary && !n.isMain() && !sharesWrites(n, n.tree.main) }

func multiplePrimaries(n *node) finding {
	main := n.tree.main
	if !n.extraPrimary() || !n.Up() || !n.Writable {
		return finding{}
	}
	return found("This server accepts writes, but the cluster's primary is %s.", main.Address).with(main)
}

func deadFormerPrimary(n *node) finding {
	if !n.extraPrimary() || !n.Down() || n.Group != nil {
		return finding{}
	}
	return found("The server is down%s, and %s is now the primary.", detail(n.Error), n.tree.main.Address).with(n.tree.main)
}

func strayPrimary(n *node) finding {
	if !n.extraPrimary() || !n.Up() || n.Writable {
		return finding{}
	}
	return found("The server is read-only and does not follow the primary %s.", n.tree.main.Address).with(n.tree.main)
}

func commitsBlocked(n *node) finding {
	if !n.mainUp() || n.Sync.Required == 0 || n.Sync.FellBack {
		return finding{}
	}
	available := n.Sync.Connected
	if n.Sync.Waiting > 0 {
		// The primary keeps counting a frozen or stopped replica until a timeout expires.
		alive := 0
		for _, d := range n.Downstreams {
			if d.Member == "" {
				alive++
			}
		}
		for _, c := range n.children {
			gone := c.Down() || (c.linked() && !c.Receiving())
			if !gone && n.Sync.Admits(c.Member) {
				alive++
			}
		}
		available = min(available, alive)
	}
	if available >= n.Sync.Required {
		if n.Sync.LongestWait < blockedAfter {
			return finding{}
		}
		return found("A commit has waited %s for an acknowledgement.", n.Sync.LongestWait.Round(time.Second/10))
	}
	return found("Commits need %s, but %d can acknowledge. Commits waiting: %d.",
		count(n.Sync.Required, "synchronous replica"), available, n.Sync.Waiting).named(n.Sync.Waiting > 0)
}

func syncFellBack(n *node) finding {
	if !n.mainUp() || !n.Sync.FellBack {
		return finding{}
	}
	return found("Commits should wait for %s, but return without an acknowledgement. Connected: %d.", count(n.Sync.Required, "replica"), n.Sync.Connected)
}

func syncNotStrict(n *node) finding {
	if !n.mainUp() || n.Sync.Required == 0 || len(n.Sync.Gaps) == 0 {
		return finding{}
	}
	return found("Acknowledged commits can be missing on the replicas: %s.", list(n.Sync.Gaps, "; "))
}

// noneReplicates reports whether a member has replicas, and replication is known to have stopped on
// all of them.
func (n *node) noneReplicates() bool {
	uncertain := func(c *node) bool { return !c.Up() && !c.Down() }
	if len(n.children) == 0 || n.replicating+n.unknown > 0 || n.Group != nil {
		return false
	}
	return !slices.ContainsFunc(n.children, uncertain) && len(unidentified(n.Member)) == 0
}

func noReplicaReplicating(n *node) finding {
	if !n.mainUp() || !n.noneReplicates() {
		return finding{}
	}
	single, allUp := len(n.children) == 1, n.up == len(n.children)
	return found("The primary has %s, and none is replicating.", count(len(n.children), "replica")).with(n.children...).named(n.inRing(),
		single && allUp, single, allUp)
}

func noReplicas(n *node) finding {
	if !n.mainUp() || len(n.tree.nodes) > 1 || len(n.Downstreams)+len(n.MissingRights) > 0 {
		return finding{}
	}
	return found("No replica is connected to the primary.")
}
