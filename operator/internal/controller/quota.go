// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// exceededQuota matches the API server's refusal. It has no code, and is the only source of the new Pod's usage after
// defaults and scopes have been applied.
var exceededQuota = regexp.MustCompile(`exceeded quota: (\S+), requested: (\S+), used: (\S+), limited: (\S+)`) // read-only

// checkQuota returns nil if a Pod was refused only for a quota that suffices once the members' Pods are gone.
func checkQuota(refusal error, replaces []*member) error {
	found := exceededQuota.FindStringSubmatch(refusal.Error())
	if found == nil {
		return refusal
	}
	requested := parseUsage(found[2])
	used := parseUsage(found[3])
	limits := parseUsage(found[4])
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		total, limit := used[name], limits[name]
		for _, m := range replaces {
			total.Add(requested[name])
			if m.pod != nil {
				total.Sub(usage(m.pod, name))
			}
		}
		if total.Cmp(limit) > 0 {
			return fmt.Errorf("the new Pods would raise %s to %s, and the resource quota %s allows %s", name, &total, found[1], &limit)
		}
	}
	return nil
}

// parseUsage reads a list such as "pods=3,requests.memory=1Gi".
func parseUsage(list string) map[string]resource.Quantity {
	all := map[string]resource.Quantity{}
	for entry := range strings.SplitSeq(list, ",") {
		name, text, _ := strings.Cut(entry, "=")
		if value, err := resource.ParseQuantity(text); err == nil {
			all[name] = value
		}
	}
	return all
}

// usage returns what a Pod takes of a quota's resource: the most that its containers need at one time.
func usage(pod *corev1.Pod, name string) resource.Quantity {
	if name == "pods" || name == "count/pods" {
		return *resource.NewQuantity(1, resource.DecimalSI)
	}
	name, isLimit := strings.CutPrefix(strings.TrimPrefix(name, "requests."), "limits.")
	of := func(r *corev1.ResourceRequirements) int64 {
		list := r.Requests
		if isLimit {
			list = r.Limits
		}
		return list.Name(corev1.ResourceName(name), resource.DecimalSI).MilliValue()
	}
	running, peak := int64(0), of(cmp.Or(pod.Spec.Resources, &corev1.ResourceRequirements{}))
	for i, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		peak = max(peak, running+of(&c.Resources))
		if i >= len(pod.Spec.InitContainers) || c.RestartPolicy != nil {
			running += of(&c.Resources)
		}
	}
	return *resource.NewMilliQuantity(peak+of(&corev1.ResourceRequirements{Requests: pod.Spec.Overhead, Limits: pod.Spec.Overhead}), resource.DecimalSI)
}
