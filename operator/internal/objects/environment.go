// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha/member"
)

var (
	variableName    = regexp.MustCompile(`^[A-Za-z_]\w*$`)                                 // read-only
	managedVariable = regexp.MustCompile(`^(PG[A-Z]*|GAUSS\w*|POD_\w*|LC_ALL|PATH|HOME)$`) // read-only
)

// listServerEnv notes the variables that the spec adds to a new Pod's database container. The server does not
// get those that an admission controller adds later.
func listServerEnv(pod *corev1.Pod) {
	var names []string
	for _, v := range pod.Spec.Containers[0].Env {
		if variableName.MatchString(v.Name) && !managedVariable.MatchString(v.Name) && hasValue(v) {
			names = append(names, v.Name)
		}
	}
	if len(names) > 0 {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, envAnnotation, strings.Join(names, " "))
	}
}

// hasValue is false for a variable that is empty or optional, because a member does not start without one that its file names.
func hasValue(v corev1.EnvVar) bool {
	var optional *bool
	switch from := v.ValueFrom; {
	case from == nil:
		return v.Value != ""
	case from.SecretKeyRef != nil:
		optional = from.SecretKeyRef.Optional
	case from.ConfigMapKeyRef != nil:
		optional = from.ConfigMapKeyRef.Optional
	}
	return optional == nil || !*optional
}

func serverEnv(pod *corev1.Pod) map[string]member.Secret {
	env := map[string]member.Secret{}
	for name := range strings.FieldsSeq(pod.Annotations[envAnnotation]) {
		env[name] = member.Secret{Env: name}
	}
	return env
}
