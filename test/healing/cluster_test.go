// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// cluster is the system under test, with its surroundings and its application.
type cluster struct {
	*fixture.Lab
	kind    kind
	rand    *rand.Rand
	hosts   []*host
	members []*host // the hosts with a database
	desk    mounts  // the operator's workstation, which does not depend on DNS
	dns     *nameServer
	app     *application
}

// gateScript runs a command, unless a file says that the dependency in its first argument fails or hangs.
const gateScript = `#!/bin/sh
state=${0%/*}/$1
shift
while [ -e "$state.hangs" ]; do sleep 0.5; done
[ ! -e "$state.fails" ] || { echo "cannot connect: connection refused" >&2; exit 49; }
exec "$@"
`

// archiveScript never overwrites a file, and succeeds if the same content is archived already.
const archiveScript = `#!/bin/sh
[ -e "$2" ] || { cp "$1" "$2.$$" && mv "$2.$$" "$2"; }
cmp -s "$1" "$2"
`

const serverKeys = `log: {server: true}
hooks:
  changed: {run: [%[1]s/gate, hooks, /bin/true]}
  writes: {run: [%[1]s/gate, hooks, /bin/true]}
server:
  runDir: %[1]s/volume/%[2]s
  parameters: {%[3]s, shared_buffers: 32MB, archive_mode: on,
    archive_command: '%[1]s/gate archive %[1]s/push %%p %[1]s/archive/%%f',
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

func newCluster(t *testing.T, k kind, lan *hostlab.LAN, random *rand.Rand) *cluster {
	c := &cluster{Lab: fixture.NewLab(t), kind: k, rand: random}
	c.Program, c.Timeout, c.Pause, c.KeepFiles = *programFlag, *timeoutFlag, 100*time.Millisecond, true
	c.WriteFile(c.Path("gate"), gateScript, 0o755)
	c.WriteFile(c.Path("push"), archiveScript, 0o755)
	c.WriteFile(c.Path("resolv.conf"), "nameserver "+nameServerAddress+"\n", 0o644)
	c.createDirs(c.Path("archive"), c.Path("tablespace"), c.Path("volume"))
	names := "127.0.0.1 localhost\n"
	for i, machine := range lan.Hosts {
		h := c.newHost(fmt.Sprint("m", i+1), machine)
		c.hosts = append(c.hosts, h)
		names += h.Addr + " " + h.domain() + "\n"
	}
	c.WriteFile(c.Path("hosts"), names, 0o644)
	c.desk = c.newMounts([]string{"--bind", c.Path("hosts"), "/etc/hosts"})
	c.dns = c.startNameServer()
	c.Explain = func() string { out, _ := c.command("status").CombinedOutput(); return string(out) }
	if c.members = c.hosts; k.witness {
		c.members = c.hosts[:2]
		c.WriteFile(c.hosts[2].File, fmt.Sprintf(witnessFile, c.hosts[2].Data, c.Dir), 0o644)
	}
	for _, h := range c.members {
		c.configure(h)
	}
	c.boot(c.hosts...)
	c.app = c.startApplication()
	c.awaitStatus("a healthy cluster", c.Timeout, c.healthy)
	return c
}

// configure writes a member file with "gausskit init", and adds an archive and hooks.
func (c *cluster) configure(h *host) {
	c.MustRun(h.command(c.Program, "init", "-c", h.File, "--cluster", "orders", "--data-dir", h.Data, "--programs", *pgbinFlag,
		"m1=m1.test", "m2=m2.test", "m3=m3.test"))
	c.WriteFile(h.File, c.Replace(c.ReadFile(h.File),
		initSettings, c.kind.settings,
		"server:\n", fmt.Sprintf(serverKeys, c.Dir, h.Name, untidy.Parameters),
		"  roles: [{name: app, ", "  initOptions: [--wal-segsize=1, --data-checksums, --no-sync, --encoding=UTF8]\n  roles: [{name: app, options: [login, superuser], ",
	), 0o644)
}

// createDirs creates directories that the server's user owns.
func (c *cluster) createDirs(paths ...string) {
	for _, path := range paths {
		c.Must(os.MkdirAll(path, 0o755))
	}
	c.MustRun(exec.Command("chown", append([]string{"postgres:"}, paths...)...))
}

// command returns the gausskit command as an operator runs it.
func (c *cluster) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", c.desk.enter(slices.Concat([]string{c.Program}, args, []string{"-c", c.hosts[0].File})...)...)
}

// primary returns the host that acknowledged the newest write.
func (c *cluster) primary() *host {
	acks := c.app.ledger.Snapshot()
	return c.hosts[slices.IndexFunc(c.hosts, func(h *host) bool { return h.ID() == acks[len(acks)-1].Member })]
}

func (c *cluster) standbys() []*host { return fixture.Without(c.members, c.primary()) }

func (c *cluster) standby() *host { return c.oneOf(c.standbys()) }

// other returns a standby or the witness.
func (c *cluster) other() *host { return c.oneOf(fixture.Without(c.hosts, c.primary())) }

func (c *cluster) oneOf(hosts []*host) *host { return hosts[c.rand.IntN(len(hosts))] }

func (c *cluster) logf(format string, args ...any) {
	fmt.Fprintf(c.Output(), "%s %s: %s\n", time.Now().Format("15:04:05.000"), c.kind.name, fmt.Sprintf(format, args...))
}
