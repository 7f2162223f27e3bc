// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package api defines the Cluster resource. "make generate" derives the custom resource definition
// and the deep-copy methods from these types, so their comments are what "kubectl explain" prints.
//
// +kubebuilder:object:generate=true
// +groupName=gausskit.github.io
// +versionName=v1alpha1
package api

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// The API group and version of the Cluster resource.
const (
	Group   = "gausskit.github.io"
	Version = "v1alpha1"
)

// AddToScheme registers the types of this package.
func AddToScheme(scheme *runtime.Scheme) error {
	version := schema.GroupVersion{Group: Group, Version: Version}
	scheme.AddKnownTypes(version, &Cluster{}, &ClusterList{})
	metav1.AddToGroupVersion(scheme, version)
	return nil
}
