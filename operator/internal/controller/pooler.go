// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/objects"
)

// ensurePooler keeps the pooler's objects. No failure here stops the work on the members.
func (p *pass) ensurePooler(ctx context.Context) error {
	c := p.cluster
	var errs []error
	if c.Spec.Pooler == nil {
		for _, o := range []client.Object{&appsv1.Deployment{}, &corev1.Service{}, &policyv1.PodDisruptionBudget{}, &corev1.Secret{}} {
			if exists, _ := p.get(ctx, objects.Name(c, objects.Pooler), o); exists && metav1.IsControlledBy(o, c) { // the user may run a pooler of that name
				errs = append(errs, p.deleteIfExists(ctx, o))
			}
		}
	} else if c.Status.Database.Created {
		service, budget := objects.PoolerService(c), objects.PoolerBudget(c)
		_, serviceErr := ensure(ctx, p, service, p.owner(), func(s *corev1.Service) { objects.RepairService(s, service) })
		_, budgetErr := ensure(ctx, p, budget, p.owner(), func(b *policyv1.PodDisruptionBudget) { b.Spec = budget.Spec })
		errs = append(errs, serviceErr, budgetErr, p.configurePooler(ctx), p.deployPooler(ctx))
	}
	return p.tolerate("PoolerRefused", errors.Join(errs...))
}

// configurePooler writes the Secret, and has the kubelets refresh the Pods' files at once.
func (p *pass) configurePooler(ctx context.Context) error {
	want, invalid := objects.PoolerFiles(p.cluster, p.addresses(), p.memberFiles)
	_, err := p.secret(ctx, objects.Pooler, p.owner(), func(data files) error { maps.Copy(data, want); return nil })
	var pods corev1.PodList
	if err := cmp.Or(err, p.client.List(ctx, &pods, client.InNamespace(p.cluster.Namespace), client.MatchingLabels(objects.PoolerLabels(p.cluster)))); err != nil {
		return err
	}
	slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
			continue
		}
		if condition(&pod, corev1.PodReady).Status != corev1.ConditionTrue {
			p.wait("%s: %s", pod.Name, podProblem(&pod))
		}
		if err := p.change(ctx, &pod, func() { metav1.SetMetaDataAnnotation(&pod.ObjectMeta, objects.FilesAnnotation, objects.Hash(want)) }); err != nil {
			return err
		}
	}
	return invalid
}

func (p *pass) deployPooler(ctx context.Context) error {
	pod, err := p.template.PoolerPod()
	if err != nil {
		return err
	}
	want, current := objects.PoolerDeployment(p.cluster, pod), &appsv1.Deployment{}
	_, err = p.get(ctx, want.Name, current)
	isOutdated := objects.Outdated(&corev1.Pod{ObjectMeta: current.Spec.Template.ObjectMeta}, pod)
	if err == nil && isOutdated {
		err = p.tryPod(ctx, pod.DeepCopy())
	}
	if err != nil {
		return err
	}
	current, err = ensure(ctx, p, want, p.owner(), func(d *appsv1.Deployment) {
		d.Spec.Replicas, d.Spec.Paused = want.Spec.Replicas, false
		if isOutdated {
			d.Spec.Template = want.Spec.Template
		}
	})
	status := current.Status
	for _, c := range status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			err = errors.Join(err, errors.New(c.Message))
		}
	}
	if status.ObservedGeneration != current.Generation || status.UpdatedReplicas != status.Replicas || status.AvailableReplicas < *want.Spec.Replicas {
		p.wait("waiting for the pooler's Pods")
	}
	return err
}
