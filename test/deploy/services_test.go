// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"

	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// bridge is the test's own address in the hosts' network.
const bridge = "10.0.0.254"

func TestExternalEtcdAndBucket(t *testing.T) {
	s3test.Program(t)
	l := newLab(t, "postgresql", 3)
	bucket := s3test.Start(t, l.path("s3"), bridge)
	etcd, err := etcdtest.Start(t.Context(), l.path("etcd"), func(c *embed.Config) {
		c.ListenClientUrls = []url.URL{{Scheme: "http", Host: bridge + ":2379"}}
		c.AdvertiseClientUrls = c.ListenClientUrls
	})
	testkit.Must(t, err)
	t.Cleanup(etcd.Stop)
	const store = "store: {endpoints: ['" + bridge + ":2379']}"
	first := l.hosts[0]

	l.describe("m1 m2", strings.Replace(store, "2379", "2397", 1))
	l.expect(3, "apply cluster.yaml --yes", "m1 (10.0.0.11): cannot reach etcd at 10.0.0.254:2397")
	l.describe("m1 m2", store)
	l.apply()
	l.startWriter(2)
	l.describe("m3", store)
	l.expect(3, "apply cluster.yaml --yes", "the external etcd already has a cluster of that name")

	bucket.Await(t)
	l.write(l.path("access-key"), s3test.AccessKey+"\n", 0o600)
	l.write(l.path("secret-key"), "mistyped\n", 0o600)
	l.describe("m1 m2", store, fmt.Sprintf(`backupRepository: {location: 's3://%s/production', retention: 14d,
  s3: {endpoint: '%s', ca: s3/cert.pem, accessKey: {file: access-key}, secretKey: {file: secret-key}}}`, s3test.Bucket, bucket.Endpoint))
	if out := l.expect(4, "apply cluster.yaml --yes", "check s3.accessKey and s3.secretKey"); strings.Contains(out, "mistyped") {
		t.Error("the output has the secret key")
	}
	l.verify("a run with a wrong key")
	l.write(l.path("secret-key"), s3test.SecretKey+"\n", 0o600)
	l.apply()
	testkit.Await(t, 2*time.Minute, "the first backup", func() bool {
		out, _ := l.try(first, "gausskit backup list") // it fails until then
		return strings.Contains(out, " full")
	})
	l.verify("backups to a bucket")

	l.write(l.path("cluster.yaml"), l.expect(0, "export 10.0.0.12", "endpoints:"), 0o644)
	l.expect(0, "apply cluster.yaml", "nothing to do")
	l.writers.Stop()
	l.expect(3, "uninstall cluster.yaml --yes --delete-backups orders", "backups in a bucket are not deleted")
	l.expect(0, "uninstall cluster.yaml --yes --delete-data orders", "delete the cluster's keys from the external etcd")
	l.describe("m3", store)
	l.expect(0, "apply cluster.yaml --dry-run")
}
