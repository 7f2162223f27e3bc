// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// View is what the operator knows about a cluster.
type View struct {
	Instances     int
	ReplaceAfter  time.Duration
	Parameters    params.Set   // from the spec
	Settings      api.Settings // from the spec
	Source        *api.Source  // from the spec
	Partner       *api.Partner // from the spec
	PrimaryUpdate string
	Database      api.Installation
	Release       Release
	Members       []Member // in the order of their numbers
	Store         *Store   // nil if the store did not answer
}

// Store is what the cluster's store holds.
type Store struct {
	Status     ha.ClusterStatus
	Parameters params.Record
	Upgrade    upgrade.Record
}

// Member is a member that has a volume claim, or that the store still lists.
type Member struct {
	Number int
	Name   string // of its Pod
	ID     ha.MemberID

	Leaving   bool // the member is being removed, or its volume claim is gone
	Condemned bool // its volume claim is being deleted, or has lost its volume

	HasPod     bool          // false also for a Pod whose node has not confirmed its deletion in time
	Stopping   bool          // the Pod is being deleted
	Started    bool          // the database container runs
	Outdated   bool          // the Pod differs from the spec
	ReadyFor   time.Duration // 0 if the Pod is not ready
	UnreadyFor time.Duration // 0 if the Pod is ready
	Stranded   time.Duration // for how long the Pod has been unschedulable or stuck on its node

	Crowded bool // another member runs on the same node
	Joined  bool // the store has a node of this name
	// Problem says why the member does not work. It is empty if its Pod is ready, its store node is
	// healthy, and its server is the primary or streams.
	Problem string
}

// Kind is the kind of a step. The values appear as the reasons of events and conditions.
type Kind string

// The kinds of steps.
const (
	Add           Kind = "AddingMember"
	Retire        Kind = "RetiringMember" // mark the member as leaving
	Remove        Kind = "RemovingMember" // delete its records and its vote
	Evict         Kind = "ReplacingPod"   // within the disruption budget
	Delete        Kind = "DeletingPod"    // a Pod that runs no member
	Switchover    Kind = "SwitchingOver"  // the members choose the new primary
	Restart       Kind = "RestartingServer"
	Synchronize   Kind = "EnablingQuorumMode"
	SetParameters Kind = "ChangingParameters"
	SetSettings   Kind = "ChangingSettings"
	Follow        Kind = "ChangingSource"
	SetPartner    Kind = "ChangingPartner"
	Promote       Kind = "Promoting"
	Upgrade       Kind = "Upgrading"
	CommitUpgrade Kind = "CommittingUpgrade"
	UndoUpgrade   Kind = "UndoingUpgrade"
	FinishUpgrade Kind = "FinishingUpgrade"
)

// The kinds that only say why nothing can be done.
const (
	Wait             Kind = "Waiting"
	Paused           Kind = "Paused"
	AwaitsUser       Kind = "AwaitingPrimaryUpdate"
	AwaitsSource     Kind = "AwaitingSource"
	WrongRole        Kind = "RoleDiffers"
	VolumesMissing   Kind = "VolumesMissing"
	ParametersFailed Kind = "ParametersRolledBack"
	UpgradeFailed    Kind = "UpgradeUndone"
)

// Step is something to do, or the reason why something cannot be done yet.
type Step struct {
	Kind    Kind
	Member  Member // zero if the step is about the whole cluster
	Message string
}

// IsAction reports whether the step changes something.
func (s Step) IsAction() bool {
	return !slices.Contains([]Kind{Wait, Paused, AwaitsUser, AwaitsSource, WrongRole, VolumesMissing, ParametersFailed, UpgradeFailed}, s.Kind)
}

func step(kind Kind, m Member, format string, args ...any) []Step {
	return []Step{{kind, m, fmt.Sprintf(format, args...)}}
}

// Steps returns what is left to do, most urgent first. The caller takes only one action, and then asks
// again. It may skip an action that has just failed.
func Steps(v View) []Step {
	if len(v.Members) == 1 && v.Members[0].Condemned && v.Database.Created { // only its Pod keeps the volume from being deleted
		return append(v.rescue(),
			step(VolumesMissing, v.Members[0], "the only volume claim is being deleted; set instances to 3 to copy its data while the Pod runs")...)
	}
	steps := v.unstarted()
	switch {
	case !v.Database.Created:
		return slices.Concat(steps, v.site(), v.create())
	case len(v.Members) == 0:
		return step(VolumesMissing, Member{}, "all volume claims are gone; restore them, or delete and create this resource to start again")
	case v.Store == nil:
		return append(steps, step(Wait, Member{}, "the store is unreachable or has no majority")...)
	case v.Store.Upgrade.Phase.Active() && v.Database.Engine != api.OpenGauss: // which pauses the cluster and stops its servers
		return append(steps, step(Wait, Member{}, "the upgrade to version %d is in the phase %q", v.Store.Upgrade.To, v.Store.Upgrade.Phase)...)
	case v.Store.Status.Pause != nil:
		return append(steps, step(Paused, Member{}, "the cluster is paused or stopped, so no change is applied")...)
	}
	return slices.Concat(steps, v.site(), v.partner(), v.membership(), v.settings(), v.parameters(), v.rollout(), v.upgrade())
}

// settled is how long a Pod must have been ready before another member stops. It also keeps the
// switchover away from other changes that kube-proxy has to apply.
const settled = 3 * time.Second

// stop returns the step that stops a member's server, or what must happen before that.
func (v View) stop(kind Kind, m Member, why string) []Step {
	if blocked := v.awaitOthers(m, why); blocked != nil {
		return blocked
	}
	if m.ID != v.Store.Status.Primary {
		return step(kind, m, "%s %s", m.Name, why)
	}
	if len(v.Members) == 1 {
		return v.inPlace(kind, m, why)
	}
	if v.PrimaryUpdate == api.Supervised {
		return step(AwaitsUser, m, "%s %s, and is the primary. To continue, run: kubectl exec -it %[1]s -- gausskit switchover", m.Name, why)
	}
	if lost := slotsAtRisk(&v.Store.Status); len(lost) > 0 && v.PrimaryUpdate != api.Forced {
		return step(AwaitsUser, m,
			"%s %s, but a switchover can lose the logical replication slots %s. To accept that, run: kubectl exec -it %[1]s -- gausskit switchover",
			m.Name, why, strings.Join(lost, ", "))
	}
	if m.ReadyFor > 0 && m.ReadyFor < settled {
		return step(Wait, m, "%s %s; waiting for it to settle", m.Name, why)
	}
	return step(Switchover, m, "%s %s, and is the primary", m.Name, why)
}

// inPlace returns the step that stops the primary without a switchover.
func (v View) inPlace(kind Kind, m Member, why string) []Step {
	switch {
	case v.PrimaryUpdate != api.Supervised:
		return step(kind, m, "%s %s", m.Name, why)
	case kind == Restart:
		return step(AwaitsUser, m, "%s %s. To continue, run: kubectl exec -it %[1]s -- gausskit restart --pending --primary", m.Name, why)
	}
	return step(AwaitsUser, m, "%s %s. To continue, run: kubectl delete pod %[1]s", m.Name, why)
}

// slotsAtRisk returns the primary's logical replication slots that a possible successor lacks.
func slotsAtRisk(status *ha.ClusterStatus) []string {
	i := slices.IndexFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == status.Primary })
	if i < 0 {
		return nil
	}
	return slices.DeleteFunc(strings.Fields(status.Members[i].Status.LogicalSlots), func(slot string) bool {
		return !slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool {
			return m.Alive && !slices.Contains(strings.Fields(m.Status.LogicalSlots), slot)
		})
	})
}

// awaitOthers returns a Wait step unless every member but m works.
func (v View) awaitOthers(m Member, why string) []Step {
	if v.Store.Status.Request != nil {
		return step(Wait, m, "%s %s; waiting for another operation", m.Name, why)
	}
	for _, other := range v.Members {
		if other.Number != m.Number && (other.Problem != "" || other.ReadyFor < settled) {
			return step(Wait, m, "%s %s; waiting for %s", m.Name, why, other.Name)
		}
	}
	return nil
}

func (v View) where(holds func(Member) bool) []Member {
	return slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return !holds(m) })
}
