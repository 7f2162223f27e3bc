// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// PoolerURI is the key of the application's Secret with the URI that leads through the pooler.
const PoolerURI = "pooler-uri"

// PoolerLabels returns the labels that select the pooler's Pods.
func PoolerLabels(c *api.Cluster) map[string]string { return map[string]string{PoolerLabel: c.Name} }

// PoolerFiles returns the pooler's Secret, given the members'. The error names the roles that are left out.
func PoolerFiles(c *api.Cluster, members []Address, all map[string][]byte) (files map[string][]byte, err error) {
	files = map[string][]byte{}
	for _, key := range []string{podfs.Certificate, podfs.Key, podfs.Authority, podfs.Namespace} {
		files[key] = all[key]
	}
	cfg := podfs.Pooler{PoolSize: c.Spec.Pooler.PoolSize, MaxClients: c.Spec.Pooler.MaxClients, Certificate: Hash(files)}
	for _, m := range members {
		cfg.Members = append(cfg.Members, databaseAddress(m.ServiceIP))
	}
	escape := strings.NewReplacer(`"`, `""`).Replace
	for _, r := range Roles(c) {
		const longest = 500 // PgBouncer skips the rest of the file after an entry that is too long
		switch name, password := escape(string(r.Name)), escape(string(all[PasswordFile(r.Name)])); {
		case password == "":
		case len(password) > longest || strings.ContainsAny(name+password, "\x00\r\n"):
			err = errors.Join(err, fmt.Errorf("the role %q cannot use the pooler: want a name and a password of one line, and at most %d bytes", r.Name, longest))
		default:
			cfg.Users = fmt.Appendf(cfg.Users, `"%s" "%s"`+"\n", name, password)
		}
	}
	files[podfs.PoolerFile], _ = json.Marshal(cfg) // plain values
	return files, err
}

// PoolerService returns the Service of the pooler's Pods.
func PoolerService(c *api.Cluster) *corev1.Service {
	service := Service(c, Pooler)
	service.Spec.Selector = PoolerLabels(c)
	return service
}

// PoolerBudget returns the disruption budget that lets one of the pooler's Pods stop.
func PoolerBudget(c *api.Cluster) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: Meta(c, Pooler), Spec: policyv1.PodDisruptionBudgetSpec{
		Selector:                   metav1.SetAsLabelSelector(PoolerLabels(c)),
		MinAvailable:               new(intstr.FromInt32(c.Spec.Pooler.Instances - 1)),
		UnhealthyPodEvictionPolicy: new(policyv1.AlwaysAllow),
	}}
}

// PoolerPod returns a Pod of the pooler. It depends on few of the members' settings, so that their rollouts leave it running.
func (t Template) PoolerPod() (*corev1.Pod, error) {
	t.Cluster = t.Cluster.DeepCopy()
	c := t.Cluster
	c.Spec.Pod = api.Pod{Labels: PoolerLabels(c), ImagePullSecrets: c.Spec.Pod.ImagePullSecrets, SecurityContext: c.Spec.Pod.SecurityContext}
	c.Spec.Resources = corev1.ResourceRequirements{Requests: corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse("100m"),
		corev1.ResourceMemory: resource.MustParse("64Mi"),
	}}

	main := t.container(Pooler, c.Spec.Pooler.Image, podfs.Helper, "pooler")
	main.Env = []corev1.EnvVar{fromField("POD_NAMESPACE", "metadata.namespace")}
	main.Ports = []corev1.ContainerPort{{Name: "database", ContainerPort: podfs.DatabasePort}}
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: "config", MountPath: podfs.Config, ReadOnly: true},
		corev1.VolumeMount{Name: "tmp", MountPath: "/tmp"})
	main.ReadinessProbe = &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromString("database")}},
		PeriodSeconds: 5,
	}
	main.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: 3}}} // until the Service sends no new clients

	pod := t.base(Meta(c, Pooler), main)
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, scratchAnnotation, "tools,tmp")
	pod.Spec.Affinity = spread(metav1.SetAsLabelSelector(PoolerLabels(c)))
	pod.Spec.Volumes = append(pod.Spec.Volumes,
		corev1.Volume{Name: "config", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: pod.Name, DefaultMode: new(int32(0o440))}}},
		corev1.Volume{Name: "tmp", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}}})
	pod, err := mergePod(pod, c.Spec.Pooler.Template)
	if err != nil {
		return nil, fmt.Errorf("pooler.template: %w", err)
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, revisionAnnotation, Hash(pod))
	return pod, nil
}

// PoolerDeployment returns the Deployment that stops a Pod only after its replacement is ready.
func PoolerDeployment(c *api.Cluster, pod *corev1.Pod) *appsv1.Deployment {
	update := &appsv1.RollingUpdateDeployment{MaxUnavailable: new(intstr.FromInt32(0)), MaxSurge: new(intstr.FromInt32(1))}
	return &appsv1.Deployment{ObjectMeta: Meta(c, Pooler), Spec: appsv1.DeploymentSpec{
		Replicas: new(c.Spec.Pooler.Instances), Selector: metav1.SetAsLabelSelector(PoolerLabels(c)), Strategy: appsv1.DeploymentStrategy{RollingUpdate: update},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: pod.Labels, Annotations: pod.Annotations}, Spec: pod.Spec},
	}}
}
