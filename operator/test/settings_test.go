// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/certificate"
)

// TestOwnSettings runs an operator that is confined to one namespace, replaces its certificates with the
// user's, and upgrades it.
func TestOwnSettings(t *testing.T) {
	s := newSite(t)
	confined := "--set=watchNamespace=" + s.namespace
	s.install(confined)
	account := "--as=system:serviceaccount:" + operatorNamespace + ":gausskit-operator"
	if answer, _ := s.try("", "kubectl", "auth", "can-i", "get", "secrets", "-n", "default", account); answer != "no" { // it fails for "no"
		t.Errorf("can the operator read Secrets in another namespace: %q, want no", answer)
	}
	s.prepare()
	s.start(fmt.Sprintf("image: '%s', storage: {size: 1Gi}", postgresImage)).playAll([]scenario{
		{"Certificate", useOwnCertificate},
		{"DeletedPod", deletePod},
		{"Upgrade", func(d *database) {
			uri, secrets := d.secret("orders-app", "uri"), d.kubectl("get", "secrets", "-o", "name")
			d.rolls(func() {
				d.kubectl("apply", "-f", "../chart/crds")
				d.install(confined, "--set=image="+nextImage)
			})
			d.expect(uri, "SELECT current_user", "app")
			if got := d.kubectl("get", "secrets", "-o", "name"); got != secrets {
				d.Errorf("the Secrets are %q, want the same as before, %q", got, secrets)
			}
		}},
	})
}

// useOwnCertificate first forgets to put the new authority into ca.crt.
func useOwnCertificate(d *database) {
	authority, err := certificate.Authority(certificate.Pair{}, "own", time.Now())
	d.must(err)
	host, old := d.secret("orders-app", "host"), []byte(d.secret("orders-app", "ca.crt"))
	server, err := certificate.Server(certificate.Pair{}, authority, []string{host}, 30*24*time.Hour, time.Now())
	d.must(err)
	publish := func(authorities []byte) {
		d.apply("{apiVersion: v1, kind: Secret, metadata: {name: own}, stringData: {tls.crt: %q, tls.key: %q, ca.crt: %q}}", server.Cert, server.Key, authorities)
	}
	d.keepsPods(func() {
		publish(old)
		d.edit("tls: {secretName: own}")
		d.refuses("SecretUnusable", "ca.crt")
		publish(slices.Concat(old, authority.Cert))
	})
	root := filepath.Join(d.TempDir(), "root.crt")
	d.must(os.WriteFile(root, authority.Cert, 0o600))
	for _, pod := range d.pods() {
		d.expect(strings.Replace(adminDSN(d.serviceIP(pod.Name)), "sslmode=require", "sslmode=verify-ca sslrootcert="+root, 1), "SELECT 1", "1")
	}
}
