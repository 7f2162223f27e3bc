// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestFirstProcessOfAContainer runs a member as process 1, which makes it a supervisor. The manager
// must detect that a killed server is dead.
func TestFirstProcessOfAContainer(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root to create a PID namespace")
	}
	if out, err := exec.Command("unshare", "--pid", "--fork", "--mount-proc", "true").CombinedOutput(); err != nil {
		t.Skipf("cannot create a PID namespace: %v: %s", err, out)
	}
	s := newSite(t, "durability: {k: 1, quorum: true}")
	first := s.primary("", 2)
	s.eventually("the table", func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS t (row int PRIMARY KEY)")
		return err == nil
	})
	contained := ha.MemberID("m1")
	if first == contained {
		contained = "m2"
	}
	s.end(contained, syscall.SIGTERM)

	// Run the same member in its own container.
	p := s.members[contained]
	p.cmd = exec.Command("unshare", "--pid", "--fork", "--mount-proc", s.program, "member", "-c", p.file)
	p.cmd.Env = append(os.Environ(), "APP_PASSWORD=of the app")
	p.cmd.Stderr = &p.said
	must(t, p.cmd.Start())
	s.primary("", 2)
	s.eventually("a switchover", func() bool {
		_, err := s.admin.Switchover(s.ctx, contained)
		return err == nil
	})
	s.write(1)
	inner, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", p.cmd.Process.Pid, p.cmd.Process.Pid))
	must(t, err)
	manager, err := strconv.Atoi(strings.TrimSpace(string(inner)))
	must(t, err)
	out, err := exec.Command("pgrep", "-o", "-f", "postgres.*"+p.data).Output() // the server's PID outside the container
	must(t, err)
	server, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil || server <= 1 { // PID 0 would signal this test's process group
		t.Fatalf("no server of %s: %q", contained, out)
	}
	must(t, syscall.Kill(server, syscall.SIGKILL))
	s.write(2)
	s.primary("", 2)
	must(t, syscall.Kill(manager, syscall.SIGTERM))
	var exit *exec.ExitError
	if err := p.cmd.Wait(); err != nil && !errors.As(err, &exit) {
		t.Error(err)
	}
	if t.Failed() {
		t.Logf("%s:\n%s", contained, p.said.String())
	}
	p.cmd = nil
}
