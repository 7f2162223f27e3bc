// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	strictjson "sigs.k8s.io/json"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// object is a pointer to a Kubernetes object.
type object[T any] interface {
	*T
	metav1.Object
}

// patched returns an object after a strategic merge patch. A misspelled field is an error.
func patched[T any](base *T, patch []byte) (*T, error) {
	text, err := json.Marshal(base)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(patch, new(T)); err != nil { // the merge relies on the types of the lists' keys
		return nil, err
	}
	if text, err = strategicpatch.StrategicMergePatch(text, patch, base); err != nil {
		return nil, err
	}
	result := new(T)
	unknown, err := strictjson.UnmarshalStrict(text, result)
	return result, errors.Join(append(unknown, err)...)
}

// merge applies a template, which may be nil.
func merge[T any, P object[T]](base P, template *runtime.RawExtension) (P, error) {
	if template == nil {
		return base, nil
	}
	value, err := patched((*T)(base), template.Raw)
	if err != nil {
		return nil, err
	}
	var own metav1.PartialObjectMetadata
	if err := json.Unmarshal(template.Raw, &own); err != nil {
		return nil, err
	}
	result := P(value)
	if !reflect.DeepEqual(own.ObjectMeta, metav1.ObjectMeta{Labels: own.Labels, Annotations: own.Annotations}) || result.GetName() != base.GetName() {
		return nil, errors.New("metadata can have only labels and annotations")
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(own.Labels)), slices.Sorted(maps.Keys(own.Annotations))) {
		if strings.HasPrefix(key, api.Group+"/") {
			return nil, fmt.Errorf("%s is reserved for the operator", key)
		}
	}
	if result.GetLabels()[ClusterLabel] == "" {
		return nil, errors.New("the operator's labels cannot be removed")
	}
	return result, nil
}

// mergePod keeps the operator's containers first, so that kubectl chooses the database's by default.
func mergePod(base *corev1.Pod, template *runtime.RawExtension) (*corev1.Pod, error) {
	pod, err := merge(base, template)
	if err == nil {
		err = errors.Join(keepContainers(pod.Spec.Containers, base.Spec.Containers), keepContainers(pod.Spec.InitContainers, base.Spec.InitContainers))
	}
	if err != nil {
		return nil, err
	}
	for _, v := range base.Spec.Volumes {
		if v.EmptyDir == nil && !has(pod.Spec.Volumes, v) {
			return nil, fmt.Errorf("the volume %s cannot be changed", v.Name)
		}
	}
	return pod, nil
}

func has[T any](list []T, want T) bool {
	return slices.ContainsFunc(list, func(got T) bool { return reflect.DeepEqual(got, want) })
}

// keepContainers moves the operator's containers to the front, and checks that they still do their job.
func keepContainers(merged, own []corev1.Container) error {
	for at, want := range own {
		i := slices.IndexFunc(merged, func(c corev1.Container) bool { return c.Name == want.Name })
		if i < 0 {
			return fmt.Errorf("the container %s cannot be removed", want.Name)
		}
		got := merged[i]
		copy(merged[at+1:i+1], merged[at:i])
		merged[at] = got
		if got.Image != want.Image || !slices.Equal(got.Command, want.Command) || len(got.Args) > 0 {
			return fmt.Errorf("the image and the command of the container %s cannot be changed", want.Name)
		}
		for _, m := range want.VolumeMounts {
			if !has(got.VolumeMounts, m) {
				return fmt.Errorf("the mount at %s cannot be changed", m.MountPath)
			}
		}
		for _, m := range got.VolumeMounts {
			if strings.HasPrefix(path.Clean(m.MountPath)+"/", podfs.Volume+"/") && !has(want.VolumeMounts, m) {
				return fmt.Errorf("a mount at %s would hide the member's data", m.MountPath)
			}
		}
	}
	return nil
}

// mergeProbe gives the probe Pod the parts of the members' template that decide whether it runs, and which files it sees.
func mergeProbe(probe *corev1.Pod, template *runtime.RawExtension) error {
	full, err := merge(probe.DeepCopy(), template)
	if err != nil {
		return fmt.Errorf("templates.pod: %w", err)
	}
	to, from := &probe.Spec, &full.Spec
	probe.ObjectMeta = full.ObjectMeta
	to.Volumes = from.Volumes
	to.SecurityContext = from.SecurityContext
	to.ServiceAccountName = from.ServiceAccountName
	to.NodeSelector = from.NodeSelector
	to.Tolerations = from.Tolerations
	to.ImagePullSecrets = from.ImagePullSecrets
	to.HostAliases = from.HostAliases
	to.DNSPolicy = from.DNSPolicy
	to.DNSConfig = from.DNSConfig
	for _, c := range from.Containers {
		if main := &to.Containers[0]; c.Name == DatabaseContainer {
			main.Env = c.Env
			main.EnvFrom = c.EnvFrom
			main.ImagePullPolicy = c.ImagePullPolicy
			main.VolumeMounts = slices.DeleteFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool {
				return !slices.ContainsFunc(to.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name })
			})
		}
	}
	return nil
}

// reapply updates an existing object like "kubectl apply": it removes what only the previous template has set, and
// keeps what others have added. build returns the object for a template.
func reapply[T any, P object[T]](current P, template *runtime.RawExtension, build func(*runtime.RawExtension) (P, error)) (P, error) {
	last := current.GetAnnotations()[templateAnnotation]
	if template == nil && last == "" {
		return current, nil
	}
	want, err := build(template)
	if err != nil {
		return nil, err
	}
	was, err := build(&runtime.RawExtension{Raw: []byte(cmp.Or(last, "{}"))})
	if err != nil { // the annotation was edited, so nothing is removed
		was = want
	}
	annotations := map[string]string{templateAnnotation: ""} // without any, the patch would delete those of others
	maps.Copy(annotations, want.GetAnnotations())
	if template != nil {
		annotations[templateAnnotation] = string(template.Raw)
	}
	want.SetAnnotations(annotations)
	schema, err := strategicpatch.NewPatchMetaFromStruct(current)
	if err != nil {
		return nil, err
	}
	text := func(o P) []byte { text, _ := json.Marshal(o); return text } // these types come from JSON
	patch, err := strategicpatch.CreateThreeWayMergePatch(text(was), text(want), text(current), schema, true)
	if err != nil {
		return nil, err
	}
	return patched((*T)(current), patch)
}

// ServiceWithTemplate returns the existing [Write] or [Read] Service with the spec's template.
func ServiceWithTemplate(c *api.Cluster, suffix string, current *corev1.Service) (*corev1.Service, error) {
	field, template := "templates.writeService", c.Spec.Templates.WriteService
	if suffix == Read {
		field, template = "templates.readService", c.Spec.Templates.ReadService
	}
	service, err := reapply(current, template, func(template *runtime.RawExtension) (*corev1.Service, error) {
		s, err := merge(Service(c, suffix), template)
		if err != nil {
			return nil, err
		}
		hasPort := len(s.Spec.Ports) == 1 && s.Spec.Ports[0].Name == "database" && s.Spec.Ports[0].Port == podfs.DatabasePort
		if !hasPort || len(s.Spec.Selector) > 0 || s.Spec.Type == corev1.ServiceTypeExternalName {
			return nil, errors.New("the Service must keep its one port 5432, and can have no selector or external name")
		}
		s.Spec.Ports[0].TargetPort = intstr.FromInt32(podfs.DatabasePort)
		return s, nil
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", field, err)
	}
	return service, nil
}

// ClaimWithTemplate returns an existing volume claim with the metadata of the spec's template.
func ClaimWithTemplate(c *api.Cluster, number int, current *corev1.PersistentVolumeClaim) (*corev1.PersistentVolumeClaim, error) {
	return reapply(current, c.Spec.Templates.Claim, func(template *runtime.RawExtension) (*corev1.PersistentVolumeClaim, error) {
		claim, err := merge(&corev1.PersistentVolumeClaim{ObjectMeta: MemberMeta(c, number)}, template)
		if err != nil {
			return nil, fmt.Errorf("templates.claim: %w", err)
		}
		return &corev1.PersistentVolumeClaim{ObjectMeta: claim.ObjectMeta}, nil
	})
}
