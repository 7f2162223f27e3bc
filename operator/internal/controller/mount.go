// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/gausskit/gausskit/operator/internal/objects"
)

// mountTimeout is how long a Pod may wait for its volumes before the operator suspects one.
const mountTimeout = 30 * time.Second

// checkBackupMount lets new Pods start without a backup volume whose file server is unreachable. A Pod's status does
// not say which volume blocks it, so a second Pod on its node tries that volume alone, and stays until it succeeds.
func (p *pass) checkBackupMount(ctx context.Context) error {
	c, check := p.cluster, &corev1.Pod{}
	exists, err := p.get(ctx, objects.Name(c, objects.Mount), check)
	if err != nil {
		return p.tolerate("PodRefused", err)
	}
	node := ""
	for _, m := range p.members {
		if m.pod != nil && objects.HasBackups(m.pod) && p.awaitsVolumes(m.pod) {
			node = m.pod.Spec.NodeName
		}
	}
	isInUse := c.Spec.Backup != nil && c.Status.Database.BackupClaim != "" && !p.template.LacksBackups
	if !exists && (node == "" || !isInUse) {
		return nil
	}
	want, err := p.template.MountPod(node)
	nodeMatters := slices.ContainsFunc(p.members, func(m *member) bool {
		return m.pod == nil || m.pod.Spec.NodeName == "" || m.pod.Spec.NodeName == check.Spec.NodeName
	})
	switch {
	case err != nil:
	case !exists:
		err = p.create(ctx, want, p.owner())
	case !isInUse || !nodeMatters || objects.Outdated(check, want), hasEnded(check) && node != check.Spec.NodeName:
		err = p.deleteIfExists(ctx, check)
	case p.awaitsVolumes(check):
		p.template.LacksBackups = true
		p.fail("BackupVolumeMissing",
			fmt.Errorf("the node %s cannot mount the backup volume claim %s, so new Pods start without it, and archive no WAL. See the events of the Pod %s",
				check.Spec.NodeName, c.Status.Database.BackupClaim, check.Name))
	}
	return p.tolerate("PodRefused", err)
}

func (p *pass) awaitsVolumes(pod *corev1.Pod) bool {
	c := condition(pod, corev1.PodReadyToStartContainers)
	isBlocked := c.Status == corev1.ConditionFalse && p.now.Sub(c.LastTransitionTime.Time) >= mountTimeout
	return isBlocked && pod.DeletionTimestamp == nil && !hasEnded(pod)
}
