// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/plan/sshexec"
)

func open(t *testing.T, c sshexec.Config) *sshexec.Executor {
	t.Helper()
	e, err := sshexec.New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func TestRun(t *testing.T) {
	s, c := start(t)
	e := open(t, c)
	for _, tt := range []struct {
		command plan.Command
		want    plan.Result
	}{
		{plan.Command{Args: []string{"echo", "a b", "$HOME", "it's"}}, plan.Result{Stdout: []byte("a b $HOME it's\n")}},
		{plan.Command{Args: []string{"sh", "-c", `echo "$X" >&2; exit 7`}, Env: []string{"X=1 2"}}, plan.Result{Exit: 7, Stderr: []byte("1 2\n")}},
		{plan.Command{Args: []string{"sh", "-c", "exit 255"}}, plan.Result{Exit: 255}},
		{plan.Command{Args: []string{"wc", "-c"}, Stdin: []byte("Secret_4U")}, plan.Result{Stdout: []byte("9\n")}},
		{plan.Command{Args: []string{"no-such-program"}}, plan.Result{Exit: 127}},
	} {
		got, err := e.Run(t.Context(), s.address, tt.command)
		if tt.want.Exit == 127 {
			got.Stderr = nil // the message depends on the system
		}
		if err != nil || got.Exit != tt.want.Exit || string(got.Stdout) != string(tt.want.Stdout) || string(got.Stderr) != string(tt.want.Stderr) {
			t.Errorf("Run(%q) = %d, %q, %q, %v; want %d, %q, %q", tt.command.Args, got.Exit, got.Stdout, got.Stderr, err, tt.want.Exit, tt.want.Stdout, tt.want.Stderr)
		}
	}
	if n := s.logins.Load(); n != 1 {
		t.Errorf("it logged in %d times", n)
	}
	if all := strings.Join(s.commands, "\n"); strings.Contains(all, "Secret_4U") {
		t.Errorf("a secret is in %s", all)
	}
	if got, err := e.Run(t.Context(), "", plan.Command{Args: []string{"echo", "here"}}); err != nil || string(got.Stdout) != "here\n" {
		t.Errorf("on this machine: %q, %v; want string(got.Stdout) = \"here\\n\" and no error", got.Stdout, err)
	}
}

// TestPlanRunsOnTwoMachines runs steps on two machines concurrently, through a runner.
func TestPlanRunsOnTwoMachines(t *testing.T) {
	s1, c1 := start(t)
	s2, c2 := start(t)
	c1.KnownHosts, c1.Keys = append(c1.KnownHosts, c2.KnownHosts...), append(c1.Keys, c2.Keys...)
	dir := t.TempDir()
	p := plan.Plan{Name: "meet"}
	for i, host := range []string{s1.address, "omm@" + s2.address} {
		// Each step waits for the file that the other step creates. Each also checks for its own
		// file, because otherwise its checks could pass before it runs and it would be skipped.
		mine, other := filepath.Join(dir, string(rune('a'+i))), filepath.Join(dir, string(rune('b'-i)))
		p.Steps = append(p.Steps, plan.Step{Name: host, Host: host, Together: i > 0,
			Do: []plan.Op{plan.File{Path: mine, Perm: 0o600}},
			After: []plan.Check{
				{What: "its own is there", Look: plan.Exists{Path: mine}},
				{What: "the other one is there", Look: plan.Exists{Path: other}, Within: time.Minute},
			}})
	}
	r := plan.Runner{Plan: p, Exec: open(t, c1), Store: new(plan.MemoryStore), Parallel: 2, Poll: 10 * time.Millisecond}
	if err := r.Run(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestManyConcurrentCommands runs many commands on a machine that allows only a few programs per
// connection.
func TestManyConcurrentCommands(t *testing.T) {
	s, c := start(t)
	e := open(t, c)
	var all sync.WaitGroup
	for range 30 {
		all.Go(func() {
			if r, err := e.Run(t.Context(), s.address, plan.Command{Args: []string{"true"}}); err != nil || r.Exit != 0 {
				t.Errorf("Run(true) = %+v, %v; want exit status 0", r, err)
			}
		})
	}
	all.Wait()
	if n := s.logins.Load(); n != 1 {
		t.Errorf("it logged in %d times", n)
	}
}

// begun waits until the program has written its file.
func begun(t *testing.T, file string) {
	t.Helper()
	for ; t.Context().Err() == nil; runtime.Gosched() {
		if _, err := os.Stat(file); err == nil {
			return
		}
	}
}

func TestBrokenConnection(t *testing.T) {
	s, c := start(t)
	e := open(t, c)
	file := filepath.Join(t.TempDir(), "begun")
	sleep := plan.Command{Args: []string{"sh", "-c", "touch " + file + "; exec sleep 600"}}
	go func() { begun(t, file); s.cut() }()
	if r, err := e.Run(t.Context(), s.address, sleep); !errors.Is(err, sshexec.ErrBroken) {
		t.Errorf("cut while it ran: %+v, %v", r, err)
	}
	// A command that had not started is retried over a new connection.
	if _, err := e.Run(t.Context(), s.address, plan.Command{Args: []string{"true"}}); err != nil {
		t.Error(err)
	}
	if n := s.logins.Load(); n != 2 {
		t.Errorf("it logged in %d times", n)
	}
}

// TestUnresponsiveConnectionIsDropped verifies that the executor drops a connection that stays open
// but stops responding.
func TestUnresponsiveConnectionIsDropped(t *testing.T) {
	s, c := start(t)
	c.KeepAlive = 50 * time.Millisecond
	s.deaf.Store(true)
	if r, err := open(t, c).Run(t.Context(), s.address, plan.Command{Args: []string{"sleep", "600"}}); !errors.Is(err, sshexec.ErrBroken) {
		t.Errorf("Run on an unresponsive connection = %+v, %v; want ErrBroken", r, err)
	}
}

func TestCancelStopsTheProgram(t *testing.T) {
	s, c := start(t)
	e := open(t, c)
	file := filepath.Join(t.TempDir(), "begun")
	ctx, cancel := context.WithCancel(t.Context())
	go func() { begun(t, file); cancel() }()
	if r, err := e.Run(ctx, s.address, plan.Command{Args: []string{"sh", "-c", "touch " + file + "; exec sleep 600"}}); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled Run = %+v, %v; want context.Canceled", r, err)
	}
	if err := e.Close(); err != nil { // waits for the session's end
		t.Error(err)
	}
	if _, err := e.Run(t.Context(), s.address, plan.Command{Args: []string{"true"}}); err == nil {
		t.Error("a closed executor runs programs")
	}
}

// TestUnknownHostGetsNoCommand verifies that no command is sent to an unknown host, regardless of
// the host keys that it presents.
func TestUnknownHostGetsNoCommand(t *testing.T) {
	s, c := start(t)
	other, _ := start(t)
	for name, tt := range map[string]struct{ line, want string }{
		"unknown":    {knownhosts.Line([]string{"192.0.2.1"}, s.host), "the host key is not in "},
		"another":    {knownhosts.Line([]string{s.address}, other.host), "the host was replaced or reinstalled; see "},
		"same as me": {knownhosts.Line([]string{s.address}, s.host), ""},
	} {
		file := filepath.Join(t.TempDir(), "known")
		if err := os.WriteFile(file, []byte(tt.line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.KnownHosts = []string{file}
		before := s.logins.Load()
		_, err := open(t, c).Run(t.Context(), s.address, plan.Command{Args: []string{"true"}})
		if (err != nil) != (tt.want != "") || err != nil && !strings.Contains(err.Error(), tt.want+file) {
			t.Errorf("%s: Run = %v, want an error with %q and the file (none if that is empty)", name, err, tt.want)
		}
		if tt.want != "" && s.logins.Load() != before {
			t.Errorf("%s: it logged in", name)
		}
	}
}

func TestLoginThroughAnAgent(t *testing.T) {
	s, c := start(t)
	text, err := os.ReadFile(c.Keys[0])
	if err != nil {
		t.Fatal(err)
	}
	key, err := ssh.ParseRawPrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}
	ring := agent.NewKeyring()
	if err := ring.Add(agent.AddedKey{PrivateKey: key}); err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "agent") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	c.Keys, c.Agent = nil, filepath.Join(dir, "s")
	if _, err := open(t, c).Run(t.Context(), s.address, plan.Command{Args: []string{"true"}}); err == nil || !strings.Contains(err.Error(), "agent "+c.Agent) {
		t.Errorf("no agent: %v", err)
	}
	l, err := net.Listen("unix", c.Agent)
	if err != nil {
		t.Fatal(err)
	}
	var served sync.WaitGroup
	served.Go(func() {
		if conn, err := l.Accept(); err == nil {
			_ = agent.ServeAgent(ring, conn)
			_ = conn.Close()
		}
	})
	if _, err := open(t, c).Run(t.Context(), s.address, plan.Command{Args: []string{"true"}}); err != nil {
		t.Error(err)
	}
	_ = l.Close()
	served.Wait()
}

func TestConfig(t *testing.T) {
	_, err := sshexec.New(sshexec.Config{KeepAlive: -1, Keys: []string{"/no/key"}})
	for _, want := range []string{"User: ", "KeepAlive: ", "KnownHosts: ", "Keys: open /no/key"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("no %q in %v", want, err)
		}
	}
}
