// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
)

const adminPassword = "Admin-password-1"

// database is a cluster under load: a writer behind the write Service and, on PostgreSQL, the untidy
// database with its workload.
type database struct {
	cluster
	spec   string
	writer *writer
	oracle *untidy.Database // nil with openGauss
	target *atomic.Value    // the writer's connection string
	stop   *func()          // stops the untidy workload
}

const (
	adminRole   = "roles: [{name: dba, passwordSecret: dba, options: [login, superuser]}]"
	backupSpec  = "backup: {claimName: backups, schedule: '@every 3m', keep: 2}"
	smallBuffer = "shared_buffers: 32MB, max_wal_size: 96MB, min_wal_size: 32MB"
)

func (s *site) prepare() {
	s.apply("{apiVersion: v1, kind: Secret, metadata: {name: dba}, stringData: {password: %s}}", adminPassword)
	s.apply("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: backups}, spec: {storageClassName: %s, accessModes: [ReadWriteMany], resources: {requests: {storage: 2Gi}}}}", kubelab.SharedClass)
}

func adminDSN(host string) string {
	return fmt.Sprintf("host=%s user=dba password=%s dbname=app sslmode=require connect_timeout=2", host, adminPassword)
}

func (c cluster) writes() string { return adminDSN(c.serviceIP(c.name + "-rw")) }

// newDatabase starts the cluster "orders" on PostgreSQL. Its subscription's publisher is a cluster of one member.
func (s *site) newDatabase(image string) *database {
	s.prepare()
	feed := s.create("feed", "image: '%s', instances: 1, storage: {size: 512Mi}, %s, parameters: {wal_level: logical, wal_sender_timeout: 8s, %s},"+
		"pod: {nodeSelector: {%s: 'true'}, tolerations: [{key: %[4]s, operator: Exists}]}", postgresImage, adminRole, smallBuffer, kubelab.ClientKey)
	d := s.start(fmt.Sprintf("image: '%s', storage: {size: 1Gi}, primaryUpdate: Forced, parameters: {%s, %s}", image, untidy.Parameters, smallBuffer))
	feed.settle()
	publisher, err := untidy.UsePublisher(s.Context(), untidy.Server{Name: "feed", DSN: feed.writes()})
	s.must(err)
	service := untidy.Server{Name: "the write Service", DSN: d.writes()}
	collation := untidy.CollationFor(installedBin(), untidy.OlderMinor(installedBin()), os.Getenv("PGBIN"))
	d.oracle, err = untidy.Create(s.Context(), untidy.Config{Servers: []untidy.Server{service}, Publisher: publisher, Collation: collation}, service)
	s.must(err)
	stop := d.oracle.Start(context.Background())
	d.stop = &stop
	s.Cleanup(stop)
	return d
}

func (s *site) start(spec string) *database {
	d := &database{spec: fmt.Sprintf("%s, %s, %s", spec, adminRole, backupSpec), target: &atomic.Value{}}
	if s.slow {
		d.spec = strings.Replace(d.spec, "@every 3m", "@yearly", 1)
	}
	began := time.Now()
	d.cluster = s.create("orders", "%s", d.spec)
	d.settle()
	if s.slow {
		d.gausskit(d.primary().Name, "edit-config", "--yes", "--set", "ttl=10s", "--set", "suspectAfter=3s")
	}
	s.Logf("the cluster was ready after %v", time.Since(began).Round(time.Second))
	d.target.Store(d.writes())
	d.writer = s.write("rows", func() string { return d.target.Load().(string) })
	return d
}

// check compares every member with what the clients were told.
func (d *database) check() {
	d.Helper()
	d.writer.awaitWrite(d.site, time.Minute)
	acknowledged, status := d.writer.Rows(), d.resource().Status
	var primary untidy.Server
	var standbys []untidy.Server
	for _, m := range status.Members {
		server := untidy.Server{Name: m.Name, DSN: adminDSN(d.serviceIP(m.Name))}
		if m.Name == status.Primary {
			primary = server
		} else {
			standbys = append(standbys, server)
		}
		d.await(time.Minute, func() error { return d.writer.lost(d.Context(), server.DSN, acknowledged) })
	}
	if d.oracle != nil {
		ctx, cancel := context.WithTimeout(d.Context(), 2*time.Minute)
		defer cancel()
		primary.DSN = d.writes() // in case the status is older than a failover
		d.must(d.oracle.Check(ctx, primary, standbys...))
	}
}

// expect waits until a statement returns a value on the server with the given connection string.
func (s *site) expect(dsn, sql, want string) {
	s.Helper()
	s.await(2*time.Minute, func() error {
		got, err := ask(s.Context(), dsn, sql)
		if err == nil && got != want {
			err = fmt.Errorf("%s returns %q, want %q", sql, got, want)
		}
		return err
	})
}

// value retries a statement until it succeeds, because a single connection through a Service can fail.
func (s *site) value(dsn, sql string) (value string) {
	s.Helper()
	s.await(time.Minute, func() (err error) {
		value, err = ask(s.Context(), dsn, sql)
		return err
	})
	return value
}

// everywhere is like expect, for every member.
func (d *database) everywhere(sql, want string) {
	d.Helper()
	for _, m := range d.resource().Status.Members {
		d.expect(adminDSN(d.serviceIP(m.Name)), sql, want)
	}
}

// awaitFailover waits until the write Service leads to another server than the given one, and that server commits.
func (d *database) awaitFailover(from *corev1.Pod) {
	d.Helper()
	dsn := d.target.Load().(string)
	d.await(time.Minute, func() error {
		at, err := ask(d.Context(), dsn, "SELECT host(inet_server_addr())")
		if err == nil && at == from.Status.PodIP {
			err = errors.New("the Service still leads to " + from.Name)
		}
		return err
	})
	d.writer.awaitWrite(d.site, time.Minute)
}

// rolls runs a change that replaces every Pod. It checks that only one member is down at a time, and that
// the primary goes last, after a switchover.
func (d *database) rolls(change func()) {
	d.Helper()
	old, primary := d.podUIDs(), d.primary()
	change()
	d.await(6*time.Minute, func() error {
		pods, left, up := d.pods(), 0, 0
		for _, pod := range pods {
			if pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.State.Running != nil }) {
				up++
			}
			if slices.Contains(old, string(pod.UID)) {
				left++
			}
		}
		if up < len(old)-1 {
			d.Fatalf("%d of %d members run, want all but one", up, len(old))
		}
		i := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.UID == primary.UID })
		if i >= 0 && pods[i].DeletionTimestamp != nil && (left > 1 || d.resource().Status.Primary == primary.Name) {
			d.Fatalf("%s is being deleted with %d old Pods left, want it last and after a switchover", primary.Name, left)
		}
		if left > 0 {
			return fmt.Errorf("%d Pods have not been replaced", left)
		}
		return nil
	})
}

// keepsPods runs a change that must not replace any Pod.
func (d *database) keepsPods(change func()) {
	d.Helper()
	old := d.podUIDs()
	change()
	if d.settle(); !slices.Equal(d.podUIDs(), old) {
		d.Fatalf("the Pods are %q, want the same as before, %q", d.podUIDs(), old)
	}
}

func (d *database) isOpenGauss() bool { return d.resource().Spec.Engine == api.OpenGauss }
