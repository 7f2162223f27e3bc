// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package controller_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/controller"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

const singleSpec = plainSpec + "instances: 1, "

func (s *server) parse(text string) (value any) {
	s.Helper()
	s.must(yaml.Unmarshal([]byte("---\n"+text), &value))
	return value
}

// withValue sets a field, in the first element of a list.
func withValue(tree any, path []string, value any) any {
	if len(path) == 0 {
		return value
	}
	if list, ok := tree.([]any); ok {
		return []any{withValue(list[0], path, value)}
	}
	section, ok := tree.(map[string]any)
	if !ok {
		section = map[string]any{}
	}
	section[path[0]] = withValue(section[path[0]], path[1:], value)
	return section
}

func (s *server) patch(o client.Object, kind types.PatchType, patch any) error {
	text, err := json.Marshal(patch)
	s.must(err)
	return s.client.Patch(s.Context(), o, client.RawPatch(kind, text))
}

func (s *server) setSpec(spec any) error {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: "orders"}}
	return s.patch(c, types.JSONPatchType, []any{map[string]any{"op": "replace", "path": "/spec", "value": spec}})
}

// owned lists the objects that the operator has created.
func (s *server) owned() (all []unstructured.Unstructured) {
	for _, o := range controller.Owned() {
		kind, err := s.client.GroupVersionKindFor(o)
		s.must(err)
		var list unstructured.UnstructuredList
		list.SetGroupVersionKind(kind)
		s.must(s.client.List(s.Context(), &list, client.InNamespace(s.namespace), client.MatchingLabels{"app.kubernetes.io/managed-by": "gausskit"}))
		all = append(all, list.Items...)
	}
	return slices.DeleteFunc(all, func(o unstructured.Unstructured) bool { return o.GetGenerateName() != "" }) // the slices of the members' Services
}

// incidental matches the numbers and addresses of members.
var incidental = regexp.MustCompile(`(orders|member)-\d+|10\.79\.\d+\.\d+`) // read-only

// state describes the condition Reconciled and all objects, in lines. It answers a probe Pod that waits.
func (s *server) state() ([]string, error) {
	var c api.Cluster
	if pod := (&corev1.Pod{}); s.get("orders-probe", pod) == nil && pod.Status.Phase == corev1.PodPending {
		_ = s.endProbe(pod, podfs.Probe{Major: strings.TrimPrefix(pod.Spec.Containers[0].Image, "postgres:")}) // it may have been replaced
	}
	if s.must(s.get("orders", &c)); c.Status.ObservedGeneration != c.Generation {
		return nil, errors.New("the operator has not reported on the spec")
	}
	progress := meta.FindStatusCondition(c.Status.Conditions, api.Reconciled)
	lines := []string{progress.Reason + ": " + progress.Message}
	for _, o := range s.owned() {
		annotations := o.GetAnnotations()
		if _, has := annotations[objects.DatabaseAnnotation]; has {
			annotations[objects.DatabaseAnnotation] = "present"
		}
		maps.DeleteFunc(annotations, func(key, value string) bool {
			return value == "" || slices.Contains([]string{"files", "revision", "extras", "deployment.kubernetes.io/revision"}, strings.TrimPrefix(key, api.Group+"/"))
		})
		line := fmt.Sprint(o.GetKind(), " of ", cmp.Or(metav1.GetControllerOf(&o), &metav1.OwnerReference{}).Kind, " ", o.GetName(), o.GetLabels(), annotations)
		lines = append(lines, fmt.Sprint(line, o.GetDeletionTimestamp(), o.Object["spec"], o.Object["rules"], o.Object["subjects"], o.Object["ports"]))
	}
	var files corev1.Secret
	err := s.get("orders-member", &files)
	for name, text := range files.Data {
		if strings.HasSuffix(name, ".json") || name == podfs.SetupSQL || name == podfs.StoreSecret || strings.HasPrefix(name, "password-") {
			name += string(text)
		}
		lines = append(lines, name)
	}
	for i := range lines {
		lines[i] = incidental.ReplaceAllString(lines[i], "N")
	}
	slices.Sort(lines[1:])
	return lines, err
}

// awaitState returns the first state for which check returns no problem.
func (s *server) awaitState(when string, check func([]string) (problem string)) (state []string) {
	s.Helper()
	err := testkit.Retry(time.Minute, 100*time.Millisecond, func() (err error) {
		if state, err = s.state(); err == nil && check(state) != "" {
			err = fmt.Errorf("%s; the condition is %s", check(state), state[0])
		}
		return err
	})
	if err != nil {
		s.Fatalf("after %s: %v", when, err)
	}
	return state
}

func (s *server) shows(when, symptom string) []string {
	s.Helper()
	return s.awaitState(when, func(state []string) string {
		if strings.Contains(strings.Join(state, "\n"), symptom) {
			return ""
		}
		return "nothing shows " + symptom
	})
}

func (s *server) returnsTo(when string, want []string) {
	s.Helper()
	without := func(a, b []string) []string {
		return slices.Compact(slices.DeleteFunc(slices.Clone(a), func(line string) bool { return slices.Contains(b, line) }))
	}
	s.awaitState(when, func(got []string) string {
		if slices.Equal(got, want) {
			return ""
		}
		return fmt.Sprintf("found %d lines with\n%s\nwant %d with\n%s", len(got), without(got, want), len(want), without(want, got))
	})
}

// settled returns the state after a pass that had nothing to do.
func (s *server) settled(more string) []string {
	s.shows("the start", "Waiting: the volume claim")
	s.must(s.setSpec(s.parse("{" + singleSpec + "primaryUpdate: Automatic, " + more + "}"))) // a new generation
	return s.shows("the start", "Waiting: the volume claim")
}

// testConvergence requires that correcting a mistake is enough to get the same objects and condition as before it.
func testConvergence(s *server) {
	s.must(s.kubectl("", "create", "secret", "generic", "all", "--from-literal=password=p", "--from-literal=ca.crt=text",
		"--from-literal=AWS_ACCESS_KEY_ID=a", "--from-literal=AWS_SECRET_ACCESS_KEY=b"))
	s.must(s.apply("orders", singleSpec))
	s.makeAndCorrect(firstMistakes())
	s.markCreated("orders")
	s.makeAndCorrect(laterMistakes())

	s.must(s.setSpec(s.parse("{" + singleSpec + sections()["pooler."] + "}")))
	s.shows("the start", "Deployment")
	want := s.settled(sections()["pooler."])
	for _, o := range s.owned() {
		name := o.GetKind() + " " + o.GetName()
		for _, damage := range []string{damages()[o.GetKind()], "{metadata: {labels: {gausskit.github.io/cluster: null}}}"} {
			s.must(s.patch(&o, types.MergePatchType, s.parse(damage)))
			s.returnsTo(damage+" on "+name, want)
		}
		if o.GetKind() != "PersistentVolumeClaim" { // only a running store can replace a member
			s.must(s.client.Delete(s.Context(), &o))
			s.returnsTo("the deletion of "+name, want)
		}
	}
}

func (s *server) makeAndCorrect(mistakes []mistake) {
	want := s.settled("")
	for _, m := range mistakes {
		path, name := strings.Split(m.field, "."), m.field+": "+m.value
		if m.symptom != byMembers && strings.Contains(strings.Join(want, "\n"), m.symptom) {
			s.Errorf("%s: found %q without the mistake, want a symptom of it", name, m.symptom)
		}
		if err := s.setSpec(withValue(s.parse("{"+singleSpec+sections()[path[0]+"."]+"}"), path, s.parse(m.value))); err != nil {
			if m.symptom == byMembers || !strings.Contains(err.Error(), m.symptom) {
				s.Errorf("%s was refused with %v, want %q", name, err, m.symptom)
			}
			continue
		}
		s.shows(name, m.symptom)
		s.must(s.setSpec(s.parse("{" + singleSpec + "}")))
		s.returnsTo("the correction of "+name, want)
	}
}

// testRepair checks that a lost Pod is created while several mistakes remain.
func testRepair(s *server) {
	s.create("orders", "backup: {claimName: b}")
	s.markCreated("orders")
	replace := func(object string) { s.must(s.kubectl("---\n{apiVersion: v1, "+object+"}", "replace", "-f", "-")) }
	replace("kind: Secret, metadata: {name: orders-app}, stringData: {password: changed}")
	awaitObject(s, "orders-app", "a URI with the new password", func(app *corev1.Secret) bool { return bytes.Contains(app.Data["uri"], []byte(":changed@")) })

	s.must(s.apply("orders", plainSpec+"backup: {claimName: b}, resources: {limits: {mem: 1Gi}}"))
	s.reports("orders", "PodRefused", "previous settings")
	replace("kind: Service, metadata: {name: orders-rw}, spec: {ports: [{port: 1}]}")
	s.reports("orders", "ServiceRefused", "Service orders-rw exists")
	s.must(s.kubectl("", "delete", "pvc/b", "pod/orders-2", "--ignore-not-found"))
	s.reports("orders", "BackupVolumeMissing", "claim b")
	awaitObject(s, "orders-2", "a Pod with the default requests and without the backup volume", func(p *corev1.Pod) bool {
		return !objects.HasBackups(p) && p.Spec.Containers[0].Resources.Requests.Memory().String() == "256Mi"
	})
}

// testQuota has room for the three Pods to grow a little, but not for a fourth.
func testQuota(s *server) {
	s.create("orders", "")
	s.markCreated("orders")
	s.must(s.kubectl("", "create", "quota", "q", "--hard=requests.memory=1Gi,pods=3"))
	const status = `{"status": {"hard": {"requests.memory": "1Gi", "pods": "3"}, "used": {"requests.memory": "960Mi", "pods": "3"}}}`
	s.must(s.kubectl("", "patch", "quota", "q", "--subresource=status", "--type=merge", "-p", status))
	s.must(s.apply("orders", plainSpec+"resources: {requests: {memory: 300Mi}}"))
	s.reports("orders", "PodRefused", "previous settings: the new Pods would raise requests.memory to 1092Mi")
	s.must(s.apply("orders", plainSpec+"resources: {requests: {memory: 270Mi}}"))
	awaitObject(s, "orders-member", "the settings that fit", func(all *corev1.Secret) bool { return bytes.Contains(all.Data["pod.json"], []byte("270Mi")) })
}

func testTemplates(s *server) {
	s.must(s.kubectl("---\n{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, defaultRequest: {memory: 1Gi}}]}}", "apply", "-f", "-"))
	s.create("orders", "templates: {pod: {spec: {serviceAccountName: default, containers: [{name: database, env: [{name: TZ, value: UTC}]}]}}}")
	awaitObject(s, "orders-member", "the template's account", func(b *rbacv1.RoleBinding) bool { return b.Subjects[0].Name == "default" })
	awaitObject(s, "orders-1", "the namespace's requests and the chart's pull secret", func(p *corev1.Pod) bool {
		return p.Spec.Containers[0].Resources.Requests.Memory().String() == "1Gi" && fmt.Sprint(p.Spec.ImagePullSecrets) == "[{registry}]"
	})
	if env := s.memberFile("orders").Server.Env; len(env) != 1 || env["TZ"].Env != "TZ" {
		s.Errorf("the server has the environment %v, want only TZ", env)
	}
}

// testDiscovery adds another operator's kind Cluster. kubectl ignores the priority of an APIService for a custom
// resource, so the chart can only warn.
func testDiscovery(s *server) {
	s.must(s.kubectl(`---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: clusters.other.test}, spec: {group: other.test, scope: Namespaced,
  names: {kind: Cluster, plural: clusters}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`, "apply", "-f", "-"))
	testkit.Eventually(s, func() error {
		out, err := s.lab.Command(s.Context(), "helm", "install", "trial", "../../chart", "--dry-run=server", "--skip-crds").CombinedOutput()
		if _, notes, _ := strings.Cut(string(out), "NOTES:"); strings.Count(notes, "WARNING") != 1 || !strings.Contains(notes, "clusters.other.test") {
			return fmt.Errorf("helm install prints the notes %q (%v), want one warning about the other group", notes, err)
		}
		return nil
	})
}
