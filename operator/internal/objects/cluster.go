// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// Claim returns the volume claim of a new member.
func Claim(c *api.Cluster, number int, size resource.Quantity) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: MemberMeta(c, number), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		StorageClassName: c.Spec.Storage.ClassName,
		Resources:        corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
	}}
}

// MemberService returns the Service that gives a member an address that needs no DNS and outlives its
// Pods. An empty address lets the API server choose.
func MemberService(c *api.Cluster, number int, address string) *corev1.Service {
	meta := MemberMeta(c, number)
	return &corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{
		ClusterIP: address, PublishNotReadyAddresses: true, Selector: map[string]string{ClusterLabel: c.Name, MemberLabel: meta.Name},
		Ports: []corev1.ServicePort{
			{Name: "database", Port: podfs.DatabasePort}, {Name: "http", Port: podfs.HTTPPort},
			{Name: "store", Port: podfs.StorePort}, {Name: "store-peer", Port: podfs.StorePort + 1}, {Name: "store-control", Port: podfs.StorePort + 2},
		},
	}}
}

// Service returns the [Write] or the [Read] Service. It has no selector, because the primary fills its
// EndpointSlice.
func Service(c *api.Cluster, suffix string) *corev1.Service {
	return &corev1.Service{ObjectMeta: Meta(c, suffix), Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "database", Port: podfs.DatabasePort}}}}
}

// Slice returns the empty EndpointSlice of a [Service] that has the given address.
func Slice(c *api.Cluster, suffix, serviceIP string) *discoveryv1.EndpointSlice {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta: Meta(c, suffix), AddressType: discoveryv1.AddressTypeIPv4,
		Ports: []discoveryv1.EndpointPort{{Name: new("database"), Port: new(int32(podfs.DatabasePort))}},
	}
	slice.Labels[discoveryv1.LabelServiceName], slice.Labels[discoveryv1.LabelManagedBy] = slice.Name, api.Group
	if isIPv6(serviceIP) {
		slice.AddressType = discoveryv1.AddressTypeIPv6
	}
	return slice
}

func isIPv6(address string) bool {
	ip, err := netip.ParseAddr(address)
	return err == nil && ip.Is6()
}

// Budget returns the disruption budget that lets one of the given number of members stop.
func Budget(c *api.Cluster, members int) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: Meta(c, Member), Spec: policyv1.PodDisruptionBudgetSpec{
		Selector: Members(c), MinAvailable: new(intstr.FromInt(max(members-1, 0))),
	}}
}

// Access returns the objects that allow the members to write their two EndpointSlices, and nothing else.
func Access(c *api.Cluster) (*corev1.ServiceAccount, *rbacv1.Role, *rbacv1.RoleBinding) {
	name := Name(c, Member)
	account := &corev1.ServiceAccount{ObjectMeta: Meta(c, Member), AutomountServiceAccountToken: new(false)}
	role := &rbacv1.Role{ObjectMeta: Meta(c, Member), Rules: []rbacv1.PolicyRule{{
		APIGroups: []string{discoveryv1.GroupName}, Resources: []string{"endpointslices"},
		ResourceNames: []string{Name(c, Write), Name(c, Read)}, Verbs: []string{"get", "update"},
	}}}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: Meta(c, Member),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: name, Namespace: c.Namespace}},
	}
	return account, role, binding
}
