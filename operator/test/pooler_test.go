// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// TestPooler runs pgbench through two poolers during planned changes. The poolers' own node is not drained.
func TestPooler(t *testing.T) {
	s := newGentleSite(t)
	if !isInstalled("pgbouncer") {
		t.Skip("PgBouncer is not installed")
	}
	s.prepare()
	c := s.create("orders", "image: '%s', %s, pooler: {image: '%[1]s', template: {spec: {nodeSelector: {%[3]s: 'true'}, tolerations: [{key: %[3]s, operator: Exists}]}}}",
		postgresImage, patient, kubelab.ClientKey)
	c.refuses("Waiting", `"pgbouncer": executable file not found`)
	c.edit("pooler: {image: '%s'}", poolerImage)
	d := c.load()
	root, uri := filepath.Join(t.TempDir(), "ca.crt"), s.secret("orders-app", objects.PoolerURI)
	s.must(os.WriteFile(root, []byte(s.secret("orders-app", "ca.crt")), 0o600))
	s.await(time.Minute, func() error { return s.logIn(strings.Replace(uri, "=require", "=verify-full&sslrootcert="+root, 1)) })
	for want, wrong := range map[string]string{"SSL required": strings.Replace(uri, "=require", "=disable", 1), "authentication failed": strings.Replace(uri, "@", "x@", 1)} {
		if err := s.logIn(wrong); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the login has ended with %v, want %q", err, want)
		}
	}
	d.playAll([]scenario{
		{"Switchover", unnoticed(switchOverWithIdlePools)},
		{"Rollout", unnoticed(func(d *database) { d.rolls(func() { d.edit("resources: {requests: {memory: 100Mi}}") }) })},
		{"Drain", unnoticed(drain)},
		{"Password", unnoticed(changePooledPassword)},
	})
	unnoticed(func(d *database) { // the new member can share a node, which playAll would not accept
		name := d.primary().Name
		d.kubectl("delete", "pvc", name, "--wait=false")
		d.awaitRemoval(name)
		d.settle("SharedNode")
	})(d)
}

// logIn uses psql, because PgBouncer rejects the login of gausspgx.
func (s *site) logIn(dsn string) error {
	_, err := s.try("", filepath.Join(installedBin(), "psql"), "-c", "SELECT", dsn)
	return err
}

// switchOverWithIdlePools checks that a database without clients does not stay paused.
func switchOverWithIdlePools(d *database) {
	const ready = "jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].addresses[0]}"
	visit := func() {
		for ip := range strings.FieldsSeq(d.kubectl("get", "endpointslices", "-l", "kubernetes.io/service-name=orders-pooler", "-o", ready)) {
			d.must(d.logIn(adminDSN(ip) + " dbname=postgres connect_timeout=30"))
		}
	}
	visit()
	d.gausskit(d.primary().Name, "switchover", "--yes")
	visit()
}

func changePooledPassword(d *database) {
	old := d.secret("orders-app", objects.PoolerURI)
	d.kubectl("patch", "secret", "orders-app", "-p", `{"stringData": {"password": "a \"b\" ;c"}}`)
	d.await(time.Minute, testkit.Check(func() bool { return d.secret("orders-app", objects.PoolerURI) != old }))
	d.await(time.Minute, func() error { return d.logIn(d.secret("orders-app", objects.PoolerURI)) })
}

// benchScript ends its client with a known error once the table finished has a row, so that pgbench prints its counts.
const benchScript = `SELECT current_setting(name) FROM finished;
BEGIN;
INSERT INTO bench VALUES (:client_id);
COMMIT;
`

// unnoticed checks that pgbench sees no error during a change, and that each of its transactions is stored once.
func unnoticed(change func(*database)) func(*database) {
	return func(d *database) {
		const clients = 6
		d.expect(d.writes(), "DROP TABLE IF EXISTS bench, finished; CREATE TABLE bench (client int); CREATE TABLE finished (name text)", "")
		var out strings.Builder
		bench := exec.CommandContext(d.Context(), filepath.Join(installedBin(), "pgbench"), "-n", "-f-", "-T3600", "-R30", fmt.Sprint("-c", clients),
			adminDSN(d.serviceIP("orders-pooler"))+" connect_timeout=30")
		bench.Stdin, bench.Stdout, bench.Stderr = strings.NewReader(benchScript), &out, &out
		d.must(bench.Start())
		d.expect(d.writes(), "SELECT count(DISTINCT client) FROM bench", fmt.Sprint(clients))
		change(d)
		d.expect(d.writes(), "INSERT INTO finished VALUES ('end_of_the_test')", "")
		_ = bench.Wait() // see benchScript
		stored := d.value(d.writes(), "SELECT count(*) FROM bench")
		if strings.Count(out.String(), "end_of_the_test") != clients || !strings.Contains(out.String(), "actually processed: "+stored+"\n") {
			d.Errorf("pgbench has printed\n%s\nwant all clients to reach the end, and the %s transactions that are stored", &out, stored)
		}
		d.Logf("RESULT %s: %s transactions", d.Name(), stored)
	}
}
