// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// member holds the objects of a member. The volume claims are the record of which members exist.
type member struct {
	number  int
	claim   *corev1.PersistentVolumeClaim
	wal     *corev1.PersistentVolumeClaim // nil if there is none
	pod     *corev1.Pod                   // nil if there is none
	wanted  *corev1.Pod                   // the Pod that the spec describes
	address string                        // of its Service
}

func (m *member) isLeaving() bool { return m.claim.Labels[objects.StateLabel] == objects.Leaving }

func (m *member) isCondemned() bool {
	return isGone(m.claim) || (m.needsWAL() && isGone(m.wal))
}

func (p *pass) member(number int) *member {
	if i := slices.IndexFunc(p.members, func(m *member) bool { return m.number == number }); i >= 0 {
		return p.members[i]
	}
	return nil
}

func (p *pass) addresses() (list []objects.Address) {
	for _, m := range p.members {
		a := objects.Address{Number: m.number, ServiceIP: m.address, Pod: m.wanted}
		if m.pod != nil {
			a.PodIP, a.Pod = m.pod.Status.PodIP, m.pod
		}
		if a.ServiceIP != "" {
			list = append(list, a)
		}
	}
	return list
}

// observeObjects finds the members. It returns false if their volumes cannot be used yet.
func (p *pass) observeObjects(ctx context.Context) (usable bool, err error) {
	c := p.cluster
	var claims corev1.PersistentVolumeClaimList
	var pods corev1.PodList
	ours := []client.ListOption{client.InNamespace(c.Namespace), client.MatchingLabels{objects.ClusterLabel: c.Name}}
	if err := cmp.Or(p.client.List(ctx, &claims, ours...), p.client.List(ctx, &pods, ours...)); err != nil {
		return false, err
	}
	for i := range claims.Items {
		claim := &claims.Items[i]
		number := objects.Number(c, claim.Name)
		isLeftOver := claim.DeletionTimestamp != nil && c.Status.Database == nil
		if owner := metav1.GetControllerOf(claim); isLeftOver || (owner != nil && owner.UID != c.UID && number > 0) {
			p.wait("the volume claim %s of an earlier cluster with this name is being deleted", claim.Name)
			return false, nil
		}
		p.highest = max(p.highest, number)
		if number > 0 && claim.Labels[objects.StateLabel] != objects.Removed {
			p.members = append(p.members, &member{number: number, claim: claim})
		}
	}
	slices.SortFunc(p.members, func(a, b *member) int { return a.number - b.number })
	for i := range pods.Items {
		number := objects.Number(c, pods.Items[i].Name)
		p.highest = max(p.highest, number)
		if p.member(number) != nil {
			p.member(number).pod = &pods.Items[i]
		} else if number > 0 {
			if err := p.findClaim(ctx, &pods.Items[i]); err != nil {
				return false, err
			}
		}
	}
	if c.Status.Database == nil && len(p.members) > 0 {
		return false, p.adoptVolumes()
	}
	return true, nil
}

// adoptVolumes continues with the volumes of a deleted resource. The copies of the record can differ
// if that resource was deleted while they were being updated.
func (p *pass) adoptVolumes() error {
	var found []api.Installation
	for _, m := range p.members {
		var database api.Installation
		if err := json.Unmarshal([]byte(m.claim.Annotations[objects.DatabaseAnnotation]), &database); err == nil {
			found = append(found, database)
		}
	}
	if len(found) == 0 {
		p.fail("VolumesUnusable", fmt.Errorf("the volume claims lack the annotation %s, so their contents are unknown", objects.DatabaseAnnotation))
		return nil
	}
	newest := slices.MaxFunc(found, func(a, b api.Installation) int {
		return cmp.Or(a.Image.Since.Compare(b.Image.Since.Time),
			countTrue(a.Created, a.Configured, a.Next != nil, a.Upgrading)-countTrue(b.Created, b.Configured, b.Next != nil, b.Upgrading))
	})
	if newest.Engine != p.cluster.Spec.Engine {
		p.fail("VolumesUnusable", fmt.Errorf("the volume claims of this name hold a database of %s; use that engine or another name", newest.Engine))
		return nil
	}
	return p.record(newest, "VolumesFound", "continuing with %d existing volumes", len(p.members))
}

func countTrue(values ...bool) int {
	return len(slices.DeleteFunc(values, func(v bool) bool { return !v }))
}

// observeStore reads the store, and builds the view for the decisions.
func (p *pass) observeStore(ctx context.Context) error {
	c := p.cluster
	isMoving, err := p.followMove(ctx)
	if err != nil {
		return err
	}
	if !isMoving && p.hasStarted() {
		if p.store, p.nodes, err = p.session.read(ctx); err != nil {
			log.FromContext(ctx).V(1).Info("cannot read the store", "error", err)
		}
	}
	view := &decide.View{
		Instances: int(c.Spec.Instances), ReplaceAfter: p.replaceAfter(),
		Settings: c.Spec.Settings, Source: c.Spec.StandbyOf, Partner: c.Spec.Partner, PrimaryUpdate: c.Spec.PrimaryUpdate,
		Parameters: objects.Parameters(c, p.smallestVolume()), Database: *c.Status.Database, Store: p.store,
		Release: decide.Release{Image: c.Spec.Image, Commit: c.Annotations[decide.CommitAnnotation]},
	}
	if next, verified := view.Database.Next, p.session.verified.Load(); next != nil && verified != nil {
		view.Release.Verified = next.Name == verified.Name && next.Since.Equal(&verified.Since)
	}
	if view.Instances == 1 && len(p.members) > 1 { // a recreated resource is not compared with the deleted one
		view.Instances = 3
		p.fail("InvalidSpec", errors.New("instances cannot be 1, because the volumes belong to a cluster of several members"))
	}
	for _, m := range p.members {
		view.Members = append(view.Members, p.describe(m))
	}
	for _, number := range p.numbersInStore() {
		p.highest = max(p.highest, number)
		if p.member(number) == nil {
			gone := p.named(number)
			gone.Leaving, gone.Problem = true, "its volume claim is gone"
			view.Members = append(view.Members, gone)
		}
	}
	p.view = view
	if p.store == nil {
		return nil
	}
	return p.recordProgress()
}

func (p *pass) hasStarted() bool {
	return slices.ContainsFunc(p.members, func(m *member) bool { return isStarted(m.pod) })
}

// recordProgress copies to status.database what the operator must also know while the store is down.
func (p *pass) recordProgress() error {
	view := p.view
	status := &p.store.Status
	database := p.view.Database
	isStandby := status.Source != nil || (database.Standby && !status.Writable)
	isPromoted := view.Source != nil && view.Source.Promote != nil && (database.Promoted || !isStandby)
	// A standby cluster has its source's identifier before its first copy. Until a server runs, the image may be the wrong one.
	hasData := status.Source == nil || slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return m.Status.Running && m.Status.LSN != 0 })
	switch {
	case status.SystemID != "" && hasData && !database.Created:
		database.Created, database.Standby = true, isStandby
		return p.record(database, "DatabaseCreated", "the members have created the database")
	case p.store.Parameters.Current.Equal(view.Parameters) && !database.Configured && p.session.running() == nil:
		database.Configured = true
		return p.record(database, "Configured", "the store has the parameters and access rules")
	case !database.Created:
	case database.Standby != isStandby || database.Promoted != isPromoted:
		database.Standby, database.Promoted = isStandby, isPromoted
		return p.record(database, "RoleChanged", "this is a %s cluster", roleName(!isStandby))
	case database.Refuted != view.IsRefuted() && (database.Refuted || p.persists("the source writes")): // it may just have stopped
		database.Refuted = !database.Refuted
		return p.record(database, string(decide.AwaitsSource), "the conditions for the promotion have changed")
	case view.HasSettings() && !reflect.DeepEqual(database.Settings, view.Settings):
		database.Settings = view.Settings
		return p.record(database, "Configured", "the store has the settings")
	}
	return nil
}

// numbersInStore lists the members that have records or a vote, except any that the user has added.
func (p *pass) numbersInStore() (numbers []int) {
	if p.store == nil {
		return nil
	}
	for _, m := range p.store.Status.Members {
		numbers = append(numbers, objects.Number(p.cluster, string(m.Name)))
	}
	for _, m := range p.nodes.Members {
		numbers = append(numbers, objects.Number(p.cluster, m.Name))
	}
	slices.Sort(numbers)
	return slices.DeleteFunc(slices.Compact(numbers), func(n int) bool { return n == 0 })
}

func (p *pass) named(number int) decide.Member {
	return decide.Member{Number: number, Name: objects.Name(p.cluster, strconv.Itoa(number)), ID: objects.MemberID(p.cluster, number)}
}

func (p *pass) describe(m *member) decide.Member {
	d := p.named(m.number)
	d.Leaving = m.isLeaving()
	d.Condemned = m.isCondemned()
	d.Joined = p.nodes.Member(string(d.ID)) != nil
	if pod := m.pod; pod != nil {
		d.Started = isStarted(pod)
		d.HasPod = true
		d.Stopping = pod.DeletionTimestamp != nil
		d.Outdated = p.isOutdated(m)
		d.Crowded = slices.ContainsFunc(p.members, func(other *member) bool {
			return other != m && other.pod != nil && other.pod.Spec.NodeName == pod.Spec.NodeName
		})
		if ready := condition(pod, corev1.PodReady); ready.Status == corev1.ConditionTrue && !d.Stopping {
			d.ReadyFor = max(p.now.Sub(ready.LastTransitionTime.Time), 1)
		} else if ready.Status == corev1.ConditionFalse {
			d.UnreadyFor = p.now.Sub(ready.LastTransitionTime.Time)
		}
		// A Pod whose volume cannot be attached never becomes ready to start its containers.
		for _, stage := range []corev1.PodConditionType{corev1.PodScheduled, corev1.PodReadyToStartContainers} {
			if c := condition(pod, stage); c.Status == corev1.ConditionFalse {
				d.Stranded = max(p.now.Sub(c.LastTransitionTime.Time), 1)
			}
		}
		if pod.Spec.NodeName == "" && m.wal != nil && !m.needsWAL() { // a new member would wait for its WAL volume too
			d.Stranded = 0
		}
		if d.Stopping && p.now.After(pod.DeletionTimestamp.Time) { // the grace period has expired
			d.Stranded, d.HasPod = p.now.Sub(pod.DeletionTimestamp.Time), false
		}
	}
	d.Problem = cmp.Or(podProblem(m.pod), p.serverProblem(d.ID), nodeProblem(p.nodes.Node(string(d.ID))))
	if d.Problem == "" && d.ReadyFor == 0 {
		d.Problem = "its Pod is not ready"
	}
	return d
}

func condition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.PodCondition{}
}

func isStarted(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == objects.DatabaseContainer && s.State.Running != nil
	})
}

// podProblem says why a Pod's main container does not run.
func podProblem(pod *corev1.Pod) string {
	switch {
	case pod == nil:
		return "it has no Pod"
	case pod.DeletionTimestamp != nil:
		return "its Pod is being deleted"
	case isStarted(pod):
		return ""
	case condition(pod, corev1.PodScheduled).Status == corev1.ConditionFalse:
		return "its Pod cannot be scheduled: " + condition(pod, corev1.PodScheduled).Message
	}
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if end := cmp.Or(s.State.Terminated, s.LastTerminationState.Terminated); end != nil && end.ExitCode != 0 && s.State.Running == nil {
			if end.Reason == "OOMKilled" {
				return fmt.Sprintf("container %s ran out of memory; raise its limit, or lower work_mem and max_connections", s.Name)
			}
			const shown = 400 // the cause is at the end of a log
			return fmt.Sprintf("container %s exited with status %d: %s", s.Name, end.ExitCode, end.Message[max(len(end.Message)-shown, 0):])
		}
		if w := s.State.Waiting; w != nil && w.Message != "" {
			return fmt.Sprintf("container %s cannot start: %s", s.Name, w.Message)
		}
	}
	return "its Pod is starting"
}

func (p *pass) reportOf(id ha.MemberID) *ha.MemberReport {
	if p.store != nil {
		if i := slices.IndexFunc(p.store.Status.Members, func(m ha.MemberReport) bool { return m.Name == id }); i >= 0 {
			return &p.store.Status.Members[i]
		}
	}
	return nil
}

func (p *pass) serverProblem(id ha.MemberID) string {
	switch m := p.reportOf(id); {
	case p.store == nil:
		return "its state is unknown"
	case m == nil || !m.Alive || m.Stale:
		return "its manager does not report"
	case m.Downtime != nil:
		return "it is in downtime"
	case m.Order != nil || m.Status.Restarting:
		return "it is restarting or being copied"
	case m.Status.State == ha.StatePrimary && m.Status.Writable:
		return ""
	case m.Status.State == ha.StateMainStandby && m.Status.Running: // an alarm reports the source, whose loss must not block changes
		return ""
	case m.Status.State != ha.StateStandby || !m.Status.Streaming:
		return cmp.Or(m.Status.Problem, fmt.Sprintf("it is not streaming; its state is %q", m.Status.State))
	case m.Status.Lags:
		return "it is catching up"
	case m.Status.Upstream != p.store.Status.Primary || !confirmsCommits(&p.store.Status, id):
		return "it does not confirm commits yet" // as during the check of its data after a copy or an upgrade
	}
	return ""
}

// confirmsCommits reports whether a standby is in the synchronous set, or there is none.
func confirmsCommits(status *ha.ClusterStatus, id ha.MemberID) bool {
	return status.Settings.Durability.K == 0 || status.Source != nil || slices.ContainsFunc(status.Rules, func(r ha.SyncRule) bool {
		return r.Primary == status.Primary && slices.Contains(r.Members, id)
	})
}

func nodeProblem(n *control.Node) string {
	if n == nil || !n.Healthy || n.Stopping || n.Leaving {
		return "its store node is not healthy"
	}
	return ""
}
