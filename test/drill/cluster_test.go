// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	memberHosts = 4
	password    = "Drill_pw_1"
	ttl         = 10 * time.Second // must match the TTL in memberFile
)

// cluster is the system under test, with the application that writes to it.
type cluster struct {
	*testing.T
	session     *run
	rand        *rand.Rand
	dir         string
	program     string
	engine      engine
	hosts       []*host // the hosts that can run a member
	spare       *host   // runs servers that gausskit does not manage
	store       *store
	app         *application
	tls         untidy.TLS
	archive     string // directory of the WAL archive
	setup       string // further keys of the setup section
	replication string // further keys of the replication section
	target      *host  // the host that the pending fault will strike, once that is decided
	pending     *fault // the fault that awaits the next command of the current operation

	playing       string // the name of the current scenario
	played        int
	compared      int64            // rows of the table "acked"
	unchanged     *primaryIdentity // the expected primary, if the current scenario must not affect it
	blockedChecks atomic.Int64
	cause         atomic.Pointer[string] // pattern that status must match while writes are blocked
}

// host is a machine with a disk.
type host struct {
	*hostlab.Host
	identity
	dsn     string // of the application
	manager *exec.Cmd
	exited  chan struct{} // closed when manager has exited
}

// identity is what a member keeps when it moves to another address.
type identity struct {
	name, dir string
	gausskit  string // the program that runs the manager
	programs  string // server.programs
	member    bool
	cascade   bool
}

// isRunning reports whether the host's manager is running.
func (h *host) isRunning() bool {
	select {
	case <-h.exited:
		return false
	default:
		return h.manager != nil
	}
}

func (h *host) server() untidy.Server { return untidy.Server{Name: h.name, DSN: h.dsn} }

func (h *host) file() string    { return filepath.Join(h.dir, "member.yaml") }
func (h *host) disk() string    { return filepath.Join(h.dir, "disk") }
func (h *host) dataDir() string { return filepath.Join(h.disk(), "data") }

// newCluster creates a cluster. If previous is not empty, the members start with that program.
func newCluster(t *testing.T, r *run, embedded bool, previous string) *cluster {
	lan := r.lan
	dir, err := os.MkdirTemp("", "drill") // Unix sockets need a short path
	c := &cluster{T: t, session: r, rand: r.rand, dir: dir, program: *programFlag}
	c.must(errors.Join(err, os.Chmod(dir, 0o755)))
	t.Cleanup(func() {
		for _, h := range lan.Hosts {
			h.CutPower(t)
		}
		if t.Failed() {
			t.Logf("logs and data are kept in %s", dir)
			return
		}
		c.must(os.RemoveAll(dir))
	})
	for _, h := range lan.Hosts { // a failed cluster may have left a fault behind
		h.Plug(t)
		c.reconnect(h)
	}
	if c.program == "" {
		c.program = fixture.Gausskit(t, dir)
	}
	c.engine = c.chooseEngine(lan)
	c.createDir(c.path("tablespace"))
	c.createArchive("archive")
	c.write(c.path("replication-password"), password, 0o600)
	c.write(c.path("store-secret"), "the secret of the store", 0o600)
	c.write(c.path("password"), password, 0o600)
	for i, machine := range lan.Hosts[:memberHosts+1] {
		name := "m" + strconv.Itoa(i+1)
		h := &host{Host: machine, identity: identity{name: name, dir: c.path(name), gausskit: c.program, member: i < cmp.Or(fixedSize(), 3)}}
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
	c.store = &store{c: c, host: lan.Hosts[memberHosts+1]}
	c.store.choose(embedded)
	for i, h := range c.members() {
		c.configure(h)
		c.boot(h)
		if i == 0 && !c.engine.simulated && !embedded { // saves the other members from creating a database each
			c.await("the first database", func() error { _, err := os.Stat(filepath.Join(h.dataDir(), "postmaster.opts")); return err })
		}
	}
	c.awaitHealthy()
	c.app = newApplication(c)

	ctx, stop := context.WithCancel(t.Context())
	var group sync.WaitGroup
	t.Cleanup(func() { stop(); c.app.resume(); group.Wait() })
	for _, h := range c.hosts {
		group.Go(func() { c.app.write(ctx, h) })
	}
	group.Go(func() { c.app.churn(ctx) })
	if c.app.db != nil {
		t.Cleanup(c.app.db.Start(ctx))
		c.awaitWrites()
		c.setChecksums(c.others(c.primary())[0], false)
	}
	group.Go(func() { c.watchStatus(ctx) })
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
settings: {ttl: 10s, heartbeat: 2s, storeLimit: 1s, suspectAfter: 3s, failoverLimit: -1, durability: {k: 1, quorum: %[12]t}}
`

// configure writes the member file of a host.
func (c *cluster) configure(h *host) { c.write(h.file(), c.memberText(h), 0o600) }

func (c *cluster) memberText(h *host) string {
	e := c.engine
	var replication, parameters, more string
	if e.isPostgres() {
		replication = "params: " + c.tls.ReplicationParams("gausskit") + c.replication
		parameters = fmt.Sprintf(`archive_command: '%s %s %%p %%f', restore_command: 'cp %[2]s/%%f %%p 2>/dev/null', `, c.path("archive.sh"), c.archive)
		if e.nextMajor != "" {
			more = "  upgradePrograms: " + e.nextMajor + "\n"
		}
		more += fmt.Sprintf("backup: {run: [%s, %s, %s]}", c.path("backup.sh"), h.programs, c.archive)
	} else {
		var peers []string
		for _, other := range c.others(h) {
			peers = append(peers, fmt.Sprintf("{name: %s, address: '%s:5432'}", other.name, other.Addr))
		}
		replication = "peers: [" + strings.Join(peers, ", ") + "]"
	}
	return fmt.Sprintf(memberFile, h.name, e.name, h.Addr, h.dataDir(), c.store.section(), c.dir,
		replication, h.programs, parameters+e.parameters, e.access, e.initOptions, c.quorumMode(), h.cascade, more, c.setup)
}

func (c *cluster) quorumMode() bool { return c.session.mode == "quorum" }

// onHost returns a command that runs in the host's network. All hosts use the same tablespace path,
// so the command sees the host's own directory mounted there.
func (c *cluster) onHost(h *host, args ...string) *exec.Cmd {
	mount := []string{"-m", "sh", "-c", `mount --bind "$1" "$2" && shift 2 && exec "$@"`, "sh", filepath.Join(h.disk(), "tablespace"), c.path("tablespace")}
	if c.engine.name == "opengauss" {
		mount = slices.Insert(mount, 0, "--ipc") // a separate IPC namespace ensures that the shared memory of killed servers is freed
	}
	cmd := h.Command(context.Background(), "unshare", append(mount, args...)...)
	cmd.Dir = c.dir
	return cmd
}

// boot connects a host to the network and starts its manager, unless that is running.
func (c *cluster) boot(h *host) {
	if h.isRunning() {
		return
	}
	c.logf("start %s", h.name)
	h.Plug(c.T)
	c.store.mayElect()
	program := h.gausskit
	if c.engine.simulated {
		program, _ = os.Executable() // see TestMain; an empty name fails below
	}
	h.manager = c.onHost(h, program, "member", "-c", h.file())
	h.exited = c.start(h.manager, h.name+".log")
}

func (c *cluster) powerOff(h *host) {
	c.logf("power off %s", h.name)
	c.store.mayElect()
	if h.CutPower(c.T); h.manager != nil {
		<-h.exited
	}
}

// stopManager sends a signal to the manager and waits for it to exit.
func (c *cluster) stopManager(h *host, signal syscall.Signal) {
	c.logf("signal %q to the manager of %s", signal, h.name)
	c.must(h.manager.Process.Signal(signal))
	c.awaitExit(h.exited, "the manager of "+h.name)
}

func (c *cluster) awaitExit(exited chan struct{}, what string) {
	c.Helper()
	select {
	case <-exited:
	case <-time.After(*timeoutFlag):
		c.Fatalf("%s does not exit", what)
	}
}

// restartManager applies a new member file, as "systemctl restart" does.
func (c *cluster) restartManager(h *host) {
	c.configure(h)
	c.stopManager(h, syscall.SIGUSR1)
	c.boot(h)
}

func (c *cluster) formatDisk(h *host) {
	c.must(os.RemoveAll(h.disk()))
	c.createDir(h.disk())
	for _, dir := range []string{"tablespace", "tablespace/cold", "tablespace/untidy"} {
		c.createDir(filepath.Join(h.disk(), dir))
	}
}

// serverPID reads the process ID of the postmaster.
func (c *cluster) serverPID(h *host) int {
	pid, err := h.readPID()
	c.must(err)
	return pid
}

func (h *host) readPID() (int, error) {
	text, err := os.ReadFile(filepath.Join(h.dataDir(), "postmaster.pid"))
	if err != nil {
		return 0, err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	return strconv.Atoi(line)
}

func (c *cluster) members() []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return !h.member })
}

// freeHost returns a host that is no member.
func (c *cluster) freeHost() *host {
	return c.hosts[slices.IndexFunc(c.hosts, func(h *host) bool { return !h.member })]
}

// others returns the members except one, in random order.
func (c *cluster) others(except *host) []*host {
	all := slices.DeleteFunc(c.members(), func(h *host) bool { return h == except })
	c.rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// primary returns the host that acknowledged the newest write.
func (c *cluster) primary() *host { return c.app.lastHost() }

// await polls until check succeeds.
func (c *cluster) await(what string, check func() error) {
	c.Helper()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for end := time.Now().Add(*timeoutFlag); ; <-tick.C {
		err := check()
		if c.Failed() {
			c.FailNow()
		}
		if err == nil {
			return
		}
		if time.Now().After(end) {
			status, _ := c.gausskit("status")
			c.Fatalf("timed out waiting for %s: %v\n%s", what, err, status)
		}
	}
}

// start starts a program with its output sent to a log file. The returned channel is closed when
// the program exits.
func (c *cluster) start(cmd *exec.Cmd, logName string) chan struct{} {
	log, err := os.OpenFile(c.path(logName), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	c.must(err)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	c.must(cmd.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait() // most programs are killed, either by the test or by its cleanup
	}()
	return exited
}

func (c *cluster) run(cmd *exec.Cmd) string {
	c.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.Fatalf("command %v failed: %v: %s", cmd, err, out)
	}
	return string(out)
}

// createDir creates a directory that the server's user owns.
func (c *cluster) createDir(path string) {
	c.must(os.MkdirAll(path, 0o755))
	switch {
	case c.engine.isPostgres():
		c.run(exec.Command("chown", "postgres:", path))
	case !c.engine.simulated:
		c.run(exec.Command("chown", "omm:", path))
	}
}

func (c *cluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *cluster) write(path, text string, mode os.FileMode) {
	c.Helper()
	c.must(os.WriteFile(path, []byte(text), mode))
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) logf(format string, args ...any) {
	fmt.Fprintf(c.Output(), "%s %s: %s\n", time.Now().Format("15:04:05.000"), c.session.mode, fmt.Sprintf(format, args...))
}
