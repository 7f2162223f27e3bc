// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// ensureMemberServices gives each member its address. The Service belongs to the volume claim, because
// the store's data on that volume contains the address.
func (p *pass) ensureMemberServices(ctx context.Context) error {
	for _, m := range p.members {
		claim := &metav1.OwnerReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Name: m.claim.Name, UID: m.claim.UID, Controller: new(true)}
		former := m.claim.Annotations[objects.AddressAnnotation]
		service, err := ensure(ctx, p, objects.MemberService(p.cluster, m.number, former), claim, nil)
		if apierrors.IsInvalid(err) && former != "" { // the address is taken, or belongs to another Kubernetes cluster
			service, err = ensure(ctx, p, objects.MemberService(p.cluster, m.number, ""), claim, nil)
		}
		if m.address = former; err == nil {
			m.address = service.Spec.ClusterIP
			err = p.change(ctx, m.claim, func() { metav1.SetMetaDataAnnotation(&m.claim.ObjectMeta, objects.AddressAnnotation, m.address) })
		}
		if err := p.tolerate("ServiceRefused", err); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) ensureShared(ctx context.Context) error {
	c := p.cluster
	for _, suffix := range []string{objects.Write, objects.Read} {
		service, err := ensure(ctx, p, objects.Service(c, suffix), p.owner(), nil)
		if err != nil {
			return err
		}
		slice, err := ensure(ctx, p, objects.Slice(c, suffix, service.Spec.ClusterIP), p.owner(), nil)
		if err != nil {
			return err
		}
		if suffix == objects.Write {
			p.routed = endpoints.Addresses(slice)
		}
	}
	account, role, binding := objects.Access(c)
	budget := objects.Budget(c, max(len(p.members), int(c.Spec.Instances)))
	_, accountErr := ensure(ctx, p, account, p.owner(), nil)
	_, roleErr := ensure(ctx, p, role, p.owner(), func(r *rbacv1.Role) { r.Rules = role.Rules })
	_, bindingErr := ensure(ctx, p, binding, p.owner(), func(b *rbacv1.RoleBinding) { b.Subjects = binding.Subjects })
	_, budgetErr := ensure(ctx, p, budget, p.owner(), func(b *policyv1.PodDisruptionBudget) { b.Spec = budget.Spec })
	return errors.Join(accountErr, roleErr, bindingErr, budgetErr)
}

// ensurePods creates the missing Pods. A Pod is never deleted by force, because its server may still run.
func (p *pass) ensurePods(ctx context.Context) error {
	if p.awaitsCheck() {
		return nil
	}
	lacksPeers := !p.cluster.Status.Database.Created && len(p.addresses()) < int(p.cluster.Spec.Instances)
	for _, m := range p.members {
		var err error
		cannotStart := lacksPeers || m.address == "" || m.isLeaving() || m.isCondemned()
		switch pod := m.pod; {
		case pod == nil && cannotStart:
		case pod == nil:
			pod = p.template.Pod(m.number)
			pod.Annotations[objects.FilesAnnotation] = p.files
			err = p.create(ctx, pod, p.owner())
		case pod.DeletionTimestamp != nil:
		case pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded: // as after a node's shutdown
			err = p.deleteIfExists(ctx, pod)
		case m.isCondemned() && pod.Spec.NodeName == "": // it cannot start, and would keep the claim from being deleted
			err = p.deleteIfExists(ctx, pod)
		default:
			err = p.change(ctx, pod, func() {
				setOwner(pod, p.owner())
				metav1.SetMetaDataAnnotation(&pod.ObjectMeta, objects.FilesAnnotation, p.files)
			})
		}
		if err = p.tolerate("PodRefused", err); err != nil {
			return err
		}
	}
	return nil
}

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
	return nil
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

func (p *pass) volumeSize() resource.Quantity {
	storage := p.cluster.Spec.Storage
	var volumes []decide.Volume
	for _, m := range p.members {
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
