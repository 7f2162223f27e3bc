// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// ensureMemberServices gives each member its address. The Service belongs to the volume claim, because
// the store's data on that volume contains the address.
func (p *pass) ensureMemberServices(ctx context.Context) error {
	for _, m := range p.members {
		claim := m.owner()
		former := m.claim.Annotations[objects.AddressAnnotation]
		repair := func(s *corev1.Service) { objects.RepairService(s, objects.MemberService(p.cluster, m.number, "")) }
		service, err := ensure(ctx, p, objects.MemberService(p.cluster, m.number, former), claim, repair)
		// The address is taken, or belongs to another Kubernetes cluster. That of a deleted Service is free a moment later.
		if apierrors.IsInvalid(err) && former != "" && p.persists("refused "+former) {
			service, err = ensure(ctx, p, objects.MemberService(p.cluster, m.number, ""), claim, nil)
		}
		m.address = former
		if err == nil {
			m.address = service.Spec.ClusterIP
			err = p.change(ctx, m.claim, func() {
				metav1.SetMetaDataAnnotation(&m.claim.ObjectMeta, objects.AddressAnnotation, m.address)
				if former != "" && former != m.address && p.cluster.Status.Database.Created {
					m.claim.Annotations[objects.MovedAnnotation] = former
				}
			})
		}
		if err != nil && former != "" && p.mayBeCopy(ctx) { // the former address would lead to the original
			return err
		}
		if err := p.tolerate("ServiceRefused", err); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) ensureServices(ctx context.Context) error {
	return cmp.Or(p.tolerate("ServiceRefused", p.ensureService(ctx, objects.Write)), p.tolerate("ServiceRefused", p.ensureService(ctx, objects.Read)))
}

// ensureService applies the template last, so that a mistake in it leaves a Service that works.
func (p *pass) ensureService(ctx context.Context, suffix string) error {
	c := p.cluster
	service, err := ensure(ctx, p, objects.Service(c, suffix), p.owner(), func(s *corev1.Service) { objects.RepairService(s, objects.Service(c, suffix)) })
	if err != nil {
		return err
	}
	empty := objects.Slice(c, suffix, service.Spec.ClusterIP)
	slice, err := ensure(ctx, p, empty, p.owner(), func(s *discoveryv1.EndpointSlice) {
		s.Ports = empty.Ports
		s.Endpoints = slices.DeleteFunc(s.Endpoints, p.leadsToOriginal)
	})
	if err != nil {
		return err
	}
	p.slices[suffix] = slice
	if suffix == objects.Write {
		p.routed = endpoints.Addresses(slice)
	}
	want, err := objects.ServiceWithTemplate(c, suffix, service)
	if err != nil {
		return err
	}
	return p.change(ctx, service, func() { service.ObjectMeta, service.Spec = want.ObjectMeta, want.Spec })
}

func (p *pass) replaceAfter() time.Duration { return p.cluster.Spec.ReplaceAfter.Or(10 * time.Minute) }

// staysDown reports whether the cluster has not served clients for long. Without the store, a primary can still
// commit as long as a standby runs.
func (p *pass) staysDown() bool {
	ready := meta.FindStatusCondition(p.cluster.Status.Conditions, api.Ready)
	if !p.cluster.Status.Database.Created || ready == nil || p.now.Sub(ready.LastTransitionTime.Time) < p.replaceAfter() {
		return false
	}
	started := slices.DeleteFunc(slices.Clone(p.members), func(m *member) bool { return !isStarted(m.pod) })
	return ready.Status == metav1.ConditionFalse || (ready.Status == metav1.ConditionUnknown && len(started) < 2)
}

func (p *pass) ensureShared(ctx context.Context) error {
	c := p.cluster
	var accounts []string
	for _, m := range p.members {
		accounts = append(accounts, cmp.Or(cmp.Or(m.pod, m.wanted).Spec.ServiceAccountName, "default"))
	}
	account, role, binding := objects.Access(c, accounts)
	budget := objects.Budget(c, max(len(p.members), int(c.Spec.Instances)), p.staysDown())
	_, accountErr := ensure(ctx, p, account, p.owner(), nil)
	_, roleErr := ensure(ctx, p, role, p.owner(), func(r *rbacv1.Role) { r.Rules = role.Rules })
	_, bindingErr := ensure(ctx, p, binding, p.owner(), func(b *rbacv1.RoleBinding) { b.Subjects = binding.Subjects })
	_, budgetErr := ensure(ctx, p, budget, p.owner(), func(b *policyv1.PodDisruptionBudget) { b.Spec = budget.Spec })
	return p.tolerate(reasonFailed, errors.Join(accountErr, roleErr, bindingErr, budgetErr))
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
			pod = m.wanted.DeepCopy()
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
				restoreLabels(pod, objects.MemberMeta(p.cluster, m.number).Labels)
				metav1.SetMetaDataAnnotation(&pod.ObjectMeta, objects.FilesAnnotation, p.files)
			})
		}
		if err = p.tolerate("PodRefused", err); err != nil {
			return err
		}
	}
	return nil
}
