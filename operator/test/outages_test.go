// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/gausskit/gausskit/operator/internal/kubelab"
)

var rounds = flag.Int("rounds", 0, "how often TestOutages measures each event")

// measure prints the median of the longest gaps that an event causes, and returns it.
func measure(t *testing.T, event string, rounds int, w *writer, play func()) time.Duration {
	var gaps []time.Duration
	for range rounds {
		w.Gap()
		play()
		gaps = append(gaps, w.Gap().Round(10*time.Millisecond))
	}
	slices.Sort(gaps)
	t.Logf("RESULT %s: median %v of %v", event, gaps[len(gaps)/2], gaps)
	return gaps[len(gaps)/2]
}

// TestOutages measures how long writes through the Service are blocked, and checks that none is lost.
func TestOutages(t *testing.T) {
	if *rounds == 0 {
		t.Skip("-rounds is not set")
	}
	s := newSite(t)
	s.prepare()
	var competitor time.Duration
	if dir := os.Getenv("CNPG"); dir != "" {
		competitor = s.measureCompetitor(dir)
		s.kubectl("delete", "clusters.postgresql.cnpg.io/other")
		s.kubectl("delete", "pods", "-l", "cnpg.io/cluster=other", "--grace-period=1")
		s.run("", "kubectl", "-n", "cnpg-system", "scale", "deploy/cnpg-controller-manager", "--replicas=0")
	}
	d := &database{cluster: s.create("orders", "image: '%s', storage: {size: 1Gi}, %s", postgresImage, adminRole)}
	d.settle()
	dsn := d.writes()
	d.writer = s.write("rows", func() string { return dsn })
	recovered := func() { d.settle(); d.check() }
	lost := measure(t, "gausskit, node cut off", *rounds, d.writer, func() {
		node := d.primary().Spec.NodeName
		s.awaitStoreLeaderOff(d.cluster)
		s.must(s.lab.CutOff(t.Context(), node))
		d.writer.awaitWrite(s, time.Minute)
		d.awaitDegraded()
		s.must(s.lab.Reconnect(t.Context(), node))
		recovered()
	})
	measure(t, "gausskit, node drained", *rounds, d.writer, func() {
		node := d.primary().Spec.NodeName
		s.kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data")
		d.awaitDegraded()
		s.kubectl("uncordon", node)
		recovered()
	})
	round := 0
	measure(t, "gausskit, rollout", *rounds, d.writer, func() {
		round++
		d.rolls(func() { d.edit("pod: {labels: {round: '%d'}}", round) })
		recovered()
	})
	if competitor > 0 {
		t.Logf("RESULT a lost node blocks writes %.1f times as long with CloudNativePG", float64(competitor)/float64(lost))
	}
}

// awaitStoreLeaderOff waits until the store's leader has left the primary's node, as it does within
// seconds of every failover.
func (s *site) awaitStoreLeaderOff(c cluster) {
	primary := c.primary().Name
	s.await(time.Minute, func() error {
		if report := c.gausskit(primary, "store", "status", "-o", "json"); strings.Contains(strings.Join(strings.Fields(report), ""), `"leader":"`+primary+`"`) {
			return errors.New("the primary's node leads the store")
		}
		return nil
	})
}

const (
	competitorImage         = "localhost/cnpg:test"
	competitorPostgresImage = "localhost/postgresql:15"
)

// competitorImages returns the images of CloudNativePG, if the directory in CNPG has its program manager
// and its manifest.yaml.
func competitorImages(_ context.Context, postgres kubelab.Image) ([]kubelab.Image, error) {
	dir := os.Getenv("CNPG")
	if dir == "" {
		return nil, nil
	}
	manager := filepath.Join(dir, "manager")
	operator := kubelab.BinaryImage(competitorImage, manager)
	operator.Layers = append(operator.Layers, kubelab.Layer{"/operator/manager_amd64": {Link: "../manager"}})
	postgres.Name = competitorPostgresImage
	return []kubelab.Image{operator, postgres}, nil
}

// measureCompetitor uses CloudNativePG's default timeouts, with synchronous replication. Its operator runs
// without a CPU limit, on a node that does not fail. A round takes minutes, so it gets a third of them.
func (s *site) measureCompetitor(dir string) time.Duration {
	s.run("", "kubectl", "apply", "--server-side", "-f", filepath.Join(dir, "manifest.yaml"))
	placement := fmt.Sprintf(`spec: {template: {spec: {containers: [{name: manager, resources: {limits: null}}], nodeSelector: {%s: "true"}, tolerations: [{key: %[1]s, operator: Exists}]}}}`, kubelab.ClientKey)
	s.run("", "kubectl", "-n", "cnpg-system", "patch", "deploy/cnpg-controller-manager", "-p", placement)
	s.run("", "kubectl", "-n", "cnpg-system", "rollout", "status", "deploy/cnpg-controller-manager")
	s.await(time.Minute, func() error { // until its webhook answers
		_, err := s.try("---\n{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: other}, spec: {instances: 3, imageName: '"+competitorPostgresImage+
			"', postgresUID: 999, postgresGID: 999, storage: {size: 1Gi}, postgresql: {synchronous: {method: any, number: 1}}}}", "kubectl", "-n", s.namespace, "apply", "-f", "-")
		return err
	})
	field := func(path string) string {
		return s.kubectl("get", "clusters.postgresql.cnpg.io/other", "-o", "jsonpath={.status."+path+"}")
	}
	var dsn string
	healthy := func() {
		s.await(6*time.Minute, func() error {
			if ready := field("readyInstances"); ready != "3" {
				return fmt.Errorf("%q instances are ready in the phase %q, want 3", ready, field("phase"))
			}
			return nil
		})
		dsn = fmt.Sprintf("host=%s user=app dbname=app password=%s sslmode=require", s.serviceIP("other-rw"), s.secret("other-app", "password"))
		s.expect(dsn, "SELECT count(*) FROM pg_stat_replication", "2")
	}
	healthy()
	address := dsn
	w := s.write("rows", func() string { return address })
	defer w.stop()
	return measure(s.T, "CloudNativePG, node cut off", (*rounds+2)/3, w, func() {
		var primary corev1.Pod
		s.must(s.get(field("currentPrimary"), &primary))
		s.must(s.lab.CutOff(s.Context(), primary.Spec.NodeName))
		w.awaitWrite(s, 10*time.Minute)
		s.must(s.lab.Reconnect(s.Context(), primary.Spec.NodeName))
		healthy()
		s.must(w.lost(s.Context(), dsn, w.Rows()))
	})
}
