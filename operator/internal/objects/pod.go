// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// DatabaseContainer is the name of the container that runs "gausskit member".
const DatabaseContainer = "database"

const scratchAnnotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"

const sharedVolume = "gausskit-shared"

// Template is everything that a cluster's Pods depend on.
type Template struct {
	Cluster       *api.Cluster
	OperatorImage string
	// Certificate is a hash of the server certificate. openGauss needs a restart to use a new one.
	Certificate string
	// PullSecrets are the Secrets that the operator's image needs.
	PullSecrets []string
	// LacksBackups leaves out the backup volume, because it is gone or cannot be mounted.
	LacksBackups bool
	// WithWAL lists the members that have a volume claim for WAL.
	WithWAL []int
}

// Pod returns a member's Pod. The cluster's status must have a database.
func (t Template) Pod(number int) (*corev1.Pod, error) {
	c, database := t.Cluster, t.Cluster.Status.Database
	image := cmp.Or(database.Next, &database.Image).Name
	pod := t.base(MemberMeta(c, number), t.databaseContainer(number, image))
	spec := &pod.Spec
	spec.ServiceAccountName = Name(c, Member)
	spec.TerminationGracePeriodSeconds = new(int64(90)) // the member's stopLimit, and a margin
	spec.Affinity = cmp.Or(c.Spec.Pod.Affinity, spread(Members(c)))
	spec.InitContainers = append(spec.InitContainers, t.endpointsContainer())
	spec.Volumes = append(spec.Volumes, memberVolumes(c, pod.Name)...)
	if c.Spec.Backup != nil && database.BackupClaim != "" && !t.LacksBackups {
		mountClaim(spec, "backups", database.BackupClaim, podfs.Backups, false)
	}
	if slices.Contains(t.WithWAL, number) {
		mountClaim(spec, "gausskit-wal", WALName(c, number), podfs.WALVolume, false)
	}
	certificate := ""
	if c.Spec.Engine == api.OpenGauss {
		certificate = t.Certificate
		hosts := corev1.VolumeMount{Name: "tools", SubPath: path.Base(podfs.Hosts), MountPath: "/etc/hosts"}
		for _, container := range []*corev1.Container{&spec.Containers[0], &spec.InitContainers[1]} {
			container.VolumeMounts = append(container.VolumeMounts, hosts)
		}
	}
	if c.Spec.BackupRepository != nil && database.Repository {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, repositoryAnnotation, "true")
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, scratchAnnotation, cmp.Or(pod.Annotations[scratchAnnotation], "tools,tmp,shm,"+sharedVolume))
	pod, err := mergePod(pod, c.Spec.Templates.Pod)
	if err != nil {
		return nil, fmt.Errorf("templates.pod: %w", err)
	}
	spec = &pod.Spec
	listServerEnv(pod)
	revision := Hash(pod, certificate)

	// What a restore or an upgrade adds is not part of the revision, so no Pod is replaced to remove it.
	if r := c.Spec.Restore; r != nil && r.ClaimName != "" && !database.Created {
		mountClaim(spec, "restore", r.ClaimName, podfs.Restore, true)
	}
	if !database.Created {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, extrasAnnotation, origin(c))
	}
	if database.Next != nil {
		keep := t.container("keep-programs", database.Image.Name, podfs.Helper, "keep-programs", "-engine="+c.Spec.Engine)
		spec.InitContainers = slices.Insert(spec.InitContainers, 1, keep)
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, extrasAnnotation, Hash(database.Image.Name))
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, revisionAnnotation, revision)
	return pod, nil
}

// origin returns a hash of what the database is created from. A manager reads that only when it starts.
func origin(c *api.Cluster) string {
	switch s := &c.Spec; {
	case s.Restore != nil:
		return RestoreHash(c)
	case s.StandbyOf != nil:
		return Hash(s.StandbyOf.Cluster, s.StandbyOf.Addresses)
	default:
		return Hash(s.Setup, s.Application, s.Roles, s.Databases)
	}
}

// Outdated reports whether a Pod must be replaced by the wanted one.
func Outdated(pod, want *corev1.Pod) bool {
	extras := want.Annotations[extrasAnnotation]
	lacksExtras := extras != "" && pod.Annotations[extrasAnnotation] != extras
	return lacksExtras || pod.Annotations[revisionAnnotation] != want.Annotations[revisionAnnotation]
}

// HasBackups reports whether a member's Pod has a backup volume.
func HasBackups(pod *corev1.Pod) bool { return mounts(pod, podfs.Backups) }

// HasWAL reports whether a member's Pod has a volume for WAL.
func HasWAL(pod *corev1.Pod) bool { return mounts(pod, podfs.WALVolume) }

func mounts(pod *corev1.Pod, at string) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == at })
	})
}

// ProbePod returns the Pod that checks the spec's image and its volumes with backups. The image must have the
// given libraries.
func (t Template) ProbePod(libraries []string) (*corev1.Pod, error) {
	c := t.Cluster
	pod, err := t.checkPod(Probe, c.Spec.Image, "probe", "-engine="+c.Spec.Engine)
	if err != nil {
		return nil, err
	}
	command := &pod.Spec.Containers[0].Command
	isNew := c.Status.Database == nil || !c.Status.Database.Created
	if b := c.Spec.Backup; b != nil {
		mountClaim(&pod.Spec, "backups", b.ClaimName, podfs.Backups, false)
		*command = append(*command, "-repository="+path.Join(podfs.Backups, c.Name))
	}
	if r := c.Spec.Restore; r != nil && r.ClaimName != "" && isNew {
		mountClaim(&pod.Spec, "restore", r.ClaimName, podfs.Restore, true)
		*command = append(*command, restoreFlags(c)...)
	}
	if err := probeRepositories(pod, c, isNew); err != nil {
		return nil, err
	}
	if len(libraries) > 0 {
		*command = append(*command, "-libraries="+strings.Join(libraries, ","))
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, revisionAnnotation, Hash(pod))
	return pod, nil
}

// MountPod returns a Pod that starts if a node can mount the backup volume.
func (t Template) MountPod(node string) (*corev1.Pod, error) {
	database := t.Cluster.Status.Database
	pod, err := t.checkPod(Mount, database.Image.Name, "probe", "-engine="+database.Engine)
	if err != nil {
		return nil, err
	}
	main := &pod.Spec.Containers[0] // a volume of the template must not block it
	main.VolumeMounts = slices.DeleteFunc(main.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name != "tools" })
	pod.Spec.Volumes = slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name != "tools" })
	pod.Spec.NodeName = node
	mountClaim(&pod.Spec, "backups", database.BackupClaim, podfs.Backups, true)
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, revisionAnnotation, Hash(database.BackupClaim))
	return pod, nil
}

// checkPod returns a Pod that runs gausskit-pod once.
func (t Template) checkPod(suffix, image string, args ...string) (*corev1.Pod, error) {
	c := t.Cluster
	pod := t.base(Meta(c, suffix), t.container(DatabaseContainer, image, append([]string{podfs.Helper}, args...)...))
	pod.Spec.RestartPolicy, pod.Spec.TerminationGracePeriodSeconds = corev1.RestartPolicyNever, new(int64(1))
	if err := mergeProbe(pod, c.Spec.Templates.Pod); err != nil {
		return nil, err
	}
	small := corev1.ResourceRequirements{ // a quota may have no room for another member
		Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("64Mi")},
		Limits:   corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("512Mi")},
	}
	pod.Spec.InitContainers[0].Resources, pod.Spec.Containers[0].Resources = small, small
	return pod, nil
}

func restoreFlags(c *api.Cluster) []string {
	r := c.Spec.Restore
	flags := []string{"-source=" + path.Join(podfs.Restore, cmp.Or(r.Cluster, c.Name))}
	if r.Time != nil {
		flags = append(flags, "-time="+r.Time.UTC().Format(time.RFC3339))
	}
	return flags
}

// base returns a Pod that passes the "restricted" Pod Security Standard, and has gausskit's programs.
func (t Template) base(meta metav1.ObjectMeta, main corev1.Container) *corev1.Pod {
	own := t.Cluster.Spec.Pod.DeepCopy()
	for _, name := range t.PullSecrets {
		if secret := (corev1.LocalObjectReference{Name: name}); !slices.Contains(own.ImagePullSecrets, secret) {
			own.ImagePullSecrets = append(own.ImagePullSecrets, secret)
		}
	}
	labels := map[string]string{}
	maps.Copy(labels, own.Labels)
	maps.Copy(labels, meta.Labels)
	meta.Labels, meta.Annotations = labels, own.Annotations
	const postgres = int64(999) // as in the official image
	security := cmp.Or(own.SecurityContext, &corev1.PodSecurityContext{RunAsUser: new(postgres), RunAsGroup: new(postgres), FSGroup: new(postgres)})
	security.RunAsNonRoot = new(true)
	security.FSGroup = cmp.Or(security.FSGroup, security.RunAsGroup, security.RunAsUser) // the Secrets are readable by this group
	security.FSGroupChangePolicy = cmp.Or(security.FSGroupChangePolicy, new(corev1.FSGroupChangeOnRootMismatch))
	security.SeccompProfile = cmp.Or(security.SeccompProfile, &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	main.VolumeMounts = append(main.VolumeMounts,
		corev1.VolumeMount{Name: "tools", SubPath: path.Base(podfs.Passwd), MountPath: "/etc/passwd", ReadOnly: true},
		corev1.VolumeMount{Name: "tools", SubPath: path.Base(podfs.Gausskit), MountPath: "/usr/local/bin/gausskit", ReadOnly: true})
	return &corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{
		InitContainers: []corev1.Container{t.container("install", t.OperatorImage, "/gausskit-pod", "install", "-engine="+t.Cluster.Spec.Engine)},
		Containers:     []corev1.Container{main},
		Volumes:        []corev1.Volume{{Name: "tools", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}},

		SecurityContext: security, AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
		NodeSelector: own.NodeSelector, Tolerations: own.Tolerations, PriorityClassName: own.PriorityClassName, ImagePullSecrets: own.ImagePullSecrets,
	}}
}

// resources keeps the store and the failure detector from having the lowest weight on a busy node.
func (t Template) resources() corev1.ResourceRequirements {
	r, database := t.Cluster.Spec.Resources, t.Cluster.Status.Database
	if database != nil && database.DefaultRequests && len(r.Requests)+len(r.Limits) == 0 {
		r.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("256Mi")}
	}
	return r
}

func (t Template) container(name, image string, command ...string) corev1.Container {
	return corev1.Container{
		Name: name, Image: image, Command: command, Resources: t.resources(),
		VolumeMounts:             []corev1.VolumeMount{{Name: "tools", MountPath: podfs.Tools}},
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
			Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
}

func (t Template) databaseContainer(number int, image string) corev1.Container {
	c := t.container(DatabaseContainer, image, podfs.Helper, "member", "-engine="+t.Cluster.Spec.Engine)
	c.Env = []corev1.EnvVar{
		{Name: "GAUSSKIT_CONFIG", Value: path.Join(podfs.Config, memberFileName(number))},
		{Name: "PGHOST", Value: podfs.RunDir},
		fromField("POD_IP", "status.podIP"),
		fromField("POD_NAMESPACE", "metadata.namespace"),
	}
	if l := t.Cluster.Spec.LDAP; l != nil && l.CASecret != "" {
		c.Env = append(c.Env, corev1.EnvVar{Name: "LDAPTLS_CACERT", Value: path.Join(podfs.Config, ldapAuthority)})
	}
	c.Ports = []corev1.ContainerPort{{Name: "database", ContainerPort: podfs.DatabasePort}, {Name: "http", ContainerPort: podfs.HTTPPort}}
	c.VolumeMounts = append(c.VolumeMounts,
		corev1.VolumeMount{Name: "data", MountPath: podfs.Volume},
		corev1.VolumeMount{Name: "config", MountPath: podfs.Config, ReadOnly: true},
		corev1.VolumeMount{Name: sharedVolume, MountPath: podfs.Shared},
		corev1.VolumeMount{Name: "tmp", MountPath: "/tmp"},
		corev1.VolumeMount{Name: "shm", MountPath: "/dev/shm"})
	check := func(path string, period, failures int32) *corev1.Probe {
		get := &corev1.HTTPGetAction{Path: path, Port: intstr.FromString("http")}
		return &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: get}, PeriodSeconds: period, TimeoutSeconds: 5, FailureThreshold: failures}
	}
	c.ReadinessProbe = check("/readiness?store=true", 2, 2)
	c.LivenessProbe = check("/liveness", 10, 12) // a restart stops the server, so it is the last resort
	// kube-proxy applies changes at most once a second. The delay keeps the Pod's own termination
	// from delaying the change that the switchover causes.
	c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: 2}}}
	return c
}

// endpointsContainer is the only container with access to the API, and has no access to the data.
func (t Template) endpointsContainer() corev1.Container {
	c := t.container("endpoints", t.OperatorImage, "/gausskit-pod", "endpoints", "-engine="+t.Cluster.Spec.Engine, Name(t.Cluster, Write), Name(t.Cluster, Read))
	c.RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	c.Env = []corev1.EnvVar{fromField("POD_NAME", "metadata.name"), fromField("POD_NAMESPACE", "metadata.namespace"), fromField("POD_IP", "status.podIP")}
	c.Env = append(c.Env, fromField("POD_NODE", "spec.nodeName"))
	c.VolumeMounts = []corev1.VolumeMount{
		{Name: sharedVolume, MountPath: podfs.Shared, ReadOnly: true},
		{Name: "peers", MountPath: podfs.Config, ReadOnly: true},
		{Name: "token", MountPath: "/var/run/secrets/kubernetes.io/serviceaccount", ReadOnly: true},
	}
	memory := resource.MustParse("64Mi")
	c.Resources = corev1.ResourceRequirements{
		Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: memory},
		Limits:   corev1.ResourceList{corev1.ResourceMemory: memory},
	}
	if _, limited := t.Cluster.Spec.Resources.Limits[corev1.ResourceCPU]; limited { // keeps the class Guaranteed possible
		cpu := resource.MustParse("100m")
		c.Resources.Requests[corev1.ResourceCPU], c.Resources.Limits[corev1.ResourceCPU] = cpu, cpu
	}
	return c
}

func fromField(name, field string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: field}}}
}

func memberVolumes(c *api.Cluster, claim string) []corev1.Volume {
	secret := func(items ...corev1.KeyToPath) corev1.VolumeSource {
		return corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: Name(c, Member), DefaultMode: new(int32(0o440)), Items: items}}
	}
	token := &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{
		{ServiceAccountToken: &corev1.ServiceAccountTokenProjection{Path: "token"}},
		{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: corev1.LocalObjectReference{Name: "kube-root-ca.crt"}}},
	}}
	return []corev1.Volume{
		{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}},
		{Name: "config", VolumeSource: secret()},
		{Name: "peers", VolumeSource: secret(corev1.KeyToPath{Key: podfs.PeersFile, Path: podfs.PeersFile})},
		{Name: "token", VolumeSource: corev1.VolumeSource{Projected: token}},
		{Name: "tmp", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}},
		{Name: sharedVolume, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}},
		{Name: "shm", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}}},
	}
}

// mountClaim mounts a volume claim in the main container. A Pod cannot list the same claim twice.
func mountClaim(spec *corev1.PodSpec, name, claim, at string, readOnly bool) {
	same := func(v corev1.Volume) bool {
		return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim
	}
	if i := slices.IndexFunc(spec.Volumes, same); i >= 0 {
		name = spec.Volumes[i].Name
	} else {
		source := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}
		spec.Volumes = append(spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: source}})
	}
	spec.Containers[0].VolumeMounts = append(spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: name, MountPath: at, ReadOnly: readOnly})
}

// spread prefers another node and zone for each Pod. It does not require them, so that a cluster
// also starts on a single node.
func spread(pods *metav1.LabelSelector) *corev1.Affinity {
	apart := func(weight int32, key string) corev1.WeightedPodAffinityTerm {
		return corev1.WeightedPodAffinityTerm{Weight: weight, PodAffinityTerm: corev1.PodAffinityTerm{LabelSelector: pods, TopologyKey: key}}
	}
	return &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
		apart(100, corev1.LabelHostname), apart(50, corev1.LabelTopologyZone),
	}}}
}

func memberFileName(number int) string { return "member-" + strconv.Itoa(number) + ".json" }
