// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// podSettingsFile is the key of the members' Secret with the last [podSettings] that the API server has admitted.
const podSettingsFile = "pod.json"

// podSettings are the parts of the spec that only a Pod can validate.
type podSettings struct {
	Resources corev1.ResourceRequirements `json:"resources"`
	Pod       api.Pod                     `json:"pod"`
	Template  *runtime.RawExtension       `json:"template,omitempty"`
}

// admitPodSettings continues with the previous settings if the API server refuses those of the spec. No Pod is
// then replaced, and a lost one is still created.
func (p *pass) admitPodSettings(ctx context.Context) (err error) {
	spec := &p.cluster.Spec
	if p.podSettings, err = json.Marshal(podSettings{spec.Resources, spec.Pod, spec.Templates.Pod}); err != nil {
		return err
	}
	var all corev1.Secret
	if _, err := p.get(ctx, objects.Name(p.cluster, objects.Member), &all); err != nil {
		return err
	}
	var previous podSettings
	saved := all.Data[podSettingsFile]
	if !p.cluster.Status.Database.Created || bytes.Equal(saved, p.podSettings) || json.Unmarshal(saved, &previous) != nil {
		return p.buildPods(ctx)
	}
	pod, err := p.template.Pod(p.highest + 1)
	if err == nil {
		err = p.tryPod(ctx, pod, p.members...)
	}
	if err != nil {
		p.fail("PodRefused", fmt.Errorf("the Pods keep their previous settings: %w", err))
		p.podSettings = saved
		spec.Resources = previous.Resources
		spec.Pod = previous.Pod
		spec.Templates.Pod = previous.Template
	}
	return p.buildPods(ctx)
}

// buildPods runs before the Secrets are written, which depend on the Pods, and again for a renewed certificate.
func (p *pass) buildPods(context.Context) (err error) {
	for _, m := range p.members {
		if m.wanted, err = p.template.Pod(m.number); err != nil {
			return err
		}
		if m.wal != nil {
			m.wanted.Annotations[objects.WALSizeAnnotation] = capacityOf(m.wal)
		}
	}
	return nil
}

// tryPod asks whether the API server would admit a Pod in place of each given member's. The name and the quota are
// checked last, and the Pods that it replaces still take both.
func (p *pass) tryPod(ctx context.Context, pod *corev1.Pod, replaces ...*member) error {
	setOwner(pod, p.owner())
	err := p.client.Create(ctx, pod, client.DryRunAll)
	if apierrors.IsForbidden(err) {
		return checkQuota(err, replaces)
	}
	return client.IgnoreAlreadyExists(err)
}

// checkReplacement returns an error if a step would stop a member for a Pod that a policy refuses.
func (p *pass) checkReplacement(ctx context.Context, step decide.Step) error {
	stops := step.Kind == decide.Evict || step.Kind == decide.Switchover
	if !stops || !step.Member.Outdated || step.Member.Leaving {
		return nil
	}
	m := p.member(step.Member.Number)
	if p.template.LacksBackups && objects.HasBackups(m.pod) {
		return fmt.Errorf("%s is not replaced, because a new Pod would lack the backup volume", m.pod.Name)
	}
	return p.tryPod(ctx, m.wanted.DeepCopy(), m)
}

// lacksDefaults reports whether a container without requests would keep none. Those of a LimitRange take precedence.
func (p *pass) lacksDefaults(ctx context.Context) bool {
	pod, err := p.template.ProbePod(nil)
	if err != nil {
		return true
	}
	pod.Name, pod.Spec.Containers[0].Resources = pod.Name+"-defaults", corev1.ResourceRequirements{}
	return p.tryPod(ctx, pod) != nil || len(pod.Spec.Containers[0].Resources.Requests) == 0
}

// isOutdated spares a running Pod that has a backup volume which a new Pod would lack.
func (p *pass) isOutdated(m *member) bool {
	if t := p.template; t.LacksBackups && isStarted(m.pod) {
		t.LacksBackups = false
		if full, err := t.Pod(m.number); err == nil && !objects.Outdated(m.pod, full) {
			return false
		}
	}
	return objects.Outdated(m.pod, m.wanted) || p.retriesWALMove(m)
}
