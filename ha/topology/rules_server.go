// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

func serverRules() []rule {
	return []rule{
		{NoQuorum, Critical, "A group member is not part of a majority.",
			"Bring the other members of the group back, or repair the network between them.",
			"", noQuorum},
		{MinorityMode, Critical, "DCF's minority mode is on, so commits do not need a majority.",
			"Once the other members are back, run gs_ctl setrunmode -x normal.",
			"", minorityMode},
		{DeadGroupMember, Warning, "A member of a group that elects its own primary is down.",
			"Start it. Move its asynchronous replicas, if it has any, to another member.",
			"DeadReplicationGroupMemberWithReplicas", deadGroupMember},
		{LoginDenied, Warning, "A server rejects the login, so its state is unknown.",
			"Check the user, the password, and the server's access rules for this host.",
			"", failedWith(Denied, "The server rejects the login: %s.")},
		{UnavailableMember, Warning, "A server other than the primary answers with an error.",
			"Wait if it is starting. Otherwise read its log.",
			"", unavailableMember},
		{UnresolvedHost, Warning, "A member's host name cannot be resolved, so its state is unknown.",
			"Add the name to DNS or to /etc/hosts on this host.",
			"", failedWith(Unresolved, "The host name cannot be resolved: %s.")},
		{AddressNotAllowed, Warning, "A member's address is outside the allowed networks, so it was not contacted.",
			"If the address is right, add its network to the allowed networks (--allow).",
			"", failedWith(NotAllowed, "A member names this server, but %s.")},
		{ForeignServer, Warning, "A member's address reaches a server that does not belong to the cluster.",
			"Correct the address, or rebuild the server from the primary.",
			"", failedWith(Foreign, "The address does not lead to a member: %s.")},
		{ReplicaNotFound, Warning, "A replica is connected, but could not be probed at any likely address.",
			"Give its address too, or the ports to try (--ports). Check that it is in the allowed networks and accepts the login.",
			"", replicaNotFound},
		{MissingRights, Warning, "The user may not read all of a server's replication state.",
			"Run the statements on the primary as an administrator.",
			"", missingRights},
		{QueryFailed, Warning, "A configured query that describes the server has failed.",
			"Correct the query, or grant the monitor's account access to its tables. Until then, its last result applies.",
			"", queryFailed},
		{InactiveSlot, Warning, "A replication slot has no consumer.",
			"Reconnect the consumer, or drop the slot before its WAL fills the disk.",
			"", inactiveSlot},
		{ArchiveFailing, Warning, "The last attempt to archive WAL failed.",
			"Fix the archive command or its destination. WAL accumulates until then.",
			"", archiveFailing},
		{ConfigurationDrift, Notice, "A replica's settings differ from the primary's.",
			"Use the same values on all members, so that a failover does not change them.",
			"", configurationDrift},
		{MixedVersions, Notice, "A replica runs a different major version from its parent.",
			"Finish the upgrade. An older server may be unable to follow a newer one after a failover.",
			"MultipleMajorVersionsLoggingReplicasStructureWarning", mixedVersions},
	}
}

// list joins at most five items.
func list(items []string, separator string) string {
	const most = 5
	if len(items) > most {
		return fmt.Sprintf("%s%sand %d more", strings.Join(items[:most], separator), separator, len(items)-most)
	}
	return strings.Join(items, separator)
}

func failedWith(failure Failure, format string) func(*node) finding {
	return func(n *node) finding {
		if n.Failure != failure {
			return finding{}
		}
		return found(format, strings.TrimSuffix(n.Error, "."))
	}
}

func unavailableMember(n *node) finding {
	if n.Failure != Unavailable || n.isMain() {
		return finding{}
	}
	return found("The server cannot be probed: %s.", n.Error)
}

func noQuorum(n *node) finding {
	if !n.Up() || n.Group == nil || n.Group.HasQuorum {
		return finding{}
	}
	return found("The member has no quorum in its %s group%s.", n.Group.Kind, detail(n.Group.Role))
}

func minorityMode(n *node) finding {
	if !n.Up() || n.Group == nil || !n.Group.Minority {
		return finding{}
	}
	return found("The member runs in minority mode%s.", detail(n.Group.Role))
}

func deadGroupMember(n *node) finding {
	if !n.Down() || n.Group == nil {
		return finding{}
	}
	return found("The member of a %s group is down%s.", n.Group.Kind, detail(n.Error)).
		with(n.children...).named(n.witnesses > 0 && n.receiving == 0)
}

func replicaNotFound(n *node) finding {
	if !n.Up() {
		return finding{}
	}
	var replicas []string
	for _, d := range unidentified(n.Member) {
		replicas = append(replicas, cmp.Or(d.Name, d.ID, "a replica")+" on "+hostOf(d.Addresses[0])+detail(d.Error))
	}
	if len(replicas) == 0 {
		return finding{}
	}
	return found("The server streams to %s that could not be probed: %s.", count(len(replicas), "replica"), list(replicas, ", "))
}

// missingRights detects missing privileges. If the replicas lack the same privileges as the
// primary, the problem is reported only once.
func missingRights(n *node) finding {
	if !n.Up() || len(n.MissingRights) == 0 {
		return finding{}
	}
	if first := cmp.Or(n.tree.main, n.top); first != n && first.Up() && slices.Equal(first.MissingRights, n.MissingRights) {
		return finding{}
	}
	return found("The result may be incomplete without: %s", strings.Join(n.MissingRights, "; "))
}

func queryFailed(n *node) finding {
	if !n.Up() || n.Labels.Error == "" {
		return finding{}
	}
	return found("The server's labels may be outdated, because %s.", n.Labels.Error)
}

func inactiveSlot(n *node) finding {
	if !n.Up() {
		return finding{}
	}
	var slots []string
	for _, slot := range n.Slots {
		switch {
		case slot.Lost:
			slots = append(slots, slot.Name+" has lost its WAL")
		case !slot.Active:
			slots = append(slots, fmt.Sprintf("%s retains %s", slot.Name, Distance{Bytes: uint64(slot.Retained)}))
		}
	}
	if len(slots) == 0 {
		return finding{}
	}
	return found("The server has %s: %s.", count(len(slots), "inactive slot"), list(slots, ", "))
}

func archiveFailing(n *node) finding {
	if !n.Up() || n.Archive == nil || !n.Archive.Failing {
		return finding{}
	}
	return found("The server cannot archive %s.", cmp.Or(n.Archive.FailedFile, "WAL"))
}

func configurationDrift(n *node) finding {
	main := n.tree.main
	if main == nil || n == main || !n.Up() {
		return finding{}
	}
	var differences []string
	for name, value := range n.Settings {
		if want, ok := main.Settings[name]; ok && want != value {
			differences = append(differences, name+" is "+value+" instead of "+want)
		}
	}
	if len(differences) == 0 {
		return finding{}
	}
	slices.Sort(differences)
	return found("Settings differ from the primary's: %s.", list(differences, ", ")).with(main)
}

// major returns the part of a version that changes with a major release.
func (n *node) major() string {
	first, rest, _ := strings.Cut(n.Version, ".")
	if n.Kind == PostgreSQL || rest == "" {
		return first
	}
	second, _, _ := strings.Cut(rest, ".")
	return n.Version[:len(first)+1+len(second)]
}

func mixedVersions(n *node) finding {
	p := n.parent
	if p == nil || p.Version == n.Version || !n.Up() {
		return finding{}
	}
	if p.Version == "" || n.Version == "" || n.major() == p.major() {
		return finding{}
	}
	return found("The replica runs version %s, and its parent %s.", n.Version, p.Version).with(p)
}
