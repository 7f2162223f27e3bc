// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"os/exec"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// A node that continues alone has no lock while it replaces its program. After a restart of the manager, it is no child either.
func TestAdoptedNodeIsReplacedOnlyAfterItsExit(t *testing.T) {
	program, err := exec.LookPath("true")
	testkit.Must(t, err)
	cfg := control.Config{
		Cluster: "orders", Name: "m1", Secret: "a secret of the test", Dir: t.TempDir(),
		Peers: []control.Peer{{Name: "m1", Host: "127.0.0.1", Port: 1}},
	}
	s, err := Command{path: program}.newSupervisor(cfg, true, zap.NewNop())
	testkit.Must(t, err)
	defer s.client.Close()
	adopted := exec.Command("cat")
	input, err := adopted.StdinPipe()
	testkit.Must(t, err)
	testkit.Must(t, adopted.Start())
	defer func() { testkit.Must(t, adopted.Wait()) }() // until then, it is a zombie
	defer input.Close()
	s.known = identify(adopted.Process.Pid)

	testkit.Must(t, s.check(t.Context()))
	if s.child != 0 {
		t.Fatal("the supervisor started a second node beside the adopted one")
	}
	if earlier := (processID{pid: s.known.pid, started: s.known.started - 1}); earlier.isAlive() {
		t.Error("an earlier process with the same PID counts as alive")
	}
	testkit.Must(t, input.Close())
	if testkit.Retry(time.Minute, pollInterval, testkit.Check(func() bool { return s.check(t.Context()) == nil && s.child != 0 })) != nil {
		t.Fatal("the supervisor started no node after the exit of the adopted one")
	}
}
