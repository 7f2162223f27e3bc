// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/controller"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

const operatorNamespace = "gausskit-system"

// site is a namespace that enforces the "restricted" Pod Security Standard, and a running operator.
type site struct {
	*testing.T
	lab       *kubelab.Lab
	client    client.Client
	namespace string
	gentle    bool // the test measures no outage, so its writers are slow
	slow      bool // the servers need most of the machine, so clients and checks run less often
}

func newSite(t *testing.T) *site {
	if err := kubelab.Missing(kubelab.Options{}); err != nil {
		t.Skipf("needs the prerequisites of a Kubernetes cluster: %v", err)
	}
	s := &site{T: t, namespace: strings.ToLower(strings.TrimPrefix(t.Name(), "Test"))}
	log.SetLogger(logr.Discard())
	scheme, err := controller.Scheme()
	s.must(err)
	s.lab, err = kubelab.Attach(os.Getenv(insideVariable))
	s.must(err)
	s.client, err = client.New(s.lab.Config(), client.Options{Scheme: scheme})
	s.must(err)
	s.createNamespace(operatorNamespace)
	s.install()
	return s.in(s.namespace)
}

func (s *site) createNamespace(name string) {
	s.apply("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}}", name)
}

// in creates a namespace that lasts until the test ends.
func (s site) in(namespace string) *site {
	s.namespace = namespace
	s.createNamespace(namespace)
	s.Cleanup(func() {
		if s.Failed() {
			s.dump()
		}
		const remove = "kubectl delete namespace $0 --wait=false; kubectl -n $0 delete pods --all --grace-period=1 --timeout=60s"
		_, _ = s.try("", "sh", "-c", remove, s.namespace) // the next test can run regardless
	})
	return &s
}

// clientIP returns the address at which Pods reach a server that the test runs.
func (s *site) clientIP() string {
	return s.kubectl("get", "node", kubelab.ClientNode, "-o", "jsonpath={.status.addresses[0].address}")
}

// install installs or upgrades the operator, on the node that never fails.
func (s *site) install(flags ...string) { s.installChart("../chart", flags...) }

func (s *site) installChart(chart string, flags ...string) {
	s.run("", "helm", append([]string{"upgrade", "--install", "gausskit", chart, "--namespace", operatorNamespace, "--wait",
		"--set-json", `tolerations=[{"key":"` + kubelab.ClientKey + `","operator":"Exists"}]`, "--set-json", `nodeSelector={"` + kubelab.ClientKey + `":"true"}`}, flags...)...)
}

func (s *site) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *site) try(input, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	var messages strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &messages
	cmd.Env = append(os.Environ(), "KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false") // which can drop the first output
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", cmd, err, out, &messages)
	}
	return strings.TrimSpace(string(out)), err
}

func (s *site) run(input, program string, args ...string) string {
	s.Helper()
	out, err := s.try(input, program, args...)
	s.must(err)
	return out
}

func (s *site) kubectl(args ...string) string {
	s.Helper()
	return s.run("", "kubectl", append([]string{"-n", s.namespace}, args...)...)
}

func (s *site) apply(format string, args ...any) {
	s.Helper()
	s.run("---\n"+fmt.Sprintf(format, args...), "kubectl", "-n", s.namespace, "apply", "-f", "-")
}

// dump saves the state and the logs of a failed test.
func (s *site) dump() {
	ctx := context.Background()
	_ = errors.Join(s.lab.ThawAPI(ctx), s.lab.ThawDNS(ctx)) // they may not be frozen
	script := `kubectl -n $0 get gk,pods,pvc,endpointslices -o wide; kubectl -n $0 get gk -o jsonpath='{.items[*].status}'; echo
		kubectl -n $0 get events --field-selector involvedObject.kind=Cluster | tail -20
		{ kubectl -n ` + operatorNamespace + ` logs deploy/gausskit-operator; kubectl -n $0 get events; } >$1/$0-operator.log 2>&1
		for p in $(kubectl -n $0 get pods -o name); do for previous in true false; do
			timeout 5 kubectl -n $0 logs --all-containers --ignore-errors --previous=$previous $p
		done >$1/$0-${p#pod/}.log 2>&1; done`
	out, _ := s.try("", "sh", "-c", script, s.namespace, s.lab.Dir()) // whatever it prints is useful
	s.Logf("%s\nthe Pods' logs are in %s", out, s.lab.Dir())
}

// await polls check until it succeeds.
func (s *site) await(timeout time.Duration, check func() error) {
	s.Helper()
	interval := 250 * time.Millisecond
	if s.gentle {
		interval = time.Second
	}
	if s.slow {
		interval, timeout = time.Second, 2*timeout
	}
	if err := testkit.Retry(timeout, interval, check); err != nil {
		s.Fatalf("timed out after %v: %v", timeout, err)
	}
}

func (s *site) get(name string, into client.Object) error {
	return s.client.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: name}, into)
}

func (s *site) secret(name, key string) string {
	s.Helper()
	var secret corev1.Secret
	s.must(s.get(name, &secret))
	return string(secret.Data[key])
}

func (s *site) serviceIP(name string) string {
	s.Helper()
	var service corev1.Service
	s.must(s.get(name, &service))
	return service.Spec.ClusterIP
}

// cluster is a Cluster resource.
type cluster struct {
	*site
	name string
}

// create applies a resource whose spec is the given entries of a YAML flow mapping.
func (s *site) create(name, format string, args ...any) cluster {
	s.Helper()
	s.apply("{apiVersion: %s/%s, kind: Cluster, metadata: {name: %s}, spec: {%s}}", api.Group, api.Version, name, fmt.Sprintf(format, args...))
	return cluster{s, name}
}

// edit merges entries of a YAML flow mapping into the spec.
func (c cluster) edit(format string, args ...any) {
	c.Helper()
	c.kubectl("patch", "gk", c.name, "--type=merge", "-p", "spec: {"+fmt.Sprintf(format, args...)+"}")
}

func (c cluster) resource() *api.Cluster {
	c.Helper()
	var resource api.Cluster
	c.must(c.get(c.name, &resource))
	return &resource
}

// is returns an error unless each condition has one of the given reasons for the current spec.
func (c cluster) is(reasons map[string][]string) error {
	resource := c.resource()
	for kind, want := range reasons {
		got := meta.FindStatusCondition(resource.Status.Conditions, kind)
		if got == nil || got.ObservedGeneration != resource.Generation || !slices.Contains(want, got.Reason) {
			return fmt.Errorf("condition %s of %s is %+v, want one of the reasons %q", kind, c.name, got, want)
		}
	}
	return nil
}

// settle waits until the cluster is healthy and has its spec. The Pods are checked too, because the status
// can be older than a fault.
func (c cluster) settle(healthy ...string) {
	c.Helper()
	want := map[string][]string{api.Ready: {"AcceptsWrites", "Standby"}, api.Healthy: append(healthy, "Healthy"), api.Reconciled: {"Applied"}}
	c.await(3*time.Minute, func() error {
		for _, m := range c.resource().Status.Members {
			var pod corev1.Pod
			if err := c.get(m.Name, &pod); err != nil || pod.DeletionTimestamp != nil {
				return errors.Join(fmt.Errorf("the Pod %s is being replaced", m.Name), err)
			}
		}
		return c.is(want)
	})
}

// refuses waits until the cluster reports why its spec is not in effect.
func (c cluster) refuses(reason, text string) {
	c.Helper()
	c.reports(api.Reconciled, reason, text)
}

func (c cluster) reports(condition, reason, text string) {
	c.Helper()
	c.await(2*time.Minute, func() error {
		if err := c.is(map[string][]string{condition: {reason}}); err != nil {
			return err
		}
		if got := meta.FindStatusCondition(c.resource().Status.Conditions, condition).Message; !strings.Contains(got, text) {
			return fmt.Errorf("the message is %q, want it to contain %q", got, text)
		}
		return nil
	})
}

func (c cluster) pods() []corev1.Pod {
	c.Helper()
	var pods corev1.PodList
	c.must(c.client.List(c.Context(), &pods, client.InNamespace(c.namespace), client.MatchingLabels{objects.ClusterLabel: c.name}, client.HasLabels{objects.MemberLabel}))
	return pods.Items
}

func (c cluster) podUIDs() (uids []string) {
	for _, pod := range c.pods() {
		uids = append(uids, string(pod.UID))
	}
	return uids
}

func (c cluster) primary() *corev1.Pod {
	c.Helper()
	var pod corev1.Pod
	c.must(c.get(c.resource().Status.Primary, &pod))
	return &pod
}

func (c cluster) standby() *corev1.Pod {
	c.Helper()
	pods, primary := c.pods(), c.resource().Status.Primary
	return &pods[slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name != primary })]
}

// gausskit runs the command in a member's Pod.
func (c cluster) gausskit(pod string, args ...string) string {
	c.Helper()
	return c.kubectl(append([]string{"exec", pod, "-c", objects.DatabaseContainer, "--", "gausskit"}, args...)...)
}
