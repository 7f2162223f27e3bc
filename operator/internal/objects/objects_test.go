// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

func clusterWith(spec string) (*api.Cluster, error) {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "orders", Namespace: "prod"}, Status: api.Status{Database: &api.Installation{Created: true}}}
	return c, json.Unmarshal([]byte(spec), &c.Spec)
}

func TestParameters(t *testing.T) {
	for spec, want := range map[string]string{
		`{"storage": {"size": "256Mi"}}`:                                                                   "map[max_wal_size:32MB min_wal_size:32MB wal_keep_size:32MB]",
		`{"storage": {"size": "4Gi"}}`:                                                                     "map[max_wal_size:512MB]",
		`{"storage": {"size": "1Gi"}, "parameters": {"MIN_wal_size": "200MB"}}`:                            "map[min_wal_size:200MB wal_keep_size:128MB]",
		`{"storage": {"size": "8Gi"}, "parameters": {"a": 1.1, "b": false, "c": "true", "d": 3000000000}}`: "map[a:1.1 b:off c:true d:3000000000]",
		`{"storage": {"size": "8Gi"}, "engine": "opengauss"}`:                                              "map[max_size_for_xlog_prune:2048MB]",
	} {
		c, err := clusterWith(spec)
		if got := fmt.Sprint(objects.Parameters(c, c.Spec.Storage.Size.Value()).Parameters); err != nil || got != want {
			t.Errorf("Parameters(%s) = %s, %v, want %s", spec, got, err, want)
		}
	}
}

// writeFiles updates the files of a cluster of one member, and returns that member's file.
func writeFiles(t *testing.T, files map[string][]byte, namespace, spec string, isOldPod bool) (cfg member.Config) {
	c, err := clusterWith(`{"engine": "postgresql", "application": {"user": "app", "database": "app"}, ` + spec + "}")
	c.Namespace, c.Status.Database.Repository = namespace, true
	pod, podErr := objects.Template{Cluster: c}.Pod(1)
	if isOldPod {
		pod = &corev1.Pod{}
	}
	_ = objects.AddMemberFiles(files, c, []objects.Address{{Number: 1, ServiceIP: "192.0.2.1", Pod: pod}}) // some specs are invalid
	if err := errors.Join(err, podErr, json.Unmarshal(files["member-1.json"], &cfg)); err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestRemovedMembershipsAreRevoked(t *testing.T) {
	files := map[string][]byte{}
	for _, step := range []struct {
		memberOf string
		isOldPod bool
		want     string
	}{{`"a", "b"`, true, "[]"}, {`"b"`, true, "[]"}, {`"b"`, false, "[a]"}, {`"a"`, false, "[b]"}} {
		cfg := writeFiles(t, files, "prod", `"roles": [{"name": "r", "memberOf": [`+step.memberOf+`]}]`, step.isOldPod)
		if got := fmt.Sprint(cfg.Setup.Roles[1].NotMemberOf); got != step.want {
			t.Errorf("after the step %+v, the member revokes %s", step, got)
		}
	}
}

func TestACopyNeverGetsItsOriginalsRepository(t *testing.T) {
	files := map[string][]byte{}
	for _, step := range []struct{ namespace, full, want string }{
		{"prod", "@daily", "/b/prod"}, {"prod", "wrong", "/b/prod"}, {"stage", "wrong", ""}, {"stage", "@daily", "/b/stage"},
	} {
		cfg := writeFiles(t, files, step.namespace, `"backupRepository": {"location": "/b", "retention": "1d", "full": "`+step.full+`"}`, false)
		if got := cfg.BackupRepository.Location; got != step.want {
			t.Errorf("after the step %+v, the location is %q", step, got)
		}
	}
}

// FuzzTemplates checks that an accepted template leaves objects that the operator finds again, and a member that runs.
func FuzzTemplates(f *testing.F) {
	for _, seed := range []string{
		`{"spec": {"containers": [{"name": "a"}, {"name": "b"}], "initContainers": [{"name": "c"}]}}`, `{"spec": {"containers": [{"name": {}}]}}`,
		`{"spec": {"containers": [{"name": "database", "$patch": "delete"}]}}`, `{"spec": {"containers": [null]}}`, `{"spec": {"containers": [{}]}}`,
		`{"spec": null}`, `{"metadata": null}`, `{"$patch": "replace"}`, `{"metadata": {"labels": null}}`, `{"metadata": {"name": "other"}}`,
		`{"metadata": {"annotations": null}}`, `{"spec": {"ports": [{"port": 1}]}}`, `{"spec": {"type": "NodePort"}}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, template string) {
		c, err := clusterWith(fmt.Sprintf(`{"templates": {"pod": %s, "claim": %[1]s, "writeService": %[1]s}}`, template))
		if err != nil {
			return
		}
		if pod, err := (objects.Template{Cluster: c}).Pod(1); err == nil {
			got := []string{pod.Name, pod.Labels[objects.ClusterLabel], pod.Spec.InitContainers[0].Name, pod.Spec.Containers[0].Name}
			if want := []string{"orders-1", "orders", "install", "database"}; !slices.Equal(got, want) {
				t.Errorf("the Pod has %q, want %q", got, want)
			}
		}
		if claim, err := objects.Claim(c, 1, c.Spec.Storage.Size); err == nil && claim.Labels[objects.MemberLabel] != claim.Name {
			t.Errorf("the claim is %v, want its member's label", claim)
		}
		if once, err := objects.ServiceWithTemplate(c, objects.Write, objects.Service(c, objects.Write)); err == nil {
			if twice, err := objects.ServiceWithTemplate(c, objects.Write, once); err != nil || !equality.Semantic.DeepEqual(once, twice) {
				t.Errorf("the Service went from %v to %v (%v), want no second change", once, twice, err)
			}
		}
	})
}
