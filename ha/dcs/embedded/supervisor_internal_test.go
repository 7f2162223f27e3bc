// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// idleSupervisor returns a supervisor that is not running, and whose nodes exit at once.
func idleSupervisor(t *testing.T) *supervisor {
	t.Helper()
	program, err := exec.LookPath("true")
	testkit.Must(t, err)
	cfg := control.Config{
		Cluster: "orders", Name: "m1", Secret: "a secret of the test", Dir: t.TempDir(),
		Peers: []control.Peer{{Name: "m1", Host: "127.0.0.1", Port: 1}},
	}
	s, err := Command{path: program}.newSupervisor(cfg, true, zap.NewNop())
	testkit.Must(t, err)
	s.stop = func() {}
	t.Cleanup(s.Detach)
	return s
}

// unlockedNode starts a process that stands for a node during its exec. After exit, it is a zombie until the test ends.
func unlockedNode(t *testing.T) (p processID, exit func()) {
	t.Helper()
	node := exec.Command("cat")
	input, err := node.StdinPipe()
	testkit.Must(t, err)
	testkit.Must(t, node.Start())
	t.Cleanup(func() {
		_ = input.Close() // the test may have closed it
		testkit.Must(t, node.Wait())
	})
	return identify(node.Process.Pid), func() { testkit.Must(t, input.Close()) }
}

// A node that continues alone has no lock while it replaces its program. After a restart of the manager, it is no child either.
func TestNodeIsReplacedOnlyAfterItsExit(t *testing.T) {
	for name, introduce := range map[string]func(*testing.T, *supervisor, processID){
		"adopted before its exec": func(_ *testing.T, s *supervisor, p processID) { s.known = p },
		"found during its exec":   func(t *testing.T, s *supervisor, p processID) { testkit.Must(t, s.dir.recordExec(p)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := idleSupervisor(t)
			node, exit := unlockedNode(t)
			introduce(t, s, node)
			testkit.Must(t, s.check(t.Context()))
			if s.child != 0 {
				t.Fatal("the supervisor started a second node beside the first")
			}
			exit()
			if testkit.Retry(time.Minute, pollInterval, testkit.Check(func() bool { return s.check(t.Context()) == nil && s.child != 0 })) != nil {
				t.Fatal("the supervisor started no node after the exit of the first")
			}
		})
	}
}

func TestStopWaitsForANodeDuringItsExec(t *testing.T) {
	s := idleSupervisor(t)
	node, exit := unlockedNode(t)
	testkit.Must(t, s.dir.recordExec(node))
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Stop(expired); err == nil {
		t.Error("Stop succeeded while the node was running, want an error")
	}
	exit()
	testkit.Must(t, s.Stop(t.Context()))
}

func TestExecRecordNamesOneProcess(t *testing.T) {
	dir := directory(t.TempDir())
	node, _ := unlockedNode(t)
	for name, record := range map[string]string{
		"an earlier process with the same PID": fmt.Sprintf("%d %d %s", node.pid, node.started-1, bootID()),
		"an earlier boot":                      fmt.Sprintf("%d %d another-boot", node.pid, node.started),
		"an interrupted write":                 "",
	} {
		testkit.Must(t, os.WriteFile(dir.execRecord(), []byte(record), 0o600))
		if dir.hasLiveExec() {
			t.Errorf("the record of %s counts as a running node, want that it is ignored", name)
		}
	}
}
