// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	memberHosts = 4
	password    = "Drill_pw_1"
)

// The timing of the drill's member files. Every timeout outlasts a stall of several seconds, so that a busy machine does
// not cause a failover.
const (
	ttl          = 16 * time.Second
	heartbeat    = 2 * time.Second
	storeLimit   = 3 * time.Second
	suspectAfter = ttl / 2
)

// cluster is the system under test, with the application that writes to it.
type cluster struct {
	*fixture.Lab
	session       *run
	beforeAttempt func() // if set, runs before each attempt of a command
	needsBackup   bool   // the archive was emptied
	rand          *rand.Rand
	engine        engine
	hosts         []*host       // the hosts that can run a member
	witness       *host         // of a stock cluster that has one
	spare         *host         // runs servers that gausskit does not manage
	operator      *fixture.Host // the workstation, whose file names only the cluster and its store
	desk          mounts        // of the workstation of a stock cluster, which does not depend on DNS
	dns           *nameServer   // of a stock cluster
	bounds        bounds
	store         *store
	app           *application
	tls           untidy.TLS
	archive       string // directory of the WAL archive
	setup         string // further keys of the setup section
	replication   string // further keys of the replication section
	target        *host  // the host that the pending fault will strike, once that is decided
	pending       *fault // the fault that awaits the next command of the current operation

	playing       string // the name of the current scenario
	played        int
	compared      int64            // rows of the table "acked"
	unchanged     *primaryIdentity // the expected primary, if the current scenario must not affect it
	blockedChecks atomic.Int64
	cause         atomic.Pointer[string] // pattern that status must match while writes are blocked
}

// host is a machine with a disk.
type host struct {
	identity
	dsn string // of the application

	// These belong to a host of a stock cluster.
	mounts  mounts
	journal *journal
}

// identity is what a member keeps when it moves to another machine.
type identity struct {
	*fixture.Host
	gausskit string // the program that runs the manager
	programs string // server.programs
	member   bool
	cascade  bool
}

func (h *host) server() untidy.Server { return untidy.Server{Name: h.Name, DSN: h.dsn} }

func (h *host) disk() string { return filepath.Join(h.Dir, "disk") }

// newLab returns a cluster without hosts.
func newLab(t *testing.T, r *run) *cluster {
	c := &cluster{Lab: fixture.NewLab(t), session: r, rand: r.rand}
	c.Timeout, c.Pause = *timeoutFlag, time.Second
	c.FailFast, c.KeepFiles = true, true
	c.Explain = func() string { status, _ := c.gausskit("status"); return status }
	for _, h := range r.lan.Hosts { // a failed cluster may have left a fault behind
		h.Plug(t)
		c.reconnect(h)
	}
	c.Build(*programFlag)
	c.logStalls()
	return c
}

// newCluster creates a cluster. If previous is not empty, the members start with that program.
func newCluster(t *testing.T, r *run, embedded bool, previous string) *cluster {
	c, lan := newLab(t, r), r.lan
	c.operator = c.AddHost("operator", hostlab.Loopback())
	c.engine = c.chooseEngine(lan)
	c.bounds = boundsFor(ttl, heartbeat)
	c.createDir(c.Path("tablespace"))
	c.createArchive("archive")
	c.WriteFile(c.Path("replication-password"), password, 0o600)
	c.WriteFile(c.Path("store-secret"), "the secret of the store", 0o600)
	c.WriteFile(c.Path("password"), password, 0o600)
	for i, machine := range lan.Hosts[:memberHosts+1] {
		h := &host{identity: identity{Host: c.AddHost(fmt.Sprint("m", i+1), machine), gausskit: c.Program, member: i < cmp.Or(fixedSize(), 3)}}
		h.Data = filepath.Join(h.disk(), "data")
		h.cascade = *cascadeFlag && i == memberHosts-1
		if h.member && previous != "" {
			h.gausskit = previous
		}
		h.dsn = fmt.Sprintf("host=%s user=dba password=%s dbname=orders %s", h.Addr, password, c.engine.ssl)
		if h.programs = c.engine.programs; i == 1 {
			h.programs = c.engine.olderMinor
		}
		c.formatDisk(h)
		c.hosts = append(c.hosts, h)
	}
	c.hosts, c.spare = c.hosts[:memberHosts], c.hosts[memberHosts]
	c.store = &store{c: c, host: c.AddHost("store", lan.Hosts[memberHosts+1])}
	c.store.choose(embedded)
	for i, h := range c.members() {
		c.configure(h)
		c.boot(h)
		if i == 0 && !c.engine.simulated && !embedded { // saves the other members from creating a database each
			c.Await("the first database", func() error { _, err := os.Stat(filepath.Join(h.Data, "postmaster.opts")); return err })
		}
	}
	c.awaitHealthy()
	workload := untidy.Config{Interval: 200 * time.Millisecond}
	if c.engine.isPostgres() {
		workload.Publisher = untidy.NewPublisher(c, "10.77.0.254")
	}
	c.startApplication(workload, func(h *host) *rowtest.Writer {
		return &rowtest.Writer{To: &carelessClient{Inserter: c.client(h, 3), host: h}, Rest: time.Second / 2, Limit: 5 * time.Second}
	})
	if c.engine.isPostgres() {
		c.setChecksums(c.others(c.primary())[0], false)
	}
	c.verify()
	c.store.snapshot()
	return c
}

const memberFile = `cluster: orders
name: %[1]s
engine: %[2]s
address: %[3]s:5432
dataDir: %[4]s
tags: {cascade: %[13]t}
store: %[5]s
replication: {password: {file: %[6]s/replication-password}, %[7]s}
server:
  programs: %[8]s
  parameters: {%[9]s}
  access: [%[10]s]
%[14]s
setup:
  initOptions: [%[11]s]
  roles: [{name: dba, password: {file: %[6]s/password}, options: [login, superuser, replication]}]
  databases: [{name: orders, owner: dba}]
%[15]s
settings: {%[16]s, failoverLimit: -1, durability: {k: 1, quorum: %[12]t}}
`

// configure writes the member file of a host.
func (c *cluster) configure(h *host) { c.Configure(h.Host, c.memberText(h)) }

func (c *cluster) memberText(h *host) string {
	e := c.engine
	var replication, parameters, more string
	if e.isPostgres() {
		replication = "params: " + c.tls.ReplicationParams("gausskit") + c.replication
		if !c.session.noArchive {
			parameters = fmt.Sprintf(`archive_mode: on, archive_command: '%s %s %%p %%f', restore_command: 'cp %[2]s/%%f %%p 2>/dev/null', `, c.Path("archive.sh"), c.archive)
		}
		if e.nextMajor != "" {
			more = "  upgradePrograms: " + e.nextMajor + "\n"
		}
		more += fmt.Sprintf("backup: {run: [%s, %s, %s]}", c.Path("backup.sh"), h.programs, c.archive)
	} else {
		var peers []*fixture.Host
		for _, other := range c.others(h) {
			peers = append(peers, other.Host)
		}
		replication = "peers: " + fixture.Peers(peers)
	}
	timing := fmt.Sprintf("ttl: %v, heartbeat: %v, storeLimit: %v, suspectAfter: %v", ttl, heartbeat, storeLimit, suspectAfter)
	return fmt.Sprintf(memberFile, h.Name, e.name, h.Addr, h.Data, c.store.section(), c.Dir,
		replication, h.programs, parameters+e.parameters, e.access, e.initOptions, c.quorumMode(), h.cascade, more, c.setup, timing)
}

func (c *cluster) quorumMode() bool { return c.session.mode == "quorum" }

// onHost returns a command that runs in the host's network. All hosts use the same tablespace path,
// so the command sees the host's own directory mounted there.
func (c *cluster) onHost(h *host, args ...string) *exec.Cmd {
	if h.mounts != "" {
		return h.Command(context.Background(), "nsenter", h.mounts.enter(args...)...)
	}
	mount := []string{"-m", "sh", "-c", `mount --bind "$1" "$2" && shift 2 && exec "$@"`, "sh", filepath.Join(h.disk(), "tablespace"), c.Path("tablespace")}
	if c.engine.name == "opengauss" {
		mount = slices.Insert(mount, 0, "--ipc") // a separate IPC namespace ensures that the shared memory of killed servers is freed
	}
	cmd := h.Command(context.Background(), "unshare", append(mount, args...)...)
	cmd.Dir = c.Dir
	return cmd
}

// boot connects a host to the network and starts its manager, unless that is running.
func (c *cluster) boot(h *host) {
	if h.Manager.IsRunning() {
		return
	}
	c.logf("start %s", h.Name)
	h.Plug(c.T)
	c.store.mayElect()
	if h.journal != nil {
		c.startService(h)
		return
	}
	program := h.gausskit
	if c.engine.simulated {
		program, _ = os.Executable() // see TestMain; an empty name fails below
	}
	h.Manager = c.Spawn(c.onHost(h, program, "member", "-c", h.File), h.Log)
}

func (c *cluster) powerOff(h *host) {
	c.logf("power off %s", h.Name)
	c.store.mayElect()
	c.PowerOff(h.Host)
}

// stopManager sends a signal to the manager and waits for it to exit.
func (c *cluster) stopManager(h *host, signal syscall.Signal) {
	c.logf("signal %q to the manager of %s", signal, h.Name)
	c.Signal(signal, h.Host)
	_ = h.Manager.Wait() // the scenario checks the effect on the cluster
}

// restartManager applies a new member file, as "systemctl restart" does.
func (c *cluster) restartManager(h *host) {
	c.configure(h)
	c.stopManager(h, syscall.SIGUSR1)
	c.boot(h)
}

func (c *cluster) formatDisk(h *host) {
	c.Must(os.RemoveAll(h.disk()))
	c.createDir(h.disk())
	for _, dir := range []string{"tablespace", "tablespace/cold", "tablespace/untidy"} {
		c.createDir(filepath.Join(h.disk(), dir))
	}
}

func (c *cluster) members() []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return !h.member })
}

// labHosts returns the members as the lab knows them.
func (c *cluster) labHosts() (hosts []*fixture.Host) {
	for _, h := range c.members() {
		hosts = append(hosts, h.Host)
	}
	return hosts
}

// freeHost returns a host that is no member.
func (c *cluster) freeHost() *host {
	return c.hosts[slices.IndexFunc(c.hosts, func(h *host) bool { return !h.member })]
}

// others returns the members except one, in random order.
func (c *cluster) others(except *host) []*host {
	all := fixture.Without(c.members(), except)
	c.rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// withWitness appends the witness, if the cluster has one.
func (c *cluster) withWitness(hosts []*host) []*host {
	if c.witness == nil {
		return hosts
	}
	return append(hosts, c.witness)
}

// host returns the host of a member.
func (c *cluster) host(name ha.MemberID) *host {
	return c.hosts[slices.IndexFunc(c.hosts, func(h *host) bool { return h.ID() == name })]
}

// primary returns the host that acknowledged the newest write.
func (c *cluster) primary() *host { return c.app.lastHost() }

// createDir creates a directory that the server's user owns.
func (c *cluster) createDir(path string) {
	c.Must(os.MkdirAll(path, 0o755))
	switch {
	case c.engine.isPostgres():
		c.MustRun(exec.Command("chown", "postgres:", path))
	case !c.engine.simulated:
		c.MustRun(exec.Command("chown", "omm:", path))
	}
}

func (c *cluster) logf(format string, args ...any) {
	fmt.Fprintf(c.Output(), "%s %s: %s\n", time.Now().Format("15:04:05.000"), c.session.mode, fmt.Sprintf(format, args...))
}
