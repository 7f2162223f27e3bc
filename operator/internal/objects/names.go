// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// Labels and annotations. Users and later versions rely on them, as on the objects' names.
const (
	ClusterLabel = api.Group + "/cluster" // on every object
	MemberLabel  = api.Group + "/member"  // on a member's Pod, Service and volume claim
	RoleLabel    = api.Group + "/role"    // on a member's Pod: primary or standby
	PoolerLabel  = api.Group + "/pooler"  // on the pooler's Pods: the cluster's name
	// StateLabel marks the volume claim of a member that is [Leaving] or [Removed].
	StateLabel = api.Group + "/state"

	// AddressAnnotation on a volume claim is the member's Service address, which its store data contains.
	AddressAnnotation = api.Group + "/address"
	// MovedAnnotation on a volume claim is the member's former address, until the store works at the new one.
	MovedAnnotation = api.Group + "/moved-from"
	// UnboundAnnotation on a volume claim that has never had a volume is a hash of the spec that it came from.
	UnboundAnnotation = api.Group + "/unbound"
	// WALAnnotation on a member's volume claim names the claim that may have its WAL.
	WALAnnotation = api.Group + "/wal-claim"
	// WALSizeAnnotation on a Pod is the size that its WAL volume had when the Pod was created.
	WALSizeAnnotation = api.Group + "/wal-size"
	// AllowZoneAnnotation on a Cluster accepts that most members are in the zone that the value names.
	AllowZoneAnnotation = api.Group + "/allow-shared-zone"
	// DatabaseAnnotation on a volume claim is the [api.Installation] in JSON.
	DatabaseAnnotation = api.Group + "/database"
	// GrownAnnotation on a volume claim is when its size was last raised.
	GrownAnnotation = api.Group + "/grown"
	// FilesAnnotation on a Pod is a hash of its files. A change makes the kubelet refresh them at once.
	FilesAnnotation = api.Group + "/files"
	// AllowLibcAnnotation on a Cluster accepts an image with the C library that the value names.
	AllowLibcAnnotation = api.Group + "/allow-libc"
	// AllowRestoreAnnotation on a Cluster accepts a restore that passes over the cluster's own last backup. The
	// value is the time of that backup, so the annotation does not apply to a later one.
	AllowRestoreAnnotation = api.Group + "/allow-restore"

	templateAnnotation   = api.Group + "/template"   // the template that was last applied
	repositoryAnnotation = api.Group + "/repository" // the Pod's image has passed the checks for one
	envAnnotation        = api.Group + "/server-env" // the variables that the server gets
	revisionAnnotation   = api.Group + "/revision"
	extrasAnnotation     = api.Group + "/extras"
)

// The values of [StateLabel].
const (
	Leaving = "leaving"
	Removed = "removed"
)

// The suffixes of the names of a cluster's objects.
const (
	Write       = "rw"          // Service and EndpointSlice
	Read        = "ro"          // Service and EndpointSlice
	App         = "app"         // Secret
	Replication = "replication" // Secret
	Store       = "store"       // Secret
	Authority   = "ca"          // Secret
	Member      = "member"      // Secret with all files of the Pods, service account, role, disruption budget
	Mount       = "mount"       // Pod
	Pooler      = "pooler"      // Deployment, Service, Secret, disruption budget
	Probe       = "probe"       // Pod
)

// Name returns the name of one of a cluster's objects.
func Name(c *api.Cluster, suffix string) string { return c.Name + "-" + suffix }

// Meta returns the metadata of one of a cluster's objects. It has no label app.kubernetes.io/instance,
// because Argo CD would prune the volume claims that have it.
func Meta(c *api.Cluster, suffix string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: c.Namespace, Name: Name(c, suffix), Labels: map[string]string{
		ClusterLabel: c.Name, "app.kubernetes.io/name": c.Spec.Engine, "app.kubernetes.io/managed-by": "gausskit",
	}}
}

// MemberMeta returns the metadata of a member's Pod, Service or volume claim.
func MemberMeta(c *api.Cluster, number int) metav1.ObjectMeta {
	meta := Meta(c, strconv.Itoa(number))
	meta.Labels[MemberLabel] = meta.Name
	return meta
}

// Members selects the Pods of a cluster's members.
func Members(c *api.Cluster) *metav1.LabelSelector {
	return &metav1.LabelSelector{
		MatchLabels:      map[string]string{ClusterLabel: c.Name},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: MemberLabel, Operator: metav1.LabelSelectorOpExists}},
	}
}

// MemberID returns a member's name in gausskit. It is the Pod's name, except that openGauss does not
// drop the temporary tables of a server that has a hyphen in its name.
func MemberID(c *api.Cluster, number int) ha.MemberID {
	name := Name(c, strconv.Itoa(number))
	if c.Spec.Engine == api.OpenGauss {
		name = strings.ReplaceAll(name, "-", "_")
	}
	return ha.MemberID(name)
}

// Number returns the number in the name of a member, or of its Pod, Service or volume claim. It
// returns 0 for any other name.
func Number(c *api.Cluster, name string) int {
	n, err := strconv.Atoi(name[strings.LastIndexAny(name, "-_")+1:])
	if err != nil || (name != Name(c, strconv.Itoa(n)) && name != string(MemberID(c, n))) {
		return 0
	}
	return n
}

// Hash returns a short digest of values that JSON can represent.
func Hash(values ...any) string {
	text, _ := json.Marshal(values) // the callers pass plain data
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}
