// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package cmlab

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const (
	dataDir  = "/opt/huawei/install/data/dn"
	patience = 100 * time.Second
)

// lab is a network with three hosts that have openGauss, CM, OM and gausskit.
type lab struct {
	*testing.T
	dir   string // visible on all hosts, and in their PATH
	hosts []*host
	began time.Time
}

type host struct {
	*hostlab.Host
	number int
	name   string // the host name
	member string // the server's application_name
	first  *exec.Cmd
	input  io.Closer // the host shuts down when this is closed
}

// newLab boots the hosts. Like hostlab.New, it returns nil if the test has run in another process.
func newLab(t *testing.T) *lab {
	t.Helper()
	for _, name := range []string{"GAUSSHOME", "GAUSSKIT_CM_HOME", "GAUSSKIT_OM_HOME"} {
		if os.Getenv(name) == "" {
			t.Skip(name + " is not set")
		}
	}
	longtest.Skip(t, "starts three hosts with real openGauss and CM")
	lan := hostlab.New(t, 3)
	if lan == nil {
		return nil
	}
	l := &lab{T: t, began: time.Now()}
	var err error
	l.dir, err = os.MkdirTemp("", "cmlab")
	l.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the hosts' files are kept in", l.dir)
			return
		}
		l.must(os.RemoveAll(l.dir))
	})
	l.must(os.Chmod(l.dir, 0o755))
	l.local("go", "build", "-C", "../..", "-o", l.dir, "./cmd/gausskit")
	l.local("cp", "../../contrib/vip/gausskit-vip", "testdata/install.sh", "testdata/crontab", "testdata/systemctl", "testdata/cluster.xml", l.dir)
	l.local("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(l.dir, "key"))
	for i, h := range lan.Hosts {
		h := &host{Host: h, number: i + 1, name: fmt.Sprintf("db%d", i+1), member: fmt.Sprintf("dn_600%d", i+1)}
		l.hosts = append(l.hosts, h)
		l.boot(h)
		t.Cleanup(func() { l.cutPower(h) })
	}
	return l
}

func (l *lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l *lab) note(format string, args ...any) {
	l.Helper()
	l.Logf("%5.1f s: %s", time.Since(l.began).Seconds(), fmt.Sprintf(format, args...))
}

// local runs a program outside the hosts.
func (l *lab) local(program string, args ...string) {
	l.Helper()
	if out, err := exec.CommandContext(l.Context(), program, args...).CombinedOutput(); err != nil {
		l.Fatalf("%s failed: %v: %s", program, err, out)
	}
}

// boot starts a host with only sshd, and without any address that a program has added.
func (l *lab) boot(h *host) {
	l.Helper()
	l.must(h.Command(l.Context(), "ip", "address", "flush", "to", virtualIP).Run())
	h.first = h.Command(context.Background(), "unshare", "--pid", "--mount", "--uts", "--ipc", "--kill-child", "--mount-proc",
		"bash", "testdata/boot.sh", filepath.Join(l.dir, h.name), h.name)
	h.first.Stderr = l.Output()
	out, err := h.first.StdoutPipe()
	l.must(err)
	h.input, err = h.first.StdinPipe()
	l.must(err)
	l.must(h.first.Start())
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		l.Fatalf("cannot boot %s: %v", h.name, err)
	}
	h.Plug(l.T)
}

// cutPower disconnects a host, and then ends all of its processes at once.
func (l *lab) cutPower(h *host) {
	if h.first == nil {
		return
	}
	h.Unplug(l.T)
	l.must(h.input.Close())
	_ = h.first.Wait() // the script fails at the end of its input
	h.first = nil
}

// try runs a script on a host as omm, and returns its output. Without pipes to wait for, the script
// can leave daemons behind.
func (l *lab) try(h *host, script string) (string, error) {
	out, err := os.CreateTemp(l.dir, "output")
	if err != nil {
		return "", err
	}
	defer os.Remove(out.Name())
	defer out.Close()
	ctx, cancel := context.WithTimeout(l.Context(), patience)
	defer cancel()
	pid := strconv.Itoa(h.first.Process.Pid)
	args := []string{"-t", pid, "--net", "--mount", "--uts", "--ipc", "--pid=/proc/" + pid + "/ns/pid_for_children",
		"setpriv", "--reuid=7700", "--regid=7700", "--clear-groups"}
	cmd := exec.CommandContext(ctx, "nsenter", append(args, "bash", "-ec", "cd; . .bashrc\n"+script)...)
	cmd.Env = []string{"HOME=/home/omm", "PATH=/usr/bin:/usr/sbin", "LANG=C.UTF-8", "GAUSSKIT_DISK_ALARMS=off"}
	cmd.Stdout, cmd.Stderr = out, out
	runErr := cmd.Run()
	text, err := os.ReadFile(out.Name())
	if runErr != nil {
		err = fmt.Errorf("%s$ %s: %w\n%s", h.name, script, runErr, text)
	}
	return string(text), err
}

// run runs a script that must succeed on each host, and returns the output.
func (l *lab) run(script string, hosts ...*host) (all string) {
	l.Helper()
	for _, h := range hosts {
		out, err := l.try(h, script)
		l.must(err)
		all += out
	}
	return all
}

// await waits until check returns nil. Checks start programs, so they are a second apart.
func (l *lab) await(what string, check func() error) {
	l.Helper()
	deadline := time.After(patience)
	for err := check(); err != nil; err = check() {
		select {
		case <-time.After(time.Second):
		case <-deadline:
			l.Fatalf("timed out waiting until %s: %v", what, err)
		}
	}
	l.note("%s", what)
}

// awaitOutput waits until a script's output contains a text, whatever the exit status.
func (l *lab) awaitOutput(h *host, script, text string) (out string) {
	l.Helper()
	l.await(fmt.Sprintf("%s prints %q", script, text), func() error {
		if out, _ = l.try(h, script); !strings.Contains(out, text) {
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
	return out
}

// others returns all hosts but one.
func (l *lab) others(h *host) (list []*host) {
	for _, other := range l.hosts {
		if other != h {
			list = append(list, other)
		}
	}
	return list
}
