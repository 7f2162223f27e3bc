// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

var emulated = flag.Bool("arm64", false, "run TestArm64Member, which compiles the command for arm64") // read-only

// emulate is a script that runs the arm64 program $1 with qemu-user. The manager starts its guard and its store node from
// its own file, so the kernel must know the format. It is registered in a user namespace only, which needs Linux 6.7.
const emulate = `#!/bin/sh
exec unshare -Urm sh -ec 'mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
printf %s ":arm64:M:18:\xb7\x00::$(command -v qemu-aarch64):" >/proc/sys/fs/binfmt_misc/register
exec unshare "$@"' sh --map-user="$(id -u)" --map-group="$(id -g)" "$@"
`

// TestArm64Member runs one member of three, and the commands on its host, from the arm64 program. The
// database servers are those of this machine.
func TestArm64Member(t *testing.T) {
	if !*emulated {
		t.Skip("runs the arm64 program under qemu-user; needs the flag -arm64")
	}
	fixture.Programs(t, "qemu-aarch64", "unshare")
	program := os.Getenv("GAUSSKIT_TEST_ARM64")
	if program == "" { // the test's own network cannot download modules
		program = fixture.Dir(t) + "/gausskit"
		build := exec.CommandContext(t.Context(), "go", "build", "-C", "../..", "-o", program, "./cmd/gausskit")
		build.Env = append(os.Environ(), "GOARCH=arm64", "CGO_ENABLED=0")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("cannot compile for arm64: %v\n%s", err, out)
		}
		t.Setenv("GAUSSKIT_TEST_ARM64", program)
	}
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	arm, native, launch := n.Hosts[0], n.Hosts[1], n.Launch
	n.WriteFile(n.Path("emulate"), emulate, 0o755)
	n.Launch = func(h *host) *exec.Cmd {
		if h != arm {
			return launch(h)
		}
		return h.Command(n.Context(), "setpriv", "--reuid", "postgres", "--regid", "postgres", "--init-groups", n.Path("emulate"), program, "member", "-c", h.File)
	}
	command := "qemu-aarch64 " + program + "\t" // a space would make it one of the manual's commands
	n.sees(arm, command+"version", "linux/arm64")
	n.writeFiles(" --timing careful")
	n.enter(arm, "echo "+appPassword+" >/etc/gausskit/secrets/app-password")
	n.enter(arm, n.example(initPage, "scp"))
	n.sees(arm, command+"member --check", "member m1")
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	arguments := n.ReadFile(fmt.Sprintf("/proc/%d/cmdline", arm.Manager.Process.Pid))
	if !strings.Contains(arguments, "qemu-aarch64") {
		t.Errorf("the manager of %s runs as %q, want qemu-aarch64", arm, arguments)
	}
	app := n.StartWriter("the application", n.Table(n.connTo(n.Hosts...), table), 100*time.Millisecond, 10*time.Second)
	if n.awaitFullRedundancy() == arm {
		n.enter(arm, command+"switchover --yes "+native.Name)
		n.healthy(n.Hosts...)
	}
	n.enter(arm, command+"switchover --yes "+arm.Name)
	app.Verify("a switchover to the arm64 member")
	n.healthy(n.Hosts...)
	n.sees(arm, command+"status", "primary")
	n.PowerOff(arm)
	app.Verify("the loss of the arm64 member")
	n.Boot(arm)
	n.healthy(n.Hosts...)
	n.sees(arm, command+"history", "failover")
}
