// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

// inside is the environment variable that marks a test as already running in its own network.
const inside = "GAUSSKIT_TEST_NETWORK"

// testAddress is the address of the test itself.
const testAddress = "10.77.0.254"

// LAN is a network with hosts.
type LAN struct {
	Hosts []*Host
}

// Host is a simulated machine with its own network namespace.
type Host struct {
	Addr string // its IP address
	link string // the bridge-side interface of the host's veth pair
	pid  int    // a process in the host's network namespace

	group string // the process list of its control group, if any; see ShareProcessors
}

// New creates a network with n hosts, starting at 10.77.0.1. The test itself is at 10.77.0.254. If
// the test is not running in such a network yet, New reruns it in one, reports the result, and
// returns nil. The caller must then return.
//
// New skips the test if it cannot create namespaces, which requires root and the programs ip and
// nsenter.
func New(t *testing.T, n int) *LAN {
	t.Helper()
	if os.Getenv(inside) == "" {
		again(t)
		return nil
	}
	t.Setenv("GAUSSKIT_DISK_ALARMS", "off") // the hosts share this machine's disk, however full it is
	lan := &LAN{}
	configure(t, "link set lo up", "link add lan type bridge", "addr add "+testAddress+"/24 dev lan", "link set lan up")
	for i := 1; i <= n; i++ {
		lan.Hosts = append(lan.Hosts, newHost(t, i))
	}
	return lan
}

// again reruns the calling test in private network, IPC and mount namespaces. DSS has only 64 keys for its
// shared memory, and a dssserver destroys the memory of another test's server with the same key. A test that is
// killed leaves no mounts behind.
func again(t *testing.T) {
	t.Helper()
	for _, program := range []string{"ip", "nsenter"} {
		if _, err := exec.LookPath(program); err != nil {
			longtest.Missing(t, "test hosts need the program %s (Debian: iproute2, util-linux)", program)
		}
	}
	if os.Geteuid() != 0 {
		longtest.Missing(t, "test hosts need root")
	}
	if err := reuse.DownloadModules(t.Context()); err != nil {
		t.Fatal(err)
	}
	args := []string{"-test.run=^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$", longtest.Framed}
	if end, ok := t.Deadline(); ok {
		args = append(args, "-test.timeout="+time.Until(end).String())
	}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	cmd.Env = append(os.Environ(), inside+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC, Unshareflags: syscall.CLONE_NEWNS}
	transcript := &longtest.Transcript{OnLine: func(line string) { fmt.Fprintln(t.Output(), line) }}
	cmd.Stdout, cmd.Stderr = transcript, transcript
	err := cmd.Run()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.EINVAL) {
		longtest.Missing(t, "cannot create network and IPC namespaces: %v", err)
	}
	switch result := transcript.Tests[t.Name()]; {
	case result == nil:
		t.Fatalf("the test did not start in a network of its own: %v", err)
	case err != nil:
		t.Fatalf("in a network of its own: %v", err)
	case result.IsTimed():
		longtest.Timed(t)
	case result.NeedsNewer():
		longtest.NeedsNewer(t, "needs a later version of PostgreSQL")
	case !result.Ran():
		t.Skip(result.WhySkipped())
	}
}

// newHost creates and connects host number i.
func newHost(t *testing.T, i int) *Host {
	t.Helper()
	h := &Host{Addr: "10.77.0." + strconv.Itoa(i), link: "port" + strconv.Itoa(i)}
	// A process that waits for EOF keeps the host's namespace alive.
	holder := exec.Command("cat")
	holder.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	in, err := holder.StdinPipe()
	if err == nil {
		err = holder.Start()
	}
	if err != nil {
		t.Fatalf("make host %d: %v", i, err)
	}
	t.Cleanup(func() {
		if err := errors.Join(in.Close(), holder.Wait()); err != nil && !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("end host %d: %v", i, err)
		}
	})
	h.pid = holder.Process.Pid
	configure(t, fmt.Sprintf("link add %s type veth peer name eth0 netns %d", h.link, h.pid),
		"link set "+h.link+" master lan", "link set "+h.link+" up")
	for _, args := range []string{"addr add " + h.Addr + "/24 dev eth0", "link set lo up", "link set eth0 up"} {
		if out, err := h.Command(t.Context(), "ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("on %s: ip %s: %v: %s", h.Addr, args, err, out)
		}
	}
	return h
}

// configure runs ip(8) commands in the test's network namespace.
func configure(t *testing.T, commands ...string) {
	t.Helper()
	for _, args := range commands {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v: %s", args, err, out)
		}
	}
}

// Loopback returns the test's own host. It can run commands, but cannot be unplugged or signalled.
func Loopback() *Host { return &Host{Addr: "127.0.0.1"} }

// Command returns a command that runs on the host.
func (h *Host) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	if h.pid == 0 {
		return exec.CommandContext(ctx, name, args...)
	}
	enter := append(strings.Fields(h.Enter()), "--", name)
	if h.group != "" {
		enter = append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, h.group}, enter...)
	}
	return exec.CommandContext(ctx, enter[0], append(enter[1:], args...)...)
}

// Enter returns the nsenter prefix for running a command on the host. The caller appends any
// further nsenter options, followed by the program to run.
func (h *Host) Enter() string { return "nsenter -n -t " + strconv.Itoa(h.pid) }

// Unplug disconnects the host from the network until Plug is called.
func (h *Host) Unplug(t *testing.T) { configure(t, "link set "+h.link+" down") }

// Plug connects the host again.
func (h *Host) Plug(t *testing.T) { configure(t, "link set "+h.link+" up") }

// CutPower kills all processes on the host as a power failure would, so other hosts do not see its
// connections close. Plug restores only the network.
func (h *Host) CutPower(t *testing.T) {
	t.Helper()
	h.Unplug(t)
	for h.Signal(t, syscall.SIGKILL, nil) > 0 { // a process may start another just before it is killed
	}
}

// Signal sends a signal to the host's processes that match, or to all of them if match is nil. It
// returns the number of processes that received it.
func (h *Host) Signal(t *testing.T, signal syscall.Signal, match func(pid int) bool) (count int) {
	t.Helper()
	network, err := os.Readlink(networkOf(h.pid))
	if err != nil {
		t.Fatal(err)
	}
	all, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range all {
		pid, err := strconv.Atoi(filepath.Base(dir))
		if err != nil || pid == h.pid {
			continue
		}
		process, err := os.FindProcess(pid) // refers to this process even if its PID is reused
		if err != nil {
			continue
		}
		at, err := os.Readlink(networkOf(pid))
		if onHost := err == nil && at == network; onHost && (match == nil || match(pid)) && process.Signal(signal) == nil {
			count++
		}
		_ = process.Release() // the process is not our child, so there is no need to wait for it
	}
	return count
}

// networkOf returns the file that identifies a process's network namespace.
func networkOf(pid int) string { return fmt.Sprintf("/proc/%d/ns/net", pid) }

// DropTo silently drops the packets from this host to one other host. The opposite direction is not affected.
func (h *Host) DropTo(t *testing.T, other *Host) (restore func()) {
	t.Helper()
	neighbour := func(args ...string) {
		args = append([]string{"neigh"}, append(args, "dev", "eth0")...)
		if out, err := h.Command(t.Context(), "ip", args...).CombinedOutput(); err != nil {
			t.Fatalf("on %s: ip %s: %v: %s", h.Addr, args, err, out)
		}
	}
	const unused = "02:00:00:00:00:00"
	neighbour("replace", other.Addr, "lladdr", unused, "nud", "permanent")
	return func() { neighbour("flush", "to", other.Addr, "nud", "all") }
}

// DropAll silently drops all frames from and to some hosts, as a failed switch does. Their interfaces stay up.
func (*LAN) DropAll(t *testing.T, hosts ...*Host) (restore func()) {
	t.Helper()
	setPorts := func(setting string) {
		var batch strings.Builder // one process changes all ports at nearly the same time
		for _, h := range hosts {
			fmt.Fprintf(&batch, "link set %s %s\n", h.link, setting)
		}
		cmd := exec.Command("ip", "-batch", "-")
		cmd.Stdin = strings.NewReader(batch.String())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v: %s", &batch, err, out)
		}
	}
	setPorts("nomaster")
	return func() { setPorts("master lan") }
}
