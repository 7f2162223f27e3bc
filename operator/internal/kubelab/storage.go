// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/tools/cache"
)

const (
	// LocalClass is the default storage class. A volume belongs to the node of its first Pod, has
	// exactly the requested size, grows with the request, and contains lost+found like a new disk.
	// It is a tmpfs, so its data counts towards the memory limit of the container that wrote it.
	LocalClass = "local"
	// SharedClass is the storage class for ReadWriteMany. Its volumes are like those of
	// [LocalClass], but are empty, writable by all users, and available even on a cut-off node.
	SharedClass = "shared"

	provisioner   = "kubelab/tmpfs"
	provisionedBy = "pv.kubernetes.io/provisioned-by"
	selectedNode  = "volume.kubernetes.io/selected-node"
)

func (l *Lab) createClasses(ctx context.Context) error {
	for _, class := range []*storagev1.StorageClass{
		{
			ObjectMeta:        metav1.ObjectMeta{Name: LocalClass, Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}},
			VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer),
		},
		{ObjectMeta: metav1.ObjectMeta{Name: SharedClass}},
	} {
		class.Provisioner, class.AllowVolumeExpansion = provisioner, new(true)
		if _, err := l.client.StorageV1().StorageClasses().Create(ctx, class, metav1.CreateOptions{}); err != nil {
			return fmt.Errorf("create storage class %s: %w", class.Name, err)
		}
	}
	return nil
}

// provision creates, grows and deletes volumes until ctx ends. It retries after each failure.
func (l *Lab) provision(ctx context.Context) {
	changed := make(chan struct{}, 1)
	notify := func(any) {
		select {
		case changed <- struct{}{}:
		default:
		}
	}
	watch := func(resource string, options cache.InformerOptions) cache.Store {
		options.ListerWatcher = cache.NewListWatchFromClient(l.client.CoreV1().RESTClient(), resource, "", fields.Everything())
		options.Handler = cache.ResourceEventHandlerFuncs{AddFunc: notify, UpdateFunc: func(_, o any) { notify(o) }}
		store, informer := cache.NewInformerWithOptions(options)
		l.owned.Go(func() { informer.RunWithContext(ctx) })
		return store
	}
	claims := watch("persistentvolumeclaims", cache.InformerOptions{ObjectType: &corev1.PersistentVolumeClaim{}})
	volumes := watch("persistentvolumes", cache.InformerOptions{ObjectType: &corev1.PersistentVolume{}})
	retry := time.NewTicker(time.Second)
	defer retry.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-retry.C:
		}
		for _, o := range claims.List() {
			if claim, ok := o.(*corev1.PersistentVolumeClaim); ok {
				l.logFailure("claim "+claim.Name, l.serveClaim(ctx, claim.DeepCopy()))
			}
		}
		for _, o := range volumes.List() {
			if volume, ok := o.(*corev1.PersistentVolume); ok {
				l.logFailure("volume "+volume.Name, l.reclaim(ctx, volume))
			}
		}
	}
}

func (l *Lab) logFailure(object string, failure error) {
	if failure == nil {
		return
	}
	if log, err := os.OpenFile(l.path("logs", "provisioner.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644); err == nil {
		fmt.Fprintf(log, "%s %s: %v\n", time.Now().Format(time.RFC3339), object, failure)
		log.Close()
	}
}

// serveClaim also serves classes that a test creates with the provisioner of [LocalClass].
func (l *Lab) serveClaim(ctx context.Context, claim *corev1.PersistentVolumeClaim) error {
	if claim.Annotations["volume.kubernetes.io/storage-provisioner"] != provisioner {
		return nil
	}
	if claim.Spec.VolumeName == "" && claim.DeletionTimestamp == nil {
		return l.createVolume(ctx, claim)
	}
	size := *claim.Spec.Resources.Requests.Storage()
	if claim.Status.Phase != corev1.ClaimBound || size.Cmp(*claim.Status.Capacity.Storage()) <= 0 {
		return nil
	}
	volume, err := l.client.CoreV1().PersistentVolumes().Get(ctx, claim.Spec.VolumeName, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if err := l.shell(ctx, `mount -o remount,size=$2 "$1"`, l.live("volumes", volume.Name), strconv.FormatInt(size.Value(), 10)); err != nil {
		return err
	}
	volume.Spec.Capacity[corev1.ResourceStorage] = size
	if _, err := l.client.CoreV1().PersistentVolumes().Update(ctx, volume, metav1.UpdateOptions{}); err != nil {
		return err
	}
	claim.Status.Capacity, claim.Status.Conditions = volume.Spec.Capacity, nil
	_, err = l.client.CoreV1().PersistentVolumeClaims(claim.Namespace).UpdateStatus(ctx, claim, metav1.UpdateOptions{})
	return err
}

const createVolumeScript = `
if ! mountpoint -q "$1"; then
	mkdir -p "$1"
	mount -t tmpfs -o size=$2,mode=$3 tmpfs "$1"
	if [ $3 = 755 ]; then mkdir -m 700 "$1/lost+found"; fi
fi
`

func (l *Lab) createVolume(ctx context.Context, claim *corev1.PersistentVolumeClaim) error {
	name, size := "pvc-"+string(claim.UID), claim.Spec.Resources.Requests.Storage()
	mode, nodes := "777", corev1.NodeSelectorRequirement{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpExists}
	if node := claim.Annotations[selectedNode]; node != "" {
		mode = "755"
		nodes.Operator = corev1.NodeSelectorOpIn
		nodes.Values = []string{node}
	}
	if err := l.shell(ctx, createVolumeScript, l.live("volumes", name), strconv.FormatInt(size.Value(), 10), mode); err != nil {
		return err
	}
	_, err := l.client.CoreV1().PersistentVolumes().Create(ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{provisionedBy: provisioner}},
		Spec: corev1.PersistentVolumeSpec{
			Capacity:                      corev1.ResourceList{corev1.ResourceStorage: *size},
			AccessModes:                   claim.Spec.AccessModes,
			StorageClassName:              *claim.Spec.StorageClassName,
			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			PersistentVolumeSource:        corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: l.live("volumes", name)}},
			ClaimRef: &corev1.ObjectReference{
				APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID,
			},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{
				NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{nodes}}},
			}},
		},
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

func (l *Lab) reclaim(ctx context.Context, volume *corev1.PersistentVolume) error {
	released := volume.Status.Phase == corev1.VolumeReleased && volume.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete
	if !released || volume.Annotations[provisionedBy] != provisioner || volume.DeletionTimestamp != nil {
		return nil
	}
	err := l.shell(ctx, `if mountpoint -q "$1"; then umount -l "$1"; rmdir "$1"; fi`, l.live("volumes", volume.Name))
	if err != nil {
		return err
	}
	return l.client.CoreV1().PersistentVolumes().Delete(ctx, volume.Name, metav1.DeleteOptions{})
}

// VolumePath returns a path on the host for the root of a bound claim's volume. The path leads
// through /proc, so it must not be canonicalized. It works while the node is cut off or killed.
func (l *Lab) VolumePath(ctx context.Context, namespace, claim string) (string, error) {
	c, err := l.client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, claim, metav1.GetOptions{})
	if err == nil && c.Spec.VolumeName == "" {
		err = errors.New("the claim is not bound")
	}
	if err == nil {
		err = l.checkNamespaces()
	}
	if err != nil {
		return "", fmt.Errorf("kubelab: find the volume of %s/%s: %w", namespace, claim, err)
	}
	return l.outside(l.live("volumes", c.Spec.VolumeName)), nil
}

// DestroyVolume deletes all files of a claim's volume, as if its disk had been replaced. The claim
// stays bound. A running Pod may create new files meanwhile; kill its node first to prevent that.
func (l *Lab) DestroyVolume(ctx context.Context, namespace, claim string) error {
	path, err := l.VolumePath(ctx, namespace, claim)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if e.Name() != "lost+found" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(path, e.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("kubelab: destroy the volume of %s/%s: %w", namespace, claim, err)
	}
	return nil
}
