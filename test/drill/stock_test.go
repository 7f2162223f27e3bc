// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// A stock cluster comes from "gausskit init", keeps its timing, and runs without root. Its kind is its layout and mode.
type kind struct {
	name     string
	witness  bool   // the third host has no database
	settings string // replaces the settings that "gausskit init" writes
}

const initSettings = "durability: {k: 1, quorum: true}"

func kinds() []kind {
	return []kind{
		{name: "quorum", settings: initSettings},
		{name: "witness", witness: true, settings: "durability: {k: 1, degrade: 5s}"},
		// The limit stops failovers that can lose rows, by design.
		{name: "asynchronous", settings: "failoverLimit: -1"},
	}
}

// gateScript runs a command, unless a file says that the dependency in its first argument fails or hangs.
const gateScript = `#!/bin/sh
state=${0%/*}/$1
shift
while [ -e "$state.hangs" ]; do sleep 0.5; done
[ ! -e "$state.fails" ] || { echo "cannot connect: connection refused" >&2; exit 49; }
exec "$@"
`

const serverKeys = `log: {server: true}
hooks:
  changed: {run: [%[1]s/gate, hooks, /bin/true]}
  writes: {run: [%[1]s/gate, hooks, /bin/true]}
server:
  runDir: %[1]s/volume/%[2]s
  parameters: {%[3]s, shared_buffers: 32MB, archive_mode: on,
    archive_command: '%[1]s/gate archive %[1]s/archive.sh %[1]s/archive %%p %%f',
    restore_command: '%[1]s/gate archive cp %[1]s/archive/%%f %%p 2>/dev/null'}
`

const witnessFile = `witness: true
cluster: orders
name: m3
store:
  embedded:
    peers: [m1=m1.test, m2=m2.test, m3=m3.test]
    dir: %s.store
    secret: {file: %s/secrets/replication-password}
`

func newStockCluster(t *testing.T, r *run, k kind) *cluster {
	c := newLab(t, r)
	c.Pause = 100 * time.Millisecond
	c.bounds = bounds{blockedAfter: 10 * time.Second, leaseExtension: 14 * time.Second}
	programs := c.postgresPrograms()
	c.engine = engine{name: "postgresql", programs: programs, olderMinor: programs, walDir: "pg_wal", maxWAL: 2 << 30, tables: []string{"acked"}}
	c.engine.schema = []string{rowsTable, c.defectSchema()}
	c.store = &store{c: c, embedded: true}
	c.WriteFile(c.Path("gate"), gateScript, 0o755)
	c.WriteFile(c.Path("resolv.conf"), "nameserver "+nameServerAddress+"\n", 0o644)
	c.createArchive("archive")
	c.createDir(c.Path("tablespace"))
	c.createDir(c.Path("volume"))
	names := "127.0.0.1 localhost\n"
	for i, machine := range r.lan.Hosts[:3] {
		h := c.newStockHost(fmt.Sprint("m", i+1), machine)
		c.hosts = append(c.hosts, h)
		names += h.Addr + " " + h.domain() + "\n"
	}
	c.WriteFile(c.Path("hosts"), names, 0o644)
	c.desk = c.newMounts([]string{"--bind", c.Path("hosts"), "/etc/hosts"})
	c.operator = c.AddHost("operator", hostlab.Loopback())
	c.operator.File = c.hosts[0].File
	c.dns = c.startNameServer()
	if k.witness {
		c.hosts, c.witness = c.hosts[:2], c.hosts[2]
		c.WriteFile(c.witness.File, fmt.Sprintf(witnessFile, c.witness.Data, c.Dir), 0o644)
	}
	for _, h := range c.hosts {
		c.initialize(h, k)
	}
	for _, h := range c.withWitness(c.members()) {
		c.boot(h)
	}
	c.poll("a primary with its standbys", c.Timeout, func() error { return c.replicates(c.awaitStatus()) })
	// These writers notice a new primary at once, so that an outage is the cluster's and not theirs.
	c.startApplication(untidy.Config{Interval: 300 * time.Millisecond}, func(h *host) *rowtest.Writer {
		return &rowtest.Writer{To: c.client(h, 1), Rest: 200 * time.Millisecond, Limit: 2 * time.Second}
	})
	c.poll("a healthy cluster", c.Timeout, c.healed)
	return c
}

// initialize writes a member file with "gausskit init", and adds an archive and hooks.
func (c *cluster) initialize(h *host, k kind) {
	c.MustRun(c.onHost(h, c.Program, "init", "-c", h.File, "--cluster", "orders", "--data-dir", h.Data, "--programs", c.engine.programs,
		"m1=m1.test", "m2=m2.test", "m3=m3.test"))
	c.WriteFile(h.File, c.Replace(c.ReadFile(h.File),
		initSettings, k.settings,
		"server:\n", fmt.Sprintf(serverKeys, c.Dir, h.Name, untidy.Parameters),
		"  roles: [{name: app, ", "  initOptions: [--wal-segsize=1, --data-checksums, --no-sync, --encoding=UTF8]\n  roles: [{name: app, options: [login, superuser], ",
	), 0o644)
	password := strings.TrimSpace(c.ReadFile(c.Path("secrets/app-password")))
	h.dsn = fmt.Sprintf("host=%s user=app password=%s dbname=orders sslmode=disable", h.Addr, password)
	h.member = true
}
