// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/objects"
)

// A member gets its WAL volume once it works, by a rollout: the new Pod moves the WAL before the server starts.
// New, restored and existing members therefore all take the same path.

// needsWAL reports whether the member's WAL may be on a volume of its own.
func (m *member) needsWAL() bool { return m.claim.Annotations[objects.WALAnnotation] != "" }

// observeWAL finds the members' WAL claims. Each belongs to the claim with the data, and is kept as long as that.
func (p *pass) observeWAL(ctx context.Context) error {
	for _, m := range p.members {
		claim, key := &corev1.PersistentVolumeClaim{}, client.ObjectKey{Namespace: p.cluster.Namespace, Name: objects.WALName(p.cluster, m.number)}
		err := p.client.Get(ctx, key, claim)
		if apierrors.IsNotFound(err) && m.needsWAL() { // it may have lost its label
			err = p.live.Get(ctx, key, claim)
		}
		if err == nil {
			err = p.attachWAL(ctx, m, claim)
		}
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if mounts, err := p.mountsWAL(ctx, m); err != nil {
			return err
		} else if mounts {
			p.template.WithWAL = append(p.template.WithWAL, m.number)
		}
	}
	return nil
}

// mountsWAL reports whether a member's Pod gets the WAL claim. A new claim must have a volume, or get one when a Pod
// uses it. Otherwise that Pod would not start.
func (p *pass) mountsWAL(ctx context.Context, m *member) (bool, error) {
	if m.needsWAL() || m.wal == nil {
		return m.needsWAL(), nil
	}
	if !isUnbound(m.wal) || classOf(m.wal) == "" {
		return !isUnbound(m.wal), nil
	}
	var class storagev1.StorageClass
	if err := p.live.Get(ctx, client.ObjectKey{Name: classOf(m.wal)}, &class); apierrors.IsForbidden(err) {
		return true, nil // an operator that is confined to a namespace has to try
	} else if err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer, nil
}

// retriesWALMove reports whether a Pod could not move its WAL to a volume that has grown since.
func (p *pass) retriesWALMove(m *member) bool {
	if m.wal == nil || p.session.reports[m.pod.Name].WALProblem == "" {
		return false
	}
	return m.pod.Annotations[objects.WALSizeAnnotation] != capacityOf(m.wal)
}

// capacityOf returns the size of a claim's volume, or the requested size while it has none.
func capacityOf(claim *corev1.PersistentVolumeClaim) string {
	if size := claim.Status.Capacity.Storage(); !size.IsZero() {
		return size.String()
	}
	return claim.Spec.Resources.Requests.Storage().String()
}

// explainUnusedWAL reports why a member does not use the volume that its WAL claim has.
func (p *pass) explainUnusedWAL(m *member) {
	if m.wal == nil || isUnbound(m.wal) || m.pod == nil || !objects.HasWAL(m.pod) {
		return
	}
	if cause := p.session.reports[m.pod.Name].WALProblem; cause != "" {
		p.wait("%s cannot move its WAL to its volume; raise storage.wal.size: %s", m.pod.Name, cause)
	} else if !m.needsWAL() && condition(m.pod, corev1.PodScheduled).Status == corev1.ConditionFalse {
		p.wait("%s cannot be scheduled with its new WAL volume; if that is in another zone than the data, correct storage.wal.className, and delete the claim %s", m.pod.Name, m.wal.Name)
	}
}

func (p *pass) attachWAL(ctx context.Context, m *member, claim *corev1.PersistentVolumeClaim) error {
	owner := metav1.GetControllerOf(claim)
	isLeftOver := owner != nil && owner.UID != m.claim.UID
	isMounted := m.pod != nil && m.pod.Spec.NodeName != "" && objects.HasWAL(m.pod) && !isUnbound(claim)
	if !m.needsWAL() && (isLeftOver || (isGone(claim) && !isMounted)) {
		return nil
	}
	m.wal = claim
	err := p.change(ctx, claim, func() {
		setOwner(claim, m.owner())
		restoreLabels(claim, objects.MemberMeta(p.cluster, m.number).Labels)
	})
	if err != nil || !isMounted {
		return err
	}
	return p.change(ctx, m.claim, func() { metav1.SetMetaDataAnnotation(&m.claim.ObjectMeta, objects.WALAnnotation, claim.Name) })
}

func (p *pass) ensureWAL(ctx context.Context) error {
	for _, m := range p.members {
		if m.isLeaving() || m.isCondemned() {
			continue
		}
		p.explainUnusedWAL(m)
		if err := p.tolerate("ClaimRefused", p.ensureWALClaim(ctx, m)); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) ensureWALClaim(ctx context.Context, m *member) (err error) {
	var want *corev1.PersistentVolumeClaim
	if p.cluster.Spec.Storage.WAL != nil {
		if want, err = objects.WALClaim(p.cluster, m.number, p.walSize()); err != nil {
			return err
		}
	}
	switch {
	case m.wal == nil && want == nil:
	case m.wal == nil:
		p.wait("%s has no WAL volume yet", m.claim.Name)
		if p.describe(m).Problem == "" {
			if err := p.create(ctx, want, m.owner()); !isStale(err) { // an earlier claim can take long to disappear
				return err
			}
		}
	case want == nil && (m.needsWAL() || !isUnbound(m.wal)):
		p.remarks = append(p.remarks, m.claim.Name+" keeps its WAL volume until it is replaced")
	case m.wal.Status.Phase == corev1.ClaimBound:
		if class := classOf(m.wal); want.Spec.StorageClassName != nil && class != classOf(want) {
			p.remarks = append(p.remarks, fmt.Sprintf("%s keeps the storage class %q until its member is replaced", m.wal.Name, class))
		}
		return p.grow(ctx, m.wal.DeepCopy(), p.walSize())
	case !m.needsWAL() && isUnbound(m.wal) && (want == nil || m.wal.Annotations[objects.UnboundAnnotation] != want.Annotations[objects.UnboundAnnotation]):
		// The precondition fails if the claim has been bound since it was read.
		return cmp.Or(client.IgnoreNotFound(p.client.Delete(ctx, m.wal, client.Preconditions{ResourceVersion: &m.wal.ResourceVersion})), errStale)
	default:
		p.wait("the volume claim %s waits for a volume of the storage class %q", m.wal.Name, classOf(m.wal))
	}
	return nil
}

// walSize grows in proportion to the data's volumes, because an alarm about free space can be about either.
func (p *pass) walSize() resource.Quantity {
	storage, grown := p.cluster.Spec.Storage, p.volumeSize()
	if storage.MaxSize == nil || grown.Cmp(storage.Size) <= 0 {
		return storage.WAL.Size
	}
	mebibytes := (storage.WAL.Size.Value() >> 20) * (grown.Value() >> 20) / (storage.Size.Value() >> 20)
	return *resource.NewQuantity(mebibytes<<20, resource.BinarySI)
}
