// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// isChecked reports whether the spec's image and volumes with backups have passed the checks.
func (p *pass) isChecked() bool {
	spec, database := &p.cluster.Spec, p.cluster.Status.Database
	if database == nil || database.Image.Name != spec.Image {
		return false
	}
	hasBackups := spec.Backup == nil || spec.Backup.ClaimName == database.BackupClaim
	hasRepository := spec.BackupRepository == nil || (database.Repository && database.Directory == objects.RepositoryDirectory(p.cluster))
	return hasBackups && hasRepository && (database.Created || database.Restore == objects.RestoreHash(p.cluster))
}

// awaitsCheck reports whether the members must keep their files and Pods, because the spec could make them
// create the wrong database.
func (p *pass) awaitsCheck() bool { return !p.cluster.Status.Database.Created && !p.isChecked() }

// checkImage lets the members have the spec's image and backup volume only after a Pod of its own has
// tried them. A mistyped name, an older major version or another C library therefore stops no member.
func (p *pass) checkImage(ctx context.Context) error {
	c := p.cluster
	database := api.Installation{Engine: c.Spec.Engine}
	if c.Status.Database != nil {
		database = *c.Status.Database
	}
	switch next := database.Next; {
	case next != nil && next.Name != c.Spec.Image && p.canCancel(database):
		database.Next, database.Upgrading = nil, false
		return p.record(database, "UpgradeCancelled", "the database stays at version %s", database.Image.Major)
	case next != nil || p.isChecked():
		return p.deleteIfExists(ctx, &corev1.Pod{ObjectMeta: objects.Meta(c, objects.Probe)})
	}
	for _, i := range objects.RepositoryImports(c, !database.Created) { // otherwise only an event of the Pod would name the cause
		if _, err := p.usersSecret(ctx, i.Secret, i.Key); err != nil && !database.Created {
			return p.tolerate("SecretUnusable", err)
		}
	}
	found, err := p.probe(ctx)
	if err != nil || found == nil {
		return err
	}
	if found.Problem != "" {
		p.fail("CheckFailed", errors.New(found.Problem))
		return nil
	}
	if err := decide.CheckOrigin(c, found.LastBackup, c.Annotations[objects.AllowRestoreAnnotation]); err != nil && !database.Created {
		if c.Spec.Restore != nil {
			err = fmt.Errorf("%w. To restore it anyway, set the annotation %s=%s", err, objects.AllowRestoreAnnotation, found.LastBackup.Format(time.RFC3339))
		}
		p.fail("BackupsFound", err)
		return nil
	}
	database.Directory = objects.RepositoryDirectory(c)
	database.Repository = c.Spec.BackupRepository != nil
	if c.Status.Database == nil {
		database.DefaultRequests = p.lacksDefaults(ctx)
	}
	database.Restore = objects.RestoreHash(c)
	if c.Spec.Backup != nil {
		if err := p.checkShared(ctx, c.Spec.Backup.ClaimName); err != nil {
			p.fail("CheckFailed", err)
			return nil
		}
		database.BackupClaim = c.Spec.Backup.ClaimName
	}
	image := api.Image{Name: c.Spec.Image, Major: found.Major, Libc: found.Libc, Since: metav1.NewTime(p.now)}
	database, err = decide.Accept(database, image, c.Annotations[objects.AllowLibcAnnotation])
	if errors.Is(err, decide.ErrLibc) {
		err = fmt.Errorf("%w. To use it anyway, set the annotation %s=%q, and run REINDEX afterwards", err, objects.AllowLibcAnnotation, image.Libc)
	}
	if err == nil && database.Next != nil {
		// The upgrade can still be cancelled, and only the new image has been checked for a new repository.
		database.Repository = database.Repository && c.Status.Database.Repository
		if c.Spec.Partner != nil || c.Spec.StandbyOf != nil {
			err = errors.New("the other site cannot follow a major upgrade; remove partner and standbyOf, and create the standby cluster again afterwards")
		}
	}
	if err != nil {
		p.fail("ImageRefused", fmt.Errorf("cannot use the image %s: %w", image.Name, err))
		return nil
	}
	return p.record(database, "ImageAccepted", "the image %s has version %s", image.Name, image.Major)
}

// canCancel is false while an upgrade that has no record yet may be starting.
func (p *pass) canCancel(database api.Installation) bool {
	starting := database.Engine == api.OpenGauss && p.running != nil
	return !starting && decide.CanCancelUpgrade(database, p.store)
}

func (p *pass) checkShared(ctx context.Context, name string) error {
	var claim corev1.PersistentVolumeClaim
	if err := p.live.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}, &claim); err != nil {
		return fmt.Errorf("read the backup volume claim: %w", err)
	}
	if !slices.Contains(claim.Spec.AccessModes, corev1.ReadWriteMany) {
		return fmt.Errorf("the backup volume claim %s needs the access mode ReadWriteMany, because every member mounts it", name)
	}
	return nil
}

// probe returns the result of the probe Pod, or nil while there is none. A result that blocks the
// cluster can depend on a volume, so the Pod runs again after a while.
func (p *pass) probe(ctx context.Context) (*podfs.Probe, error) {
	const repeatAfter = time.Minute
	want, err := p.template.ProbePod(p.session.libraries.Present)
	if err != nil {
		return nil, p.tolerate("PodRefused", err)
	}
	pod, state := &corev1.Pod{}, "its Pod is starting"
	switch exists, err := p.get(ctx, want.Name, pod); {
	case err != nil:
		return nil, err
	case !exists:
		if err := p.tolerate("PodRefused", p.create(ctx, want, p.owner())); err != nil {
			return nil, err
		}
	case pod.DeletionTimestamp != nil:
	case objects.Outdated(pod, want) || !metav1.IsControlledBy(pod, p.cluster):
		if err := p.deleteIfExists(ctx, pod); err != nil {
			return nil, err
		}
	case hasEnded(pod):
		found, ended := probeResult(pod)
		if p.now.Sub(ended) > repeatAfter {
			return &found, client.IgnoreNotFound(p.client.Delete(ctx, pod))
		}
		return &found, nil
	case !isStarted(pod):
		state = podProblem(pod)
	}
	p.pending = append(p.pending, note{reason: "CheckingImage", message: fmt.Sprintf("checking the image %s: %s", p.cluster.Spec.Image, state)})
	return nil, nil
}

// hasEnded does not rely on the Pod's phase alone, because a service mesh can add a container that keeps running.
func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == objects.DatabaseContainer && s.State.Terminated != nil
	})
}

func probeResult(pod *corev1.Pod) (found podfs.Probe, ended time.Time) {
	for _, s := range pod.Status.ContainerStatuses {
		if end := s.State.Terminated; end != nil && s.Name == objects.DatabaseContainer && json.Unmarshal([]byte(end.Message), &found) == nil {
			return found, end.FinishedAt.Time
		}
	}
	return podfs.Probe{Problem: "cannot check the image: " + podProblem(pod)}, pod.CreationTimestamp.Time
}

// record changes status.database, and ends the pass.
func (p *pass) record(database api.Installation, reason, format string, args ...any) error {
	p.cluster.Status.Database = &database
	p.pending = append([]note{{reason: reason, message: fmt.Sprintf(format, args...), announce: true}}, p.pending...)
	return errRecorded
}
