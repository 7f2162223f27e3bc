// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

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
	"github.com/gausskit/gausskit/test/fixture"
)

const dataDir = "/opt/huawei/install/data/dn"

// lab is a network with hosts that have openGauss, CM, OM and gausskit.
type lab struct {
	*fixture.Lab // its directory is visible on all hosts, and in their PATH
	hosts        []*host
	app          *fixture.Writer // see startWriter
}

type host struct {
	*fixture.Host
	number int
	member string // the server's application_name
	first  *exec.Cmd
	input  io.Closer // the host shuts down when this is closed
}

// newLab boots three hosts. Like hostlab.New, it returns nil if the test has run in another process.
func newLab(t *testing.T) *lab {
	t.Helper()
	return newLabOf(t, 3)
}

func newLabOf(t *testing.T, hosts int) *lab {
	t.Helper()
	for _, name := range []string{"GAUSSHOME", "GAUSSKIT_CM_HOME", "GAUSSKIT_OM_HOME"} {
		if os.Getenv(name) == "" {
			t.Skip("runs real openGauss servers with CM and OM; needs an installation in " + name)
		}
	}
	lan := hostlab.New(t, hosts)
	if lan == nil {
		return nil
	}
	l := &lab{Lab: fixture.NewLab(t)}
	l.Timeout, l.Pause, l.KeepFiles = 100*time.Second, time.Second, true // the checks start programs
	l.Build("")
	l.local("cp", "../../contrib/vip/gausskit-vip", "testdata/install.sh", "testdata/crontab", "testdata/systemctl",
		"testdata/cluster.xml", "testdata/north.xml", "testdata/south.xml", l.Dir)
	l.local("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(l.Dir, "key"))
	for i, h := range lan.Hosts {
		h := &host{Host: l.AddHost(fmt.Sprintf("db%d", i+1), h), number: i + 1, member: fmt.Sprintf("dn_600%d", i+1)}
		l.hosts = append(l.hosts, h)
		l.boot(h)
		t.Cleanup(func() { l.cutPower(h) })
	}
	return l
}

// local runs a program outside the hosts.
func (l *lab) local(program string, args ...string) {
	l.Helper()
	l.MustRun(exec.CommandContext(l.Context(), program, args...))
}

// boot starts a host with only sshd, and without any address that a program has added.
func (l *lab) boot(h *host) {
	l.Helper()
	for _, address := range []string{virtualIP, secondVirtualIP} {
		l.Must(h.Command(l.Context(), "ip", "address", "flush", "to", address).Run())
	}
	h.first = h.Command(context.Background(), "unshare", "--pid", "--mount", "--uts", "--ipc", "--kill-child", "--mount-proc",
		"bash", "testdata/boot.sh", filepath.Join(l.Dir, h.Name), h.Name)
	h.first.Stderr = l.Output()
	out, err := h.first.StdoutPipe()
	l.Must(err)
	h.input, err = h.first.StdinPipe()
	l.Must(err)
	l.Must(h.first.Start())
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		l.Fatalf("cannot boot %s: %v", h.Name, err)
	}
	h.Plug(l.T)
}

// cutPower disconnects a host, and then ends all of its processes at once.
func (l *lab) cutPower(h *host) {
	if h.first == nil {
		return
	}
	h.Unplug(l.T)
	l.Must(h.input.Close())
	_ = h.first.Wait() // the script fails at the end of its input
	h.first = nil
}

// try runs a script on a host as omm, and returns its output. Without pipes to wait for, the script
// can leave daemons behind.
func (l *lab) try(h *host, script string) (string, error) {
	out, err := os.CreateTemp(l.Dir, "output")
	if err != nil {
		return "", err
	}
	defer os.Remove(out.Name())
	defer out.Close()
	ctx, cancel := context.WithTimeout(l.Context(), l.Timeout)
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
		err = fmt.Errorf("%s$ %s: %w\n%s", h.Name, script, runErr, text)
	}
	return string(text), err
}

// run runs a script that must succeed on each host, and returns the output.
func (l *lab) run(script string, hosts ...*host) (all string) {
	l.Helper()
	for _, h := range hosts {
		out, err := l.try(h, script)
		l.Must(err)
		all += out
	}
	return all
}

// awaitOutput waits until a script's output contains a text, whatever the exit status.
func (l *lab) awaitOutput(h *host, script, text string) (out string) {
	l.Helper()
	l.Await(fmt.Sprintf("%s to print %q", script, text), func() error {
		if out, _ = l.try(h, script); !strings.Contains(out, text) {
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
	return out
}
