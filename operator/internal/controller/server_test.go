// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package controller_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/controller"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// server is a real API server with its controller manager, and no nodes. The tests report the result of the
// probe Pod in place of a kubelet, and no member runs.
type server struct {
	*testing.T
	lab       *kubelab.Lab
	client    client.Client
	namespace string
}

// startServer installs the manifest that users apply.
func startServer(t *testing.T, flags ...string) *server {
	s := &server{T: t, lab: kubelab.ForTest(t, kubelab.Options{APIOnly: true, APIServerFlags: flags}), namespace: "default"}
	log.SetLogger(logr.Discard())
	scheme, err := controller.Scheme()
	s.must(err)
	s.client, err = client.New(s.lab.Config(), client.Options{Scheme: scheme})
	s.must(err)
	s.must(s.kubectl("", "apply", "-f", "../../install.yaml"))
	s.must(s.kubectl("", "wait", "crd", "--all", "--for=condition=Established"))
	return s
}

type countWrites struct {
	http.RoundTripper
	writes *atomic.Int64
}

func (c countWrites) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		c.writes.Add(1)
	}
	return c.RoundTripper.RoundTrip(r)
}

// runOperator runs the operator with the rights that the manifest gives it, and counts its writes.
func (s *server) runOperator() (writes *atomic.Int64, stop func()) {
	writes, cfg := &atomic.Int64{}, s.lab.Config()
	cfg.Impersonate.UserName = "system:serviceaccount:gausskit-system:gausskit-operator"
	cfg.Wrap(func(next http.RoundTripper) http.RoundTripper { return countWrites{next, writes} })
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() {
		done <- controller.Run(ctx, cfg, controller.Config{Image: "operator:1", PullSecrets: []string{"registry"}, Health: "0", Metrics: "0"})
	}()
	stop = sync.OnceFunc(func() {
		if cancel(); <-done != nil {
			s.Error("the operator has failed, want a clean stop")
		}
	})
	s.Cleanup(stop)
	return writes, stop
}

// in runs a subtest in a namespace of its own, which enforces the "restricted" Pod Security Standard.
func (s *server) in(name string, test func(*server)) {
	s.Run(name, func(t *testing.T) {
		own := &server{t, s.lab, s.client, strings.ToLower(name)}
		labels := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
		own.must(s.client.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: own.namespace, Labels: labels}}))
		testkit.Eventually(t, func() error { return own.get("default", &corev1.ServiceAccount{}) })
		own.must(own.kubectl("---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: b}, spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}", "apply", "-f", "-"))
		test(own)
		own.must(own.kubectl("", "delete", "gk", "--all"))
	})
}

func (s *server) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *server) kubectl(input string, args ...string) error {
	if !slices.Contains(args, "../../install.yaml") {
		args = append([]string{"-n", s.namespace}, args...)
	}
	cmd := s.lab.Command(s.Context(), "kubectl", args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		return errors.New(string(out))
	}
	return err
}

func (s *server) apply(name, spec string) error {
	return s.kubectl(fmt.Sprintf("---\n{apiVersion: %s/%s, kind: Cluster, metadata: {name: %s}, spec: {%s}}", api.Group, api.Version, name, spec), "apply", "-f", "-")
}

func (s *server) get(name string, into client.Object) error {
	return s.client.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: name}, into)
}

// awaitObject waits until an object exists and has the given property.
func awaitObject[T any, P interface {
	*T
	client.Object
}](s *server, name, property string, holds func(P) bool) P {
	s.Helper()
	var found P
	testkit.Eventually(s, func() error {
		found = new(T)
		if err := s.get(name, found); err != nil || holds(found) {
			return err
		}
		var c api.Cluster
		_ = s.get(found.GetLabels()[objects.ClusterLabel], &c) // only for the message
		return fmt.Errorf("%s is %+v, want %s; the conditions are %+v", name, found, property, c.Status.Conditions)
	})
	return found
}

// answerProbe ends the probe Pod for an image.
func (s *server) answerProbe(cluster, image string, result podfs.Probe) {
	s.Helper()
	pod := awaitObject(s, cluster+"-probe", "a new Pod of "+image, func(p *corev1.Pod) bool {
		return p.Spec.Containers[0].Image == image && p.Status.Phase == corev1.PodPending
	})
	s.must(s.endProbe(pod, result))
}

func (s *server) endProbe(pod *corev1.Pod, result podfs.Probe) error {
	message, err := json.Marshal(result)
	s.must(err)
	end := &corev1.ContainerStateTerminated{Message: string(message), FinishedAt: metav1.Now()}
	pod.Status.Phase, pod.Status.ContainerStatuses = corev1.PodSucceeded, []corev1.ContainerStatus{{Name: objects.DatabaseContainer, State: corev1.ContainerState{Terminated: end}}}
	return s.client.Status().Update(s.Context(), pod)
}

// create returns when the cluster has its three Pods.
func (s *server) create(name, more string) {
	s.Helper()
	s.must(s.apply(name, plainSpec+more))
	s.answerProbe(name, "postgres:15", podfs.Probe{Major: "15"})
	s.awaitMembers(name)
}

const plainSpec = "image: 'postgres:15', storage: {size: 1Gi}, "

func (s *server) awaitMembers(name string) {
	s.Helper()
	awaitObject(s, name, "three Pods", func(c *api.Cluster) bool {
		return len(c.Status.Members) == 3 && !slices.ContainsFunc(c.Status.Members, func(m api.Member) bool { return s.get(m.Name, &corev1.Pod{}) != nil })
	})
}

// markCreated records a database, as the operator does when the members report one.
func (s *server) markCreated(name string) {
	s.Helper()
	s.must(s.kubectl("", "patch", "gk", name, "--subresource=status", "--type=merge", "-p", `{"status": {"database": {"created": true}}}`))
	s.must(s.kubectl("", "annotate", "gk", name, "changed=true"))
	members := awaitObject(s, name, "members", func(c *api.Cluster) bool { return len(c.Status.Members) > 0 }).Status.Members
	awaitObject(s, members[len(members)-1].Name, "the record of a database", func(c *corev1.PersistentVolumeClaim) bool {
		return strings.Contains(c.Annotations[objects.DatabaseAnnotation], "created")
	})
}

func (s *server) reports(name, reason, text string) {
	s.Helper()
	awaitObject(s, name, fmt.Sprintf("the reason %s with %q", reason, text), func(c *api.Cluster) bool {
		got := meta.FindStatusCondition(c.Status.Conditions, api.Reconciled)
		return got != nil && got.Reason == reason && strings.Contains(got.Message, text)
	})
}
