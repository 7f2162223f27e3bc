// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"context"
	"errors"
	"fmt"
	"net/rpc"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
)

// envNode makes the test binary run as a node. Its value is the node ID.
const envNode = "GAUSSKIT_DCF_TEST_NODE"

// process is a node in a separate process, which can be killed. It receives commands through a pair
// of pipes.
type process struct {
	t     testing.TB
	id    int
	setup Setup
	cmd   *exec.Cmd
	*rpc.Client
}

// Setup is the part of a node's configuration that is sent to its process.
type Setup struct {
	Group                    dcf.Config
	Node                     int
	DataDir, LogDir, Library string
	Settings                 dcf.Settings
	Applied                  uint64
}

// pipes holds the read and write pipe ends that one process uses.
type pipes struct{ in, out *os.File }

func (p pipes) Read(b []byte) (int, error) { return p.in.Read(b) }

func (p pipes) Write(b []byte) (int, error) { return p.out.Write(b) }

func (p pipes) Close() error { return errors.Join(p.in.Close(), p.out.Close()) }

// launch starts the node's process. It can be called again after the process was killed.
func (p *process) launch() error {
	theirIn, ourOut, err := os.Pipe()
	if err != nil {
		return err
	}
	ourIn, theirOut, err := os.Pipe()
	if err != nil {
		return err
	}
	p.cmd = exec.Command(os.Args[0])
	p.cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d", envNode, p.id))
	p.cmd.ExtraFiles = []*os.File{theirIn, theirOut}
	p.cmd.Stderr = os.Stderr
	if err := p.cmd.Start(); err != nil {
		return err
	}
	p.Client = rpc.NewClient(pipes{ourIn, ourOut})
	err = errors.Join(theirIn.Close(), theirOut.Close())
	return errors.Join(err, p.Call("Member.Start", p.setup, new(int)))
}

// kill simulates a power failure, except that the operating system still flushes its cache.
func (p *process) kill() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait() // reports the kill as an error
	p.Client.Close()
	p.cmd = nil
}

// processes creates one process for each node of a group. The processes are killed when the test
// ends.
func processes(t testing.TB, group dcf.Config) []*process {
	t.Helper()
	var list []*process
	for _, n := range group.Nodes {
		cfg := configOf(t, group, 1)
		p := &process{t: t, id: n.ID, setup: Setup{group, n.ID, cfg.DataDir, cfg.LogDir, cfg.Library, cfg.Settings, 0}}
		list = append(list, p)
		t.Cleanup(p.kill)
	}
	return list
}

// launchAll starts the processes concurrently.
func launchAll(t testing.TB, list []*process) {
	t.Helper()
	done := make(chan error)
	for _, p := range list {
		go func() { done <- p.launch() }()
	}
	for range list {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
}

// Outcome is the result of a write.
type Outcome struct {
	Index uint64
	Kind  string // "", "not leader", "lost", "uncertain", or "other"
	Text  string
}

// Order is the argument of most methods of [Member].
type Order struct {
	Text  string
	Limit time.Duration
	Node  int
	Mode  dcf.RunMode
}

// Member is the RPC service of a node process.
type Member struct{ m *member }

// Start starts the node.
func (s *Member) Start(u Setup, _ *int) (err error) {
	s.m = &member{machine: newMachine()}
	s.m.Node, err = dcflog.Start(dcflog.Config{
		Group: u.Group, Node: u.Node, DataDir: u.DataDir, LogDir: u.LogDir, Library: u.Library, Settings: u.Settings,
		ElectionTimeout: time.Second, FileSize: 10 << 20, Applied: map[int]uint64{dcf.ServerStream: u.Applied}, Events: s.m.events(),
	})
	return err
}

// Write calls Log.Write.
func (s *Member) Write(o Order, out *Outcome) error { return o.outcome(s.m.log().Write, out) }

// Forward calls Log.Forward.
func (s *Member) Forward(o Order, out *Outcome) error { return o.outcome(s.m.log().Forward, out) }

// Barrier calls Log.Barrier.
func (s *Member) Barrier(o Order, out *Outcome) error {
	return o.outcome(func(ctx context.Context, _ []byte) (uint64, error) { return s.m.log().Barrier(ctx) }, out)
}

func (o Order) outcome(do func(context.Context, []byte) (uint64, error), out *Outcome) error {
	ctx, stop := context.WithTimeout(context.Background(), o.Limit)
	defer stop()
	index, err := do(ctx, []byte(o.Text))
	*out = Outcome{Index: index}
	for _, kind := range []struct {
		is   error
		name string
	}{{dcflog.ErrNotLeader, "not leader"}, {dcflog.ErrNotReady, "not leader"}, {dcflog.ErrLost, "lost"}, {dcflog.ErrUncertain, "uncertain"}} {
		if errors.Is(err, kind.is) {
			out.Kind = kind.name
		}
	}
	if err != nil {
		out.Text = err.Error()
		if out.Kind == "" {
			out.Kind = "other"
		}
	}
	return nil
}

// Info returns the result of Log.Info as text.
func (s *Member) Info(_ int, out *string) error {
	info, err := s.m.log().Info()
	*out = info.String()
	return err
}

// Entries returns the entries that the state machine has received.
func (s *Member) Entries(_ int, out *[]dcflog.Entry) error {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	*out = append([]dcflog.Entry{}, s.m.entries...)
	return nil
}

// SetRunMode calls Log.SetRunMode.
func (s *Member) SetRunMode(o Order, _ *int) error { return s.m.log().SetRunMode(o.Mode, o.Node) }

// AwaitWritable calls Log.AwaitWritable.
func (s *Member) AwaitWritable(o Order, _ *int) error {
	ctx, stop := context.WithTimeout(context.Background(), o.Limit)
	defer stop()
	return s.m.log().AwaitWritable(ctx)
}

// serve is the main function of a node process.
func serve() int {
	s := rpc.NewServer()
	if err := s.Register(&Member{}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	s.ServeConn(pipes{os.NewFile(3, "orders"), os.NewFile(4, "answers")}) // returns when the test ends
	return 0
}
