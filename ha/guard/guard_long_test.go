// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package guard_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// manager is a separate process that feeds a guard.
type manager struct {
	*exec.Cmd
	in  io.Writer
	out *bufio.Reader
}

// manage starts a manager and waits until it has armed the server's guard.
func (s *server) manage(t *testing.T) manager {
	t.Helper()
	m := manager{Cmd: exec.Command(os.Args[0])}
	m.Env = append(os.Environ(), managerVariable+"="+s.dir)
	in, err := m.StdinPipe()
	out, oerr := m.StdoutPipe()
	if err := errors.Join(err, oerr); err != nil {
		t.Fatal(err)
	}
	if err := m.Start(); err != nil {
		t.Fatal(err)
	}
	m.in, m.out = in, bufio.NewReader(out)
	if word, err := m.out.ReadString('\n'); word != "armed\n" {
		t.Fatalf("the manager printed %q, %v; want \"armed\"", word, err)
	}
	return m
}

// feed makes the manager feed the guard, and returns the manager's output.
func (m manager) feed(t *testing.T) string {
	t.Helper()
	if _, err := fmt.Fprintln(m.in); err != nil {
		t.Fatal(err)
	}
	word, _ := m.out.ReadString('\n') // the manager exits if feeding fails
	return word
}

// ends waits for the server to exit and returns the time at which it did.
func (s *server) ends(t *testing.T) time.Time {
	t.Helper()
	select {
	case <-s.end:
	case <-time.After(20 * time.Second):
		t.Fatal("the server lives")
	}
	return time.Now()
}

func (s *server) lives(t *testing.T) {
	t.Helper()
	if !postmaster.Alive(s.cmd.Process.Pid) {
		text, _ := os.ReadFile(s.dir + ".run/guard.log")
		t.Fatalf("the server has ended: %s", text)
	}
}

func TestAbandonedServerIsKilledInTime(t *testing.T) {
	longtest.Timed(t)
	s := newServer(t)
	g := s.open(t)
	began, within, err := arm(g)
	if err != nil || within != span {
		t.Fatalf("arm = %v, %v; want %v", within, err, span)
	}
	if took := s.ends(t).Sub(began); took > span+span/2 || took < span/2 {
		t.Errorf("ended after %v", took)
	}
	if err := g.Feed(t.Context()); !errors.Is(err, guard.ErrFired) {
		t.Errorf("fed too late: %v; want ErrFired", err)
	}
	log, err := os.ReadFile(s.dir + ".run/guard.log")
	if err != nil || !strings.Contains(string(log), "killing the server in "+s.dir) {
		t.Errorf("guard.log = %q, %v; want a line about killing the server", log, err)
	}
}

// TestGuardKillsTheServerOfAFrozenManager checks that the guard kills the server when the manager freezes, even if the
// data directory has been moved.
func TestGuardKillsTheServerOfAFrozenManager(t *testing.T) {
	longtest.Timed(t)
	s := newServer(t)
	manager := s.manage(t)
	for end := time.Now().Add(2 * span); time.Now().Before(end); <-time.After(span / 10) { // outlast the guard's timeout
		if word := manager.feed(t); word != "fed\n" {
			t.Fatalf("the manager feeds, and learns %q", word)
		}
		s.lives(t)
	}
	if err := errors.Join(os.Rename(s.dir, s.dir+".old"), manager.Process.Signal(syscall.SIGSTOP)); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	if took := s.ends(t).Sub(began); took > span+span/2 {
		t.Errorf("ended %v after the manager froze", took)
	}
	if err := manager.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if word := manager.feed(t); !strings.Contains(word, guard.ErrFired.Error()) {
		t.Errorf("the manager wakes up and learns %q", word)
	}
	_ = manager.Wait()
}

// TestDelayedGuardStillStopsTheServer delays the guard so that it reads the manager's feed request
// only after the deadline. The guard must still stop the server, and the manager must get an error.
func TestDelayedGuardStillStopsTheServer(t *testing.T) {
	s := newServer(t)
	g := s.open(t)
	if _, _, err := arm(g); err != nil {
		t.Fatal(err)
	}
	pid := guardOf(t, s.dir)
	testkit.Freeze(t, pid)
	fed := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*span)
		defer cancel()
		fed <- g.Feed(ctx)
	}()
	<-time.After(span + span/10)
	if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if err := <-fed; !errors.Is(err, guard.ErrFired) {
		t.Errorf("the manager learns %v; want ErrFired", err)
	}
	s.ends(t)
}

func TestNextManagerTakesTheGuardOver(t *testing.T) {
	s := newServer(t)
	first := s.open(t)
	if _, _, err := arm(first); err != nil {
		t.Fatal(err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	next := s.open(t)
	if _, err := next.Arm(t.Context(), 10*span); err != nil {
		t.Fatal(err)
	}
	<-time.After(2 * span) // the first manager's deadline has passed
	s.lives(t)
	if err := next.Disarm(t.Context()); err != nil {
		t.Fatal(err)
	}
	if guarded(t, s.dir) {
		t.Error("the guard is still there")
	}
}

// TestDisarmedGuardExits verifies that the guard has exited when Disarm returns, even if it was
// left behind by a killed manager.
func TestDisarmedGuardExits(t *testing.T) {
	s := newServer(t)
	for range 10 {
		manager := s.manage(t)
		if err := manager.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = manager.Wait() // reports the kill as an error
		g := s.open(t)
		if err := g.Disarm(t.Context()); err != nil {
			t.Fatal(err)
		}
		if guarded(t, s.dir) {
			t.Fatal("the guard is still there")
		}
	}
	s.lives(t)
}

// TestNewestManagerRequestWins kills a manager right after it asks the guard to arm. The guard starts
// slowly and receives that request together with a request from the next manager. The newer request
// must win.
func TestNewestManagerRequestWins(t *testing.T) {
	for range 10 {
		s := newServer(t)
		l, err := net.ListenUnix("unix", &net.UnixAddr{Name: s.dir + ".run/guard", Net: "unix"})
		if err != nil {
			t.Fatal(err)
		}
		l.SetUnlinkOnClose(false)
		killed, err := net.Dial("unix", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		up, _ := monotime.Uptime()
		_, err = fmt.Fprintf(killed, `{"op":"arm","until":%d,"dataDir":%q}`, up+time.Minute, s.dir)
		if err := errors.Join(err, killed.Close()); err != nil {
			t.Fatal(err)
		}
		next, disarmed := s.open(t), make(chan error, 1)
		go func() { disarmed <- next.Disarm(t.Context()) }()
		file, err := l.File()
		if err != nil {
			t.Fatal(err)
		}
		late := exec.Command(os.Args[0])
		late.Args = []string{"gausskit-guard", s.dir}
		late.Env = append(os.Environ(), "GAUSSKIT_GUARD="+l.Addr().String(), "GORACE=atexit_sleep_ms=0")
		late.ExtraFiles = []*os.File{file}
		if err := errors.Join(late.Start(), file.Close(), l.Close()); err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- late.Wait() }()
		if err := <-disarmed; err != nil {
			t.Fatal(err)
		}
		select {
		case <-ended:
		case <-time.After(20 * time.Second):
			t.Fatal("the killed manager has armed the guard")
		}
	}
}

// guarded reports whether a guard is running for a directory.
func guarded(t *testing.T, dir string) bool { return guardOf(t, dir) != 0 }

// guardOf returns the PID of a directory's guard, or 0 if there is none.
func guardOf(t *testing.T, dir string) int {
	t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range all {
		text, err := os.ReadFile(name)
		if err == nil && string(text) == "gausskit-guard\x00"+dir+"\x00" {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			return pid
		}
	}
	return 0
}
