// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package controller_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

func TestController(t *testing.T) {
	s := startServer(t)
	s.in("Validation", testValidation)
	_, stop := s.runOperator()
	s.in("Objects", testObjects)
	s.in("Retain", testRetain)
	s.in("Delete", testDelete)
	s.in("Images", testImages)
	s.in("Mistakes", testMistakes)
	s.in("Convergence", testConvergence)
	s.in("Repair", testRepair)
	s.in("Quota", testQuota)
	s.in("Templates", testTemplates)
	s.in("Discovery", testDiscovery)
	stop()
	s.in("Restart", testRestart)
}

func testValidation(s *server) {
	s.must(s.apply("old", plainSpec))
	for _, c := range []struct{ name, spec, want string }{
		{"new", "storage: {size: 1Gi}", "spec.image: Required"},
		{"new", plainSpec + "instances: 2", "must be 1, or 3 to 7"},
		{"new", plainSpec + "instance: 3", `unknown field "spec.instance"`},
		{"new", plainSpec + "engine: mysql", `supported values: "postgresql", "opengauss"`},
		{"new", "image: i, storage: {size: 10}", "at least 256Mi"},
		{"new", "image: i, storage: {size: 10GB}", "spec.storage.size"},
		{"new", "image: i, storage: {size: 2Gi, maxSize: 1Gi}", "maxSize must be at least size"},
		{"new", plainSpec + "replaceAfter: 1d", "such as 90s"},
		{"new", plainSpec + "tls: {lifetime: 1s}", "at least 10m"},
		{"new", plainSpec + "roles: [{name: postgres}]", "is reserved"},
		{"new", plainSpec + "roles: [{name: a}, {name: a}]", "Duplicate value"},
		{"new", plainSpec + "backup: {claimName: b, schedule: '0 0 3 * * *'}", "five fields"},
		{"new", plainSpec + "restore: {claimName: b, time: yesterday}", "date-time"},
		{"new", plainSpec + "restore: {claimName: b, cluster: ../other}", "spec.restore.cluster"},
		{"a.b", plainSpec, "the name must begin with a letter"},
		{strings.Repeat("a", 41), plainSpec, "at most 40"},
		{"old", plainSpec + "engine: opengauss", "the engine cannot be changed"},
		{"old", plainSpec + "instances: 1", "cannot be lowered below 3"},
		{"old", "image: i, storage: {size: 900Mi}", "volumes cannot shrink"},
	} {
		if err := s.apply(c.name, c.spec); err == nil || !strings.Contains(err.Error(), c.want) {
			s.Errorf("applying %s with {%s} = %v, want an error with %q", c.name, c.spec, err, c.want)
		}
	}
	s.must(s.kubectl("", "delete", "gk", "old"))
}

func (s *server) memberFile(cluster string) member.Config {
	s.Helper()
	var files corev1.Secret
	s.must(s.get(cluster+"-member", &files))
	cfg, err := member.Parse("member-1.json", files.Data["member-1.json"])
	s.must(err)
	return cfg
}

func testObjects(s *server) {
	s.create("orders", "backup: {claimName: b}, parameters: {max_connections: 200}")
	if cfg := s.memberFile("orders"); len(cfg.Store.Embedded.Peers) != 3 || cfg.Settings.Durability != objects.Durability() {
		s.Errorf("the member file is %+v, want three peers in quorum mode", cfg)
	}
	awaitObject(s, "orders-member", "two available Pods", func(b *policyv1.PodDisruptionBudget) bool { return b.Spec.MinAvailable.IntValue() == 2 })
	for request, allowed := range map[string]bool{
		"update endpointslices/orders-rw": true, "update endpointslices/other-rw": false, "create endpointslices": false, "get secrets/orders-app": false, "get pods": false,
	} {
		err := s.kubectl("", append([]string{"auth", "can-i", "--as=system:serviceaccount:objects:orders-member"}, strings.Fields(request)...)...)
		if (err == nil) != allowed {
			s.Errorf("a member's request to %s = %v, want allowed = %v", request, err, allowed)
		}
	}
	password := awaitObject(s, "orders-app", "a Secret", func(*corev1.Secret) bool { return true }).Data["password"]
	pod := awaitObject(s, "orders-2", "a Pod", func(*corev1.Pod) bool { return true })
	s.must(s.kubectl("", "delete", "pod/orders-2", "service/orders-rw", "secret/orders-store", "secret/orders-app"))
	awaitObject(s, "orders-2", "a new Pod", func(p *corev1.Pod) bool { return p.UID != pod.UID })
	awaitObject(s, "orders-rw", "a new Service", func(*corev1.Service) bool { return true })
	awaitObject(s, "orders-app", "the password in use", func(app *corev1.Secret) bool { return bytes.Equal(app.Data["password"], password) })
	files := awaitObject(s, "orders-member", "a Secret", func(*corev1.Secret) bool { return true })
	awaitObject(s, "orders-store", "the secret that the members use", func(store *corev1.Secret) bool {
		return bytes.Equal(store.Data["password"], files.Data[podfs.StoreSecret])
	})

	s.must(s.kubectl("", "patch", "secret", "orders-app", "-p", `{"stringData": {"password": "p@ss/word\n"}}`))
	awaitObject(s, "orders-app", "a URI with the new password", func(app *corev1.Secret) bool { return bytes.Contains(app.Data["uri"], []byte("app:p%40ss%2Fword@")) })
	awaitObject(s, "orders-1", "a new hash of its files", func(p *corev1.Pod) bool {
		return p.Annotations[objects.FilesAnnotation] != pod.Annotations[objects.FilesAnnotation]
	})
}

// kept describes what a recreated cluster must find again.
func (s *server) kept() map[string]string {
	found := map[string]string{}
	for _, name := range []string{"1", "2", "3"} {
		claim, service := &corev1.PersistentVolumeClaim{}, &corev1.Service{}
		s.must(s.get("orders-"+name, claim))
		s.must(s.get("orders-"+name, service))
		found[name] = string(claim.UID) + service.Spec.ClusterIP
	}
	// These names are part of the operator's interface, because applications refer to them.
	for _, name := range []string{"app", "replication", "store", "ca"} {
		secret := &corev1.Secret{}
		s.must(s.get("orders-"+name, secret))
		found[name] = string(secret.Data["password"]) + string(secret.Data["tls.key"])
	}
	return found
}

func testRetain(s *server) {
	s.create("orders", "")
	s.markCreated("orders")
	before := s.kept()
	s.must(s.kubectl("", "delete", "gk", "orders", "--cascade=foreground"))
	s.must(s.kubectl("", "delete", "service", "orders-2"))
	s.must(s.apply("orders", plainSpec+"engine: opengauss"))
	s.reports("orders", "VolumesUnusable", "postgresql")
	s.must(s.kubectl("", "delete", "gk", "orders"))
	s.must(s.apply("orders", plainSpec))
	s.awaitMembers("orders")
	if after := s.kept(); !maps.Equal(after, before) {
		s.Errorf("the recreated cluster has %v, want %v", after, before)
	}

	if !s.memberFile("orders").Setup.Existing {
		s.Error("the member file allows a new database, want setup.existing")
	}
	pod := awaitObject(s, "orders-1", "a Pod", func(*corev1.Pod) bool { return true })
	s.must(s.kubectl("", "delete", "gk", "orders", "--cascade=orphan"))
	s.must(s.apply("orders", "image: 'postgres:15', storage: {size: 512Mi}, instances: 1"))
	s.reports("orders", "InvalidSpec", "instances cannot be 1")
	awaitObject(s, "orders-1", "the same Pod with an owner", func(p *corev1.Pod) bool { return p.UID == pod.UID && len(p.OwnerReferences) == 1 })
	s.must(s.apply("orders", plainSpec+"instances: 3"))

	s.must(s.kubectl("", "delete", "pvc", "--all"))
	s.reports("orders", "VolumesMissing", "all volume claims are gone")
}

func testDelete(s *server) {
	s.create("orders", "deletionPolicy: Delete")
	s.must(s.kubectl("", "delete", "gk", "orders"))
	for _, list := range []client.ObjectList{&corev1.PersistentVolumeClaimList{}, &corev1.SecretList{}, &corev1.ServiceList{}, &corev1.PodList{}} {
		testkit.Eventually(s, func() error {
			s.must(s.client.List(s.Context(), list, client.InNamespace(s.namespace)))
			if text, _ := json.Marshal(list); bytes.Contains(text, []byte("orders")) {
				return fmt.Errorf("%s remain, want nothing", text)
			}
			return nil
		})
	}
}

func testImages(s *server) {
	s.must(s.apply("orders", plainSpec+"backup: {claimName: b}"))
	s.answerProbe("orders", "postgres:15", podfs.Probe{Major: "15", LastBackup: time.Now()})
	s.reports("orders", "BackupsFound", "spec.restore")
	if err := s.get("orders-1", &corev1.PersistentVolumeClaim{}); !apierrors.IsNotFound(err) {
		s.Errorf("reading a volume claim = %v, want none beside the backups of an earlier cluster", err)
	}
	s.create("orders", "backup: {claimName: b}, restore: {claimName: b}")
	if cfg := s.memberFile("orders"); len(cfg.Setup.Restore.Run) == 0 {
		s.Errorf("the member file has the setup %+v, want a restore", cfg.Setup)
	}
	s.must(s.apply("orders", plainSpec+"backup: {claimName: b}")) // as after a failed restore
	s.answerProbe("orders", "postgres:15", podfs.Probe{Major: "15", LastBackup: time.Now()})
	s.reports("orders", "BackupsFound", "spec.restore")
	if cfg := s.memberFile("orders"); len(cfg.Setup.Restore.Run) == 0 {
		s.Errorf("the member file has the setup %+v, want it to keep the restore", cfg.Setup)
	}
	s.markCreated("orders")

	s.must(s.apply("orders", "image: 'postgres:14', storage: {size: 1Gi}"))
	s.answerProbe("orders", "postgres:14", podfs.Probe{Major: "14"})
	s.reports("orders", "ImageRefused", "cannot read the data of version 15")
	s.must(s.apply("orders", "image: 'postgres:18', storage: {size: 1Gi}"))
	s.answerProbe("orders", "postgres:18", podfs.Probe{Major: "18"})
	awaitObject(s, "orders-3", "the programs of both versions", func(p *corev1.Pod) bool {
		return p.Spec.Containers[0].Image == "postgres:18" && slices.ContainsFunc(p.Spec.InitContainers, func(c corev1.Container) bool { return c.Image == "postgres:15" })
	})
	s.must(s.apply("orders", plainSpec))
	awaitObject(s, "orders-3", "the old image again", func(p *corev1.Pod) bool { return p.Spec.Containers[0].Image == "postgres:15" })
}

func testMistakes(s *server) {
	s.must(s.kubectl("", "create", "secret", "generic", "taken-app", "--from-literal=password=mine"))
	s.must(s.apply("taken", plainSpec))
	s.answerProbe("taken", "postgres:15", podfs.Probe{Major: "15"})
	s.reports("taken", "Failed", "Secret taken-app exists")
	s.must(s.kubectl("", "delete", "gk", "taken"))

	s.create("orders", "backup: {claimName: b, schedule: '0 3 * * *'}")
	s.markCreated("orders")
	s.must(s.apply("orders", plainSpec+"backup: {claimName: b, schedule: '0 25 * * *'}"))
	s.reports("orders", "InvalidSpec", "25")
	if got := s.memberFile("orders").BackupSchedule; got != "0 3 * * *" {
		s.Errorf("the members have the schedule %q, want the last valid one", got)
	}
	s.must(s.apply("orders", plainSpec+"application: {passwordSecret: missing}"))
	s.reports("orders", "SecretUnusable", "missing")
	if role := s.memberFile("orders").Setup.Roles[0]; role.Password.IsZero() {
		s.Errorf("the members have the role %+v, want it to keep its password", role)
	}
}

// testRestart checks that an operator that finds everything in place writes nothing.
func testRestart(s *server) {
	_, stop := s.runOperator()
	s.create("orders", "")
	awaitObject(s, "orders", "starting Pods", func(c *api.Cluster) bool {
		return !slices.ContainsFunc(c.Status.Members, func(m api.Member) bool {
			return m.Problem != c.Status.Members[0].Problem || strings.Contains(m.Problem, "no Pod")
		})
	})
	stop()
	writes, _ := s.runOperator()
	if testkit.Poll(3*time.Second, func() bool { return writes.Load() > 0 }) {
		s.Errorf("the restarted operator made %d writes, want none", writes.Load())
	}
	s.must(s.kubectl("", "delete", "service", "orders-ro"))
	awaitObject(s, "orders-ro", "a new Service, which shows that the operator runs", func(*corev1.Service) bool { return true })
}
