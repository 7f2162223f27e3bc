// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/gausskit/gausskit/plan"
)

// ErrBroken: the connection ended while a program ran, and nobody knows how that ended.
var ErrBroken = errors.New("sshexec: the connection broke")

// maxSessions is how many programs run over one connection at once: sshd's MaxSessions is
// 10, unless somebody changed it.
const maxSessions = 8

// Executor is a [plan.Executor] for other machines. Its methods may be called at the same
// time.
type Executor struct {
	login login

	mu       sync.Mutex
	closed   bool
	machines map[string]*machine
	running  sync.WaitGroup
}

var _ plan.Executor = (*Executor)(nil)

// New makes one. It reads the files, reports everything that is wrong, and connects to
// nobody. Close it at the end.
func New(c Config) (*Executor, error) {
	l, err := c.login()
	if err != nil {
		return nil, err
	}
	return &Executor{login: l, machines: map[string]*machine{}}, nil
}

// Close ends the connections, and waits until all that the Executor started has ended.
func (e *Executor) Close() error {
	e.mu.Lock()
	e.closed = true
	for _, m := range e.machines {
		m.drop(nil)
	}
	e.mu.Unlock()
	e.running.Wait()
	return nil
}

// Run implements [plan.Executor].
func (e *Executor) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	if host == "" {
		return plan.Local{}.Run(ctx, "", c)
	}
	fail := func(err error) error {
		return fmt.Errorf("sshexec: run %s on %s: %w", path.Base(c.Args[0]), host, err)
	}
	m, err := e.machine(host)
	if err != nil {
		return plan.Result{}, fail(err)
	}
	select {
	case m.free <- struct{}{}:
		defer func() { <-m.free }()
	case <-ctx.Done():
		return plan.Result{}, fail(context.Cause(ctx))
	}
	s, err := m.session(ctx)
	if err != nil {
		return plan.Result{}, fail(err)
	}
	m.sessions.Add(1)
	defer m.sessions.Add(-1)
	result, err := e.run(ctx, s, c)
	if err != nil {
		return plan.Result{}, fail(err)
	}
	return result, nil
}

func (e *Executor) run(ctx context.Context, s *ssh.Session, c plan.Command) (plan.Result, error) {
	var stdout, stderr bytes.Buffer
	s.Stdin, s.Stdout, s.Stderr = bytes.NewReader(c.Stdin), &stdout, &stderr
	ended := make(chan error, 1)
	if !e.start(func() {
		ended <- s.Run(plan.Quote(append(append([]string{"env"}, c.Env...), c.Args...)...))
		_ = s.Close() // the program has ended, or nobody can be told
	}) {
		return plan.Result{}, errors.Join(errClosed, s.Close())
	}
	select {
	case err := <-ended:
		return outcome(plan.Result{Stdout: stdout.Bytes(), Stderr: stderr.Bytes()}, err)
	case <-ctx.Done():
		// Over a connection that hangs, neither arrives: keep-alive ends that.
		e.start(func() { _ = errors.Join(s.Signal(ssh.SIGKILL), s.Close()) })
		return plan.Result{}, context.Cause(ctx)
	}
}

func outcome(r plan.Result, err error) (plan.Result, error) {
	var exit *ssh.ExitError
	switch {
	case err == nil:
		return r, nil
	case !errors.As(err, &exit):
		return plan.Result{}, fmt.Errorf("%w: %w", ErrBroken, err)
	case exit.Signal() != "":
		return plan.Result{}, fmt.Errorf("ended by signal %s", exit.Signal())
	}
	r.Exit = exit.ExitStatus()
	return r, nil
}

var errClosed = errors.New("the executor is closed")

// start runs f, and Close waits for its end; false when the Executor is closed.
func (e *Executor) start(f func()) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return false
	}
	e.running.Go(f)
	return true
}

func (e *Executor) machine(host string) (*machine, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, errClosed
	}
	m := e.machines[host]
	if m == nil {
		m = &machine{e: e, host: host, free: make(chan struct{}, maxSessions), connecting: make(chan struct{}, 1)}
		e.machines[host] = m
	}
	return m, nil
}

// machine is another machine and the connection to it, which is made when it is needed.
type machine struct {
	e          *Executor
	host       string
	free       chan struct{} // has one for each program that runs
	connecting chan struct{} // who has put one in may connect
	sessions   atomic.Int32  // that are open

	mu     sync.Mutex
	client *ssh.Client
}

// session begins one, over the connection that is there or a new one. Nothing has run
// before that, so a connection that turns out to be dead does no harm.
func (m *machine) session(ctx context.Context) (*ssh.Session, error) {
	select {
	case m.connecting <- struct{}{}:
		defer func() { <-m.connecting }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if old := m.current(); old != nil {
		s, err := m.awaitSession(ctx, old)
		if err == nil || ctx.Err() != nil || isRefusal(err) {
			return s, err
		}
		m.drop(old)
	}
	client, err := m.e.login.connect(ctx, m.host)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	m.client = client
	m.mu.Unlock()
	if !m.e.start(func() { m.keepAlive(client) }) {
		m.drop(client)
		return nil, errClosed
	}
	return client.NewSession()
}

// isRefusal reports whether the server has declined a session. It goes on serving the others.
func isRefusal(err error) bool {
	var refused *ssh.OpenChannelError
	return errors.As(err, &refused)
}

// awaitSession opens a session. When the server declines, as sshd does beyond MaxSessions, it tries
// again while other programs run, and for the login timeout after the last one has ended.
func (m *machine) awaitSession(ctx context.Context, client *ssh.Client) (*ssh.Session, error) {
	const pause = 50 * time.Millisecond
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for busy := time.Now(); ; {
		s, err := client.NewSession()
		if m.sessions.Load() > 0 {
			busy = time.Now()
		}
		if !isRefusal(err) || time.Since(busy) > m.e.login.Timeout {
			return s, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

func (m *machine) current() *ssh.Client {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.client
}

// drop ends a connection, or whatever there is when client is nil.
func (m *machine) drop(client *ssh.Client) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if client == nil {
		client = m.client
	}
	if client != nil {
		_ = client.Close() // it may be broken
	}
	if m.client == client {
		m.client = nil
	}
}

// keepAlive asks whether the machine is there until the connection ends, and ends it when
// there is no answer: a program over it would never be heard of again.
func (m *machine) keepAlive(client *ssh.Client) {
	gone := make(chan struct{})
	go func() { // ends with the connection, which this function ends at the latest
		defer close(gone)
		_ = client.Wait()
	}()
	defer func() { <-gone }()
	defer m.drop(client)
	answers := make(chan error, 1)
	next := time.NewTicker(m.e.login.KeepAlive)
	defer next.Stop()
	waiting := false
	for {
		select {
		case <-gone:
			return
		case err := <-answers:
			if waiting = false; err != nil {
				return
			}
		case <-next.C:
			if waiting {
				return
			}
			waiting = true
			go func() { // ends with the answer or the connection
				_, _, err := client.SendRequest("keepalive@openssh.com", true, nil)
				answers <- err
			}()
		}
	}
}
