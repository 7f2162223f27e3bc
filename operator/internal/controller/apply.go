// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// owner returns the reference that has an object deleted with the cluster.
func (p *pass) owner() *metav1.OwnerReference {
	return &metav1.OwnerReference{APIVersion: api.Group + "/" + api.Version, Kind: "Cluster", Name: p.cluster.Name, UID: p.cluster.UID, Controller: new(true)}
}

// keeper returns the owner of the volumes and passwords, which is nil unless the user has opted out of
// keeping them.
func (p *pass) keeper() *metav1.OwnerReference {
	if p.cluster.Spec.DeletionPolicy == api.Delete {
		return p.owner()
	}
	return nil
}

// owner returns the reference that has an object deleted with a member's volume claim.
func (m *member) owner() *metav1.OwnerReference {
	return &metav1.OwnerReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Name: m.claim.Name, UID: m.claim.UID, Controller: new(true)}
}

func kindOf(o client.Object) string { return reflect.TypeOf(o).Elem().Name() }

// get reads one of the cluster's objects from the cache.
func (p *pass) get(ctx context.Context, name string, into client.Object) (exists bool, err error) {
	err = p.client.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}, into)
	if err == nil && into.GetLabels()[objects.ClusterLabel] != p.cluster.Name {
		return false, foreign(into)
	}
	return err == nil, client.IgnoreNotFound(err)
}

func foreign(o client.Object) error {
	return fmt.Errorf("%s %s exists, but %w; delete it, or hand it over by setting its label %s to the cluster's name",
		kindOf(o), o.GetName(), errForeign, objects.ClusterLabel)
}

var errForeign = errors.New("does not belong to this cluster")

// lostLabel reports whether an object without the cluster's label is the cluster's nevertheless.
func (p *pass) lostLabel(o client.Object, owner *metav1.OwnerReference) bool {
	if has := metav1.GetControllerOf(o); has != nil {
		return owner != nil && has.UID == owner.UID
	}
	c := p.cluster
	// "kubectl replace" is a usual way to change a password, and drops all metadata.
	isPassword := o.GetName() == objects.Name(c, objects.App) || o.GetName() == objects.Name(c, objects.Replication)
	wasReplaced := isPassword && c.Status.Database.Created && o.GetName() != c.Spec.Application.PasswordSecret
	return o.GetLabels()[objects.ClusterLabel] == "" && (wasReplaced || o.GetLabels()["app.kubernetes.io/managed-by"] == "gausskit")
}

// restoreLabels sets the wanted labels that selectors rely on.
func restoreLabels(o client.Object, want map[string]string) {
	labels := map[string]string{}
	maps.Copy(labels, o.GetLabels())
	for key, value := range want {
		if !strings.HasPrefix(key, "app.kubernetes.io/") {
			labels[key] = value
		}
	}
	o.SetLabels(labels)
}

// create never takes over an object that has the same name by coincidence.
func (p *pass) create(ctx context.Context, o client.Object, owner *metav1.OwnerReference) error {
	setOwner(o, owner)
	err := p.client.Create(ctx, o)
	if apierrors.IsAlreadyExists(err) {
		existing := newLike(o)
		if err := p.live.Get(ctx, client.ObjectKeyFromObject(o), existing); err != nil || existing.GetLabels()[objects.ClusterLabel] == p.cluster.Name {
			return errStale
		}
		if !p.lostLabel(existing, owner) {
			return foreign(existing)
		}
		return cmp.Or(p.change(ctx, existing, func() { restoreLabels(existing, o.GetLabels()) }), errStale)
	}
	if err != nil {
		return fmt.Errorf("create %s %s: %w", kindOf(o), o.GetName(), err)
	}
	return nil
}

func newLike[T client.Object](o T) T { return reflect.New(reflect.TypeOf(o).Elem()).Interface().(T) }

func setOwner(o client.Object, owner *metav1.OwnerReference) {
	owners := slices.DeleteFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.Controller != nil && *r.Controller })
	if owner != nil {
		owners = append(owners, *owner)
	}
	o.SetOwnerReferences(owners)
}

// ensure creates an object, or calls update on the existing one, and returns the result. Whatever update
// leaves alone belongs to the user. update may be nil.
func ensure[T client.Object](ctx context.Context, p *pass, want T, owner *metav1.OwnerReference, update func(T)) (T, error) {
	current := newLike(want)
	exists, err := p.get(ctx, want.GetName(), current)
	if err != nil {
		return want, err
	}
	if !exists {
		return want, p.create(ctx, want, owner)
	}
	return current, p.change(ctx, current, func() {
		restoreLabels(current, want.GetLabels())
		setOwner(current, owner)
		if update != nil {
			update(current)
		}
	})
}

// change writes an object if edit has modified it. It fails if the cached object was out of date.
func (p *pass) change(ctx context.Context, o client.Object, edit func()) error {
	before := o.DeepCopyObject().(client.Object)
	edit()
	if equality.Semantic.DeepEqual(before, o) {
		return nil
	}
	if err := p.client.Patch(ctx, o, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); apierrors.IsNotFound(err) {
		return errStale
	} else if err != nil {
		return fmt.Errorf("update %s %s: %w", kindOf(o), o.GetName(), err)
	}
	return nil
}

// deleteIfExists deletes an object, but not a later one of the same name.
func (p *pass) deleteIfExists(ctx context.Context, o client.Object) error {
	if o.GetUID() == "" {
		if exists, err := p.get(ctx, o.GetName(), o); err != nil || !exists {
			return err
		}
	}
	if o.GetDeletionTimestamp() != nil {
		return nil
	}
	if err := p.client.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID())}); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s %s: %w", kindOf(o), o.GetName(), err)
	}
	return nil
}
