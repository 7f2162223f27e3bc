// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package regions creates openGauss clusters for disaster recovery tests. Each member has its own
// installation, as if on its own machine. The servers are either real or simulated; gs_ctl starts a
// simulated one within milliseconds.
package regions

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// Cluster is an openGauss cluster created for a test.
type Cluster struct {
	t       testing.TB
	Name    string
	Port    int // the same for all members
	Members []Member
}

// Member is a server of a cluster.
type Member struct {
	Name    string // for example dn_6001; unique only within a cluster
	Address string
	Home    string // $GAUSSHOME
	Run     string // $PGHOST
	Dir     string
	// Enter is the prefix of each command line if the member runs on a separate host.
	Enter string
	user  *user.User // the user that runs its programs
	port  int
	real  bool
}

// Host is a machine with its own network on which a member runs.
type Host struct {
	Address string
	Enter   string // the start of an nsenter command line; empty for this machine
}

// small holds server settings that reduce memory use, so that four real servers can run on one
// small machine.
const small = "shared_buffers = 128MB\ncstore_buffers = 16MB\nmax_process_memory = 3GB\nbulk_write_ring_size = 16MB\nmax_connections = 50\n" +
	"enable_thread_pool = off\naudit_enabled = off\nenable_alarm = off\n"

// New creates a cluster from the programs of an installation, with one member per address.
// Addresses on this machine must start with 127.0.0.1, such as 127.0.0.11, because openGauss's
// tools connect from there. No server is started. The first member has a database, and the others
// must be built.
func New(t testing.TB, installation, name string, addresses ...string) *Cluster {
	t.Helper()
	hosts := make([]Host, len(addresses))
	for i, a := range addresses {
		hosts[i].Address = a
	}
	return On(t, installation, name, hosts...)
}

// On is like New, but places the members on separate hosts. If the caller is root, their programs
// run as the engine's default user, "omm" or else "nobody", because real servers refuse to run as root.
func On(t testing.TB, installation, name string, hosts ...Host) *Cluster {
	t.Helper()
	base, err := os.MkdirTemp(place(), "gk") // short, because of the length limit for socket paths
	if err == nil {
		err = os.Chmod(base, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{t: t, Name: name}
	t.Cleanup(func() {
		c.end()
		if err := os.RemoveAll(base); err != nil {
			t.Error(err)
		}
	})
	const tools, service, heartbeat = 1, 4, 5
	ports, err := freeport.Take(1, tools, service, heartbeat)
	if err != nil {
		t.Fatal(err)
	}
	c.Port = ports[0]
	for i, at := range hosts {
		host := filepath.Join(base, fmt.Sprint(i+1))
		m := Member{
			Name:    fmt.Sprintf("dn_%d", 6001+i),
			Address: at.Address,
			Home:    filepath.Join(host, "app"),
			Run:     filepath.Join(host, "tmp"),
			Dir:     filepath.Join(host, "dn"),
			Enter:   at.Enter,
			user:    account(t, at),
			port:    c.Port,
			real:    !gaussdbsim.IsIn(installation),
		}
		if at.Enter != "" {
			m.Enter = at.Enter + " -S " + m.user.Uid + " -G " + m.user.Gid + " --"
		}
		c.Members = append(c.Members, m)
		c.link(m, installation)
		c.create(m)
	}
	for _, m := range c.Members {
		var b strings.Builder
		fmt.Fprintf(&b, "port = %[1]d\nlisten_addresses = '%[2]s'\nlocal_bind_address = '%[2]s'\napplication_name = '%[3]s'\n"+
			"most_available_sync = on\ndatanode_heartbeat_interval = 1s\n", c.Port, m.Address, m.Name)
		if m.real {
			b.WriteString(small) // omit unix_socket_directory, which servers copy from each other
			c.trust(m)
		}
		slot := 0
		for _, peer := range c.Members {
			if peer != m {
				slot++
				fmt.Fprintf(&b, "replconninfo%d = 'localhost=%s localport=%d localheartbeatport=%d localservice=%d remotehost=%s "+
					"remoteport=%d remoteheartbeatport=%d remoteservice=%d'\n", slot, m.Address, c.Port+tools, c.Port+
					heartbeat, c.Port+service, peer.Address, c.Port+tools, c.Port+heartbeat, c.Port+service)
			}
		}
		f, err := os.OpenFile(filepath.Join(m.Dir, "postgresql.conf"), os.O_APPEND|os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteString(b.String())
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// create creates a member's database. With real servers this takes minutes on a busy machine, so
// only the first member of a cluster gets a new database, and the others are built from it. The
// database is cached in $GAUSSKIT_TEST_POOL, with one entry per cluster because clusters must not
// share a database.
func (c *Cluster) create(m Member) {
	c.t.Helper()
	initdb := func() {
		c.Must(m, "gs_initdb", "-D", m.Dir, "--nodename="+m.Name, "-w", "Gauss_123", "-U", m.user.Username)
	}
	if !m.real {
		initdb()
		return
	}
	if first := c.Members[0]; m != first {
		c.copyDir(first.Dir, m.Dir)
		conf := filepath.Join(m.Dir, "postgresql.conf")
		text, err := os.ReadFile(conf)
		if err == nil {
			err = os.WriteFile(conf, bytes.ReplaceAll(text, []byte(first.Name), []byte(m.Name)), 0)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		return
	}
	pool := os.Getenv("GAUSSKIT_TEST_POOL")
	if pool == "" {
		initdb()
		return
	}
	kept := filepath.Join(pool, "region-"+c.Name+"-"+m.user.Username)
	if _, err := os.Stat(kept); err != nil {
		initdb()
		c.copyDir(m.Dir, kept+".part")
		if err := os.Rename(kept+".part", kept); err != nil {
			c.t.Fatal(err)
		}
		return
	}
	c.copyDir(kept, m.Dir)
}

// copyDir copies a directory and preserves ownership.
func (c *Cluster) copyDir(from, to string) {
	c.t.Helper()
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		c.t.Fatalf("cp -a %s %s: %v: %s", from, to, err, out)
	}
}

// trust allows the cluster's user to connect from all members without a password, as openGauss's
// installer does.
func (c *Cluster) trust(m Member) {
	c.t.Helper()
	f, err := os.OpenFile(filepath.Join(m.Dir, "pg_hba.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		for _, peer := range c.Members {
			_, werr := fmt.Fprintf(f, "host all %s %s/32 trust\n", m.user.Username, peer.Address)
			err = errors.Join(err, werr)
		}
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// place returns a directory on an in-memory file system, if one is available.
func place() string {
	const memory, enough = "/dev/shm", 1 << 30
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memory, &fs); err == nil && fs.Bavail*uint64(fs.Bsize) > enough {
		return memory
	}
	return ""
}

// link creates a member's installation. All directories are shared except bin, which holds the
// keys.
func (c *Cluster) link(m Member, installation string) {
	c.t.Helper()
	const programs = "bin"
	err := errors.Join(os.MkdirAll(filepath.Join(m.Home, programs), 0o755), os.Mkdir(m.Run, 0o700))
	for _, dir := range []string{".", programs} {
		all, rerr := os.ReadDir(filepath.Join(installation, dir))
		err = errors.Join(err, rerr)
		for _, e := range all {
			if e.Name() != programs {
				err = errors.Join(err, os.Symlink(filepath.Join(installation, dir, e.Name()), filepath.Join(m.Home, dir, e.Name())))
			}
		}
	}
	if m.Enter != "" {
		uid, uerr := strconv.Atoi(m.user.Uid)
		gid, gerr := strconv.Atoi(m.user.Gid)
		err = errors.Join(err, uerr, gerr)
		for _, dir := range []string{filepath.Dir(m.Home), m.Home, filepath.Join(m.Home, programs), m.Run} {
			err = errors.Join(err, os.Chown(dir, uid, gid))
		}
	}
	if err != nil {
		c.t.Fatalf("cannot link the installation %s: %v", installation, err)
	}
}

// account returns the operating system user that runs the programs on a host, which is also each
// database's initial user.
func account(t testing.TB, at Host) *user.User {
	t.Helper()
	u, err := user.Current()
	if err == nil && at.Enter != "" {
		if u, err = user.Lookup("omm"); err != nil {
			u, err = user.Lookup("nobody")
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// Start starts the first member as primary and builds the others as standbys.
func (c *Cluster) Start() {
	c.t.Helper()
	for i, m := range c.Members {
		if i == 0 {
			c.Must(m, "gs_ctl", "start", "-D", m.Dir, "-M", "primary")
		} else {
			c.Must(m, "gs_ctl", "build", "-D", m.Dir, "-M", "standby", "-b", "full")
		}
	}
	for _, m := range c.Members[1:] {
		c.Becomes(m, "Standby|Normal")
	}
}

// Env is the environment in which a member's programs run.
func (m Member) Env() []string {
	return []string{"LC_ALL=C", "GAUSSHOME=" + m.Home, "PGHOST=" + m.Run, "PATH=" + filepath.Join(m.Home, "bin") + ":/usr/local/bin:/usr/bin:/bin",
		"LD_LIBRARY_PATH=" + filepath.Join(m.Home, "lib"),
		"HOME=" + m.Run}
}

// Output holds a program's output and exit status.
type Output struct {
	Text string
	Exit int
}

// Try runs one of a member's programs.
func (c *Cluster) Try(m Member, name string, args ...string) Output {
	c.t.Helper()
	patience := time.Minute
	if m.real {
		patience = 10 * time.Minute // long enough for a build on a busy machine
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	line := slices.Concat(strings.Fields(m.Enter), []string{filepath.Join(m.Home, "bin", name)}, args)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	var out bytes.Buffer
	cmd.Env = m.Env()
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = time.Second
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		c.t.Fatalf("%s: cannot run %s %v: %v\n%s", c.Name, name, args, err, out.String())
	}
	return Output{out.String(), cmd.ProcessState.ExitCode()}
}

// Must runs a program that must exit with status 0, and returns its output.
func (c *Cluster) Must(m Member, name string, args ...string) string {
	c.t.Helper()
	out := c.Try(m, name, args...)
	if out.Exit != 0 {
		c.t.Fatalf("%s: %s %v: exit status %d\n%s", c.Name, name, args, out.Exit, out.Text)
	}
	return out.Text
}

// SQL runs statements as the member's initial user.
func (c *Cluster) SQL(m Member, text string) string {
	c.t.Helper()
	out := c.Ask(m, text)
	if out.Exit != 0 {
		c.t.Fatalf("%s: %s: statement %q failed: %s", c.Name, m.Name, text, out.Text)
	}
	return out.Text
}

// Ask is like SQL, but an error does not fail the test.
func (c *Cluster) Ask(m Member, text string) Output {
	c.t.Helper()
	return c.Try(m, "gsql", "-p", fmt.Sprint(m.port), "-d", "postgres", "-t", "-A", "-c", text)
}

// Role returns a member's role and state, such as "Main Standby|Normal".
func (c *Cluster) Role(m Member) string {
	c.t.Helper()
	out := c.Ask(m, "select local_role, db_state from pg_stat_get_stream_replications()")
	return strings.TrimSpace(out.Text)
}

// Becomes waits until a member reports the given role and state.
func (c *Cluster) Becomes(m Member, want string) {
	c.t.Helper()
	c.Eventually(m.Name+" "+want, func() bool { return c.Role(m) == want })
}

// Eventually waits for a condition that depends on other processes.
func (c *Cluster) Eventually(what string, holds func() bool) {
	c.t.Helper()
	patience, between := 40*time.Second, 20*time.Millisecond // the timeout expires only if something is wrong
	if c.Members[0].real {
		patience, between = 10*patience, 10*between
	}
	if testkit.Retry(patience, between, testkit.Check(holds)) != nil {
		var all []string
		for _, m := range c.Members {
			all = append(all, m.Name+": "+c.Role(m))
		}
		c.t.Fatalf("%s: timed out waiting for %s\n%s", c.Name, what, strings.Join(all, "\n"))
	}
}

// Kill kills a member's server, and reports whether one was running.
func (c *Cluster) Kill(m Member) bool {
	b, err := os.ReadFile(filepath.Join(m.Dir, "postmaster.pid"))
	if err != nil {
		return false
	}
	var pid int
	if _, err := fmt.Sscan(string(b), &pid); err != nil {
		return false
	}
	if cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)); err != nil || cwd != m.Dir {
		return false
	}
	return syscall.Kill(pid, syscall.SIGKILL) == nil
}

// end stops all servers, and prints their logs if the test failed.
func (c *Cluster) end() {
	for _, m := range c.Members {
		c.Kill(m)
		if b, err := os.ReadFile(filepath.Join(m.Dir, "pg_log", "gaussdb.log")); err == nil && c.t.Failed() {
			const most = 1500
			c.t.Logf("%s: %s: %s", c.Name, m.Name, b[max(0, len(b)-most):])
		}
	}
}
