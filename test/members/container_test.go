// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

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

	"github.com/gausskit/gausskit/test/fixture"
)

// TestProcessOneDetectsAKilledServer runs a member as process 1, which makes it a supervisor. The manager
// must detect that a killed server is dead.
func TestProcessOneDetectsAKilledServer(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("runs a member as process 1; needs root to create a PID namespace")
	}
	if out, err := exec.Command("unshare", "--pid", "--fork", "--mount-proc", "true").CombinedOutput(); err != nil {
		t.Skipf("cannot create a PID namespace: %v: %s", err, out)
	}
	fixture.EachEngine(t, siteWith(quorumMode), func(s *site) {
		first := s.primary(nil, 2)
		s.Table(s.app, "t")
		contained := s.Others(first)[0]
		s.Stop(syscall.SIGTERM, contained)

		// Run the same member in its own container.
		isolated := contained.Command(s.Context(), "unshare", "--pid", "--fork", "--mount-proc", s.Program, "member", "-c", contained.File)
		container := s.Spawn(isolated, contained.Log)
		contained.Manager = container
		s.primary(nil, 2)
		s.Until("a switchover", func() bool {
			_, err := s.admin.Switchover(s.Context(), contained.ID())
			return err == nil
		})
		s.write(1)
		manager, err := strconv.Atoi(strings.TrimSpace(s.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", container.Process.Pid))))
		s.Must(err)
		// Find the PID that the server has outside the container.
		out, err := exec.Command("pgrep", "-o", "-f", fixture.ForEngine(s.Engine, "postgres.*", "gaussdb.*")+contained.Data).Output()
		s.Must(err)
		server, err := strconv.Atoi(strings.TrimSpace(string(out)))
		if err != nil || server <= 1 { // PID 0 would signal this test's process group
			s.Fatalf("no server of %s: %q", contained, out)
		}
		s.Must(syscall.Kill(server, syscall.SIGKILL))
		s.write(2)
		s.primary(nil, 2)
		s.Must(syscall.Kill(manager, syscall.SIGTERM))
		var exit *exec.ExitError
		if err := container.Wait(); err != nil && !errors.As(err, &exit) {
			s.Error(err)
		}
		contained.Manager = nil
	})
}
