// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package guard_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/guard"
)

var _ ha.Watchdog = (*guard.Guard)(nil)

// managerVariable is an environment variable that holds the path of a data directory. If it is set,
// the test binary arms that directory's guard and feeds it once for each line of input.
const managerVariable = "GAUSSKIT_TEST_FEEDS"

func TestMain(m *testing.M) {
	helper := guard.Helper()
	if dir := os.Getenv(managerVariable); dir != "" {
		if err := feed(helper, dir); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

const span = 2 * time.Second // guard timeout; longer than a guard's startup on a busy machine

func feed(helper guard.Command, dir string) error {
	g, err := guard.New(guard.Config{Helper: helper, DataDir: dir})
	if err != nil {
		return err
	}
	if _, _, err := arm(g); err != nil {
		return err
	}
	fmt.Println("armed")
	for orders := bufio.NewScanner(os.Stdin); orders.Scan(); fmt.Println("fed") {
		if err := g.Feed(context.Background()); err != nil {
			return err
		}
	}
	return nil
}

// arm arms a guard and retries on failure, as real nodes do. On a busy machine, starting the guard
// process can take longer than the deadline allows.
func arm(g *guard.Guard) (began time.Time, within time.Duration, err error) {
	for range 20 {
		began = time.Now()
		if within, err = g.Arm(context.Background(), span); err == nil {
			break
		}
	}
	return began, within, err
}

// server is a fake database server: a process with a server's name that runs in the data directory.
// Its child process keeps running if only the parent is killed.
type server struct {
	dir string
	cmd *exec.Cmd
	end chan error
}

func newServer(t *testing.T) *server {
	t.Helper()
	s := &server{dir: filepath.Join(t.TempDir(), "data"), end: make(chan error, 1)}
	program := filepath.Join(t.TempDir(), "postgres")
	sleep, err := exec.LookPath("sleep")
	if err == nil {
		err = errors.Join(os.Mkdir(s.dir, 0o700), os.Mkdir(s.dir+".run", 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("cp", sleep, program).CombinedOutput(); err != nil {
		t.Fatalf("cannot copy the sleep program: %v: %s", err, out)
	}
	s.cmd = exec.Command(program, "600")
	s.cmd.Dir = s.dir
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(s.dir, "postmaster.pid"), []byte(strconv.Itoa(s.cmd.Process.Pid)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	go func() { s.end <- s.cmd.Wait() }()
	t.Cleanup(func() { _ = s.cmd.Process.Kill() })
	return s
}

func (s *server) open(t *testing.T) *guard.Guard {
	t.Helper()
	g, err := guard.New(guard.Config{Helper: guard.Helper(), DataDir: s.dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(g.Disarm(context.Background()), g.Close()); err != nil {
			t.Error(err)
		}
	})
	return g
}

func TestLateCallsDoNothing(t *testing.T) {
	s := newServer(t)
	g := s.open(t)
	late, cancel := context.WithDeadline(t.Context(), time.Now().Add(-time.Millisecond))
	defer cancel()
	if _, err := g.Arm(late, span); !errors.Is(err, guard.ErrLate) {
		t.Errorf("armed too late: %v; want ErrLate", err)
	}
	if err := g.Disarm(t.Context()); err != nil {
		t.Errorf("disarm what was never armed: %v", err)
	}
	if _, err := g.Arm(t.Context(), 200*time.Millisecond); err == nil {
		t.Error("armed with no time left to end a server")
	}
}

func TestConfigIsValidated(t *testing.T) {
	_, err := guard.New(guard.Config{DataDir: "data", RunDir: "/" + strings.Repeat("x", 120)})
	for _, word := range []string{"Helper is missing", `DataDir "data"`, "too long"} {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("%v: want %q", err, word)
		}
	}
}
