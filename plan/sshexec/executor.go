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

// ErrBroken means that the connection was lost while a program was running, so its outcome is
// unknown.
var ErrBroken = errors.New("sshexec: connection lost")

// maxSessions limits the concurrent programs on one connection. The default MaxSessions of sshd is
// 10.
const maxSessions = 8

// Executor is a [plan.Executor] for remote machines. It is safe for concurrent use.
type Executor struct {
	login login

	mu       sync.Mutex
	closed   bool
	machines map[string]*machine
	running  sync.WaitGroup
}

var _ plan.Executor = (*Executor)(nil)

// New returns an Executor. It reads the files and reports every configuration error, but does not
// connect yet. The caller must call Close.
func New(c Config) (*Executor, error) {
	l, err := c.login()
	if err != nil {
		return nil, err
	}
	return &Executor{login: l, machines: map[string]*machine{}}, nil
}

// Close closes the connections and waits for all of the Executor's goroutines to exit.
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
		return fmt.Errorf("sshexec: cannot run %s on %s: %w", path.Base(c.Args[0]), host, err)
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
	s.Stdin = bytes.NewReader(c.Stdin)
	s.Stdout = &stdout
	s.Stderr = &stderr
	ended := make(chan error, 1)
	if !e.start(func() {
		ended <- s.Run(plan.Quote(append(append([]string{"env"}, c.Env...), c.Args...)...))
		_ = s.Close() // the program has exited, or the connection is lost
	}) {
		return plan.Result{}, errors.Join(errClosed, s.Close())
	}
	select {
	case err := <-ended:
		return outcome(plan.Result{Stdout: stdout.Bytes(), Stderr: stderr.Bytes()}, err)
	case <-ctx.Done():
		// On a hung connection, neither request reaches the server. The keep-alive check then
		// closes the connection.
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
		return plan.Result{}, fmt.Errorf("terminated by signal %s", exit.Signal())
	}
	r.Exit = exit.ExitStatus()
	return r, nil
}

var errClosed = errors.New("the executor is closed")

// start runs f in a goroutine that Close waits for. It returns false if the Executor is closed.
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

// machine is a remote machine and its connection, which is opened on demand.
type machine struct {
	e          *Executor
	host       string
	free       chan struct{} // semaphore with one token per running program
	connecting chan struct{} // mutex that is held while connecting
	sessions   atomic.Int32  // number of open sessions

	mu     sync.Mutex
	client *ssh.Client
}

// session opens a session on the existing connection or on a new one. No program has run yet, so it
// is safe to reconnect if the connection turns out to be dead.
func (m *machine) session(ctx context.Context) (*ssh.Session, error) {
	select {
	case m.connecting <- struct{}{}:
		defer func() { <-m.connecting }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if old := m.current(); old != nil {
		s, err := m.awaitSession(ctx, old)
		if err == nil || ctx.Err() != nil || isRejection(err) {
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

// isRejection reports whether the server refused to open a session. Other sessions on the
// connection are unaffected by such an error.
func isRejection(err error) bool {
	var refused *ssh.OpenChannelError
	return errors.As(err, &refused)
}

// awaitSession opens a session and retries if the server refuses, as sshd does when MaxSessions is
// reached. It retries for as long as other programs are running on the connection, and after that
// until the login timeout expires.
func (m *machine) awaitSession(ctx context.Context, client *ssh.Client) (*ssh.Session, error) {
	const pause = 50 * time.Millisecond
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for busy := time.Now(); ; {
		s, err := client.NewSession()
		if m.sessions.Load() > 0 {
			busy = time.Now()
		}
		if !isRejection(err) || time.Since(busy) > m.e.login.Timeout {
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

// drop closes client, or the current connection if client is nil.
func (m *machine) drop(client *ssh.Client) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if client == nil {
		client = m.client
	}
	if client != nil {
		_ = client.Close() // the connection may already be broken
	}
	if m.client == client {
		m.client = nil
	}
}

// keepAlive sends keep-alive requests until the connection closes, and closes the connection if a
// request goes unanswered. Otherwise callers would wait forever for the programs on that
// connection.
func (m *machine) keepAlive(client *ssh.Client) {
	gone := make(chan struct{})
	go func() { // exits when the connection closes, at the latest when this function returns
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
			waiting = false
			if err != nil {
				return
			}
		case <-next.C:
			if waiting {
				return
			}
			waiting = true
			go func() { // exits when the response arrives or the connection closes
				_, _, err := client.SendRequest("keepalive@openssh.com", true, nil)
				answers <- err
			}()
		}
	}
}
