// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// Claim returns the volume claim of a new member.
func Claim(c *api.Cluster, number int, size resource.Quantity) (*corev1.PersistentVolumeClaim, error) {
	base := &corev1.PersistentVolumeClaim{ObjectMeta: MemberMeta(c, number), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		StorageClassName: c.Spec.Storage.ClassName,
		Resources:        corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
	}}
	claim, err := merge(base, c.Spec.Templates.Claim)
	if err != nil {
		return nil, fmt.Errorf("templates.claim: %w", err)
	}
	spec := &claim.Spec
	if spec.VolumeName != "" || spec.DataSource != nil || spec.DataSourceRef != nil {
		return nil, errors.New("templates.claim: each member needs an empty volume of its own, so volumeName and data sources cannot be set")
	}
	if !equality.Semantic.DeepEqual(spec.Resources.Requests, base.Spec.Resources.Requests) {
		return nil, errors.New("templates.claim: set the size in storage.size")
	}
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, UnboundAnnotation, Hash(c.Spec.Storage.ClassName, c.Spec.Storage.Size.Value(), c.Spec.Templates.Claim))
	return claim, nil
}

// WALName returns the name of the volume claim for a member's WAL.
func WALName(c *api.Cluster, number int) string { return Name(c, strconv.Itoa(number)+"-wal") }

// WALClaim returns the volume claim for a member's WAL. The spec must have storage.wal.
func WALClaim(c *api.Cluster, number int, size resource.Quantity) (*corev1.PersistentVolumeClaim, error) {
	claim, err := Claim(c, number, size)
	if err != nil {
		return nil, err
	}
	claim.Name, claim.Spec.StorageClassName = WALName(c, number), cmp.Or(c.Spec.Storage.WAL.ClassName, claim.Spec.StorageClassName)
	claim.Annotations[UnboundAnnotation] = Hash(claim.Spec)
	return claim, nil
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

// RepairService restores what a Service needs to reach the members. The rest belongs to the user.
func RepairService(s, want *corev1.Service) {
	selects := want.Spec.Selector != nil
	s.Spec.Selector = want.Spec.Selector
	if selects {
		s.Spec.PublishNotReadyAddresses = want.Spec.PublishNotReadyAddresses
	}
	for _, port := range want.Spec.Ports {
		i := slices.IndexFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Name == port.Name })
		if i < 0 {
			s.Spec.Ports = append(slices.DeleteFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Port == port.Port || p.Name == "" }), port)
		} else if selects {
			s.Spec.Ports[i].Port, s.Spec.Ports[i].TargetPort = port.Port, intstr.FromInt32(port.Port)
		}
	}
}

// Slice returns the empty EndpointSlice of a [Service] that has the given address.
func Slice(c *api.Cluster, suffix, serviceIP string) *discoveryv1.EndpointSlice {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta: Meta(c, suffix), AddressType: discoveryv1.AddressTypeIPv4,
		Ports: []discoveryv1.EndpointPort{{Name: new("database"), Port: new(int32(podfs.DatabasePort)), Protocol: new(corev1.ProtocolTCP)}},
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

// Budget returns the disruption budget that lets one of the given number of members stop. All Pods are
// unready while the store elects a leader, so unready Pods may be evicted only once the cluster stays down.
func Budget(c *api.Cluster, members int, staysDown bool) *policyv1.PodDisruptionBudget {
	policy := policyv1.IfHealthyBudget
	if staysDown {
		policy = policyv1.AlwaysAllow
	}
	return &policyv1.PodDisruptionBudget{ObjectMeta: Meta(c, Member), Spec: policyv1.PodDisruptionBudgetSpec{
		Selector: Members(c), MinAvailable: new(intstr.FromInt32(int32(max(members-1, 0)))), UnhealthyPodEvictionPolicy: &policy,
	}}
}

// Access returns the objects that allow the members to write their two EndpointSlices, and nothing else.
// accounts are the service accounts of the Pods, which a template can change.
func Access(c *api.Cluster, accounts []string) (*corev1.ServiceAccount, *rbacv1.Role, *rbacv1.RoleBinding) {
	name := Name(c, Member)
	account := &corev1.ServiceAccount{ObjectMeta: Meta(c, Member), AutomountServiceAccountToken: new(false)}
	role := &rbacv1.Role{ObjectMeta: Meta(c, Member), Rules: []rbacv1.PolicyRule{{
		APIGroups: []string{discoveryv1.GroupName}, Resources: []string{"endpointslices"},
		ResourceNames: []string{Name(c, Write), Name(c, Read)}, Verbs: []string{"get", "update"},
	}}}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: Meta(c, Member),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name},
	}
	for _, account := range slices.Compact(slices.Sorted(slices.Values(append(accounts, name)))) {
		binding.Subjects = append(binding.Subjects, rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Name: account, Namespace: c.Namespace})
	}
	return account, role, binding
}
