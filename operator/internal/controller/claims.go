// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// ensureClaims comes first in a pass, so that no other failure keeps a new deletion policy from the volumes.
func (p *pass) ensureClaims(ctx context.Context) error {
	for _, m := range p.members {
		if m.claim.DeletionTimestamp != nil {
			continue
		}
		if err := p.change(ctx, m.claim, func() { setOwner(m.claim, p.keeper()); p.annotate(m.claim) }); err != nil {
			return err
		}
	}
	for _, m := range p.members {
		claim := m.claim.DeepCopy()
		want, err := objects.ClaimWithTemplate(p.cluster, m.number, claim)
		if err == nil {
			err = p.change(ctx, claim, func() { claim.ObjectMeta = want.ObjectMeta })
		}
		if err != nil {
			return p.tolerate("ClaimRefused", err)
		}
		m.claim = claim
	}
	return nil
}

func isUnbound(claim *corev1.PersistentVolumeClaim) bool {
	return claim.Spec.VolumeName == "" && claim.Status.Phase != corev1.ClaimBound
}

func isGone(claim *corev1.PersistentVolumeClaim) bool {
	return claim == nil || claim.DeletionTimestamp != nil || claim.Status.Phase == corev1.ClaimLost
}

func classOf(claim *corev1.PersistentVolumeClaim) string {
	return *cmp.Or(claim.Spec.StorageClassName, new(""))
}

// replaceUnbound deletes the claims that differ from the spec and have never had a volume, because a claim cannot be
// corrected. A claim that a backup tool is restoring has no volume either, but lacks the annotation.
func (p *pass) replaceUnbound(ctx context.Context) error {
	c := p.cluster
	want, err := objects.Claim(c, p.highest+1, c.Spec.Storage.Size)
	if err != nil {
		return p.tolerate("ClaimRefused", err)
	}
	isNew, deleted := !c.Status.Database.Created, false
	hasData := slices.ContainsFunc(p.members, func(m *member) bool { return !isUnbound(m.claim) })
	for _, m := range p.members {
		hash, neverBound := m.claim.Annotations[objects.UnboundAnnotation]
		differs := hash != want.Annotations[objects.UnboundAnnotation] && m.claim.Spec.DataSourceRef == nil
		switch {
		case m.isCondemned():
		case !isUnbound(m.claim):
			if class := classOf(m.claim); want.Spec.StorageClassName != nil && class != classOf(want) {
				p.remarks = append(p.remarks, fmt.Sprintf("%s keeps the storage class %q until its member is replaced", m.claim.Name, class))
			}
		case differs && (isNew || (neverBound && hasData)):
			// The precondition fails if the claim has been bound since it was read.
			if err := p.client.Delete(ctx, m.claim, client.Preconditions{ResourceVersion: &m.claim.ResourceVersion}); client.IgnoreNotFound(err) != nil {
				return p.tolerate("ClaimRefused", err)
			}
			deleted = true
		default:
			p.wait("the volume claim %s waits for a volume of the storage class %q", m.claim.Name, classOf(m.claim))
		}
	}
	if deleted {
		return errStale
	}
	return nil
}

// findClaim handles a member's Pod whose volume claim is not in the cache.
func (p *pass) findClaim(ctx context.Context, pod *corev1.Pod) error {
	claim := &corev1.PersistentVolumeClaim{}
	switch err := p.live.Get(ctx, client.ObjectKeyFromObject(pod), claim); {
	case apierrors.IsNotFound(err) && pod.Spec.NodeName == "":
		return p.deleteIfExists(ctx, pod)
	case err != nil:
		return client.IgnoreNotFound(err)
	case claim.Labels[objects.StateLabel] == objects.Removed || claim.Annotations[objects.DatabaseAnnotation] == "":
		return nil
	}
	labels := objects.MemberMeta(p.cluster, objects.Number(p.cluster, pod.Name)).Labels
	return cmp.Or(p.change(ctx, claim, func() { restoreLabels(claim, labels) }), errStale)
}

// checkBackupClaim lets new Pods start without a backup volume that is gone.
func (p *pass) checkBackupClaim(ctx context.Context) error {
	name := p.cluster.Status.Database.BackupClaim
	if p.cluster.Spec.Backup == nil || name == "" {
		return nil
	}
	var claim corev1.PersistentVolumeClaim
	err := p.live.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}, &claim)
	if apierrors.IsNotFound(err) || isGone(&claim) {
		p.template.LacksBackups = true
		p.fail("BackupVolumeMissing", fmt.Errorf("the backup volume claim %s is gone or being deleted, so new Pods start without it, and archive no WAL. "+
			"Copy the backups from a running Pod, and set another backup.claimName", name))
	}
	return client.IgnoreNotFound(err)
}

// growClaims does not wait for healthy members, because a full volume may be why they are not.
func (p *pass) growClaims(ctx context.Context) error {
	size := p.volumeSize()
	for _, m := range p.members {
		if m.claim.Status.Phase != corev1.ClaimBound || m.isLeaving() || m.isCondemned() {
			continue
		}
		if err := p.tolerate("ResizeRefused", p.grow(ctx, m.claim.DeepCopy(), size)); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) annotate(claim *corev1.PersistentVolumeClaim) {
	text, _ := json.Marshal(p.cluster.Status.Database) // plain values
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, objects.DatabaseAnnotation, string(text))
	if !isUnbound(claim) {
		delete(claim.Annotations, objects.UnboundAnnotation)
	}
}

func (p *pass) grow(ctx context.Context, claim *corev1.PersistentVolumeClaim, size resource.Quantity) error {
	if claim.Status.Capacity.Storage().Cmp(size) >= 0 {
		return nil
	}
	p.pending = append(p.pending, note{reason: "GrowingVolumes", message: fmt.Sprintf("the volumes are growing to %s", &size), announce: true})
	if claim.Spec.Resources.Requests.Storage().Cmp(size) >= 0 {
		return nil
	}
	return p.change(ctx, claim, func() {
		claim.Spec.Resources.Requests[corev1.ResourceStorage] = size
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, objects.GrownAnnotation, p.now.UTC().Format(time.RFC3339))
	})
}

// smallestVolume returns a size in bytes. A volume can have grown beyond the spec, or have failed to grow.
func (p *pass) smallestVolume() (size int64) {
	for _, m := range p.members {
		for _, claim := range []*corev1.PersistentVolumeClaim{m.claim, cmp.Or(m.wal, m.claim)} {
			if capacity := claim.Status.Capacity.Storage().Value(); capacity > 0 {
				size = min(cmp.Or(size, capacity), capacity)
			}
		}
	}
	return cmp.Or(size, p.cluster.Spec.Storage.Size.Value())
}

func (p *pass) volumeSize() resource.Quantity {
	storage := p.cluster.Spec.Storage
	var volumes []decide.Volume
	for _, m := range p.members {
		if isUnbound(m.claim) && m.isCondemned() { // its size may be the mistake
			continue
		}
		v := decide.Volume{
			Requested: m.claim.Spec.Resources.Requests.Storage().Value(), Capacity: m.claim.Status.Capacity.Storage().Value(),
			Low: p.lacksSpace(objects.MemberID(p.cluster, m.number)), SinceGrown: math.MaxInt64,
		}
		if grown, err := time.Parse(time.RFC3339, m.claim.Annotations[objects.GrownAnnotation]); err == nil {
			v.SinceGrown = p.now.Sub(grown)
		}
		volumes = append(volumes, v)
	}
	limit := int64(0)
	if storage.MaxSize != nil {
		limit = storage.MaxSize.Value()
	}
	if size := decide.Size(storage.Size.Value(), limit, volumes); size != storage.Size.Value() {
		return *resource.NewQuantity(size, resource.BinarySI)
	}
	return storage.Size
}

// lacksSpace also asks the member's store node, because alarms need a store that can write.
func (p *pass) lacksSpace(id ha.MemberID) bool {
	if node := p.nodes.Node(string(id)); node != nil && node.DiskFull {
		return true
	}
	return p.store != nil && slices.ContainsFunc(slices.Concat(p.store.Status.ActiveAlarms(), p.store.Status.AcceptedAlarms()), func(a ha.Alarm) bool {
		return a.Member == id && (a.Code == ha.AlarmDiskLow || a.Code == ha.AlarmDiskFull)
	})
}
