// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gausskit/gausskit/internal/engine/othermanager"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
)

const (
	// DefaultAnswerLimit is how long the store may take to answer a lock request.
	DefaultAnswerLimit = 3 * time.Second
	// MaxAnswerLimit is the maximum value of Config.AnswerLimit. It is one second below the client
	// library's 5 s timeout, after which the library would mistake the response for the answer to its
	// next request. The store gets less time if the request may already have been waiting, for
	// example after this process was paused or the client was idle.
	MaxAnswerLimit = 4 * time.Second
	// requestTimeout is the age after which a request is no longer answered.
	requestTimeout = 4500 * time.Millisecond

	// idleTimeout is how long the agent keeps a connection open without reading a message from it.
	// Clients send a heartbeat every second. The timeout is one second shorter than those of CM's
	// agent and client library, so an agent that was paused closes the connection instead of
	// answering an expired request. The client could mistake that answer for the response to a later
	// request.
	idleTimeout = 4 * time.Second
	// writeTimeout is the timeout for writing a message to a client.
	writeTimeout = time.Second

	maxSocketPath = 107 // maximum bytes in a Unix socket address
)

// ErrInUse means that another process is listening on the socket. This agent cannot run alongside a
// real cm_agent.
var ErrInUse = errors.New("cmagent: another process is listening on the socket")

// SocketPath returns the path at which the client library expects its agent.
func SocketPath(gausshome string) string { return filepath.Join(gausshome, "bin", "agent.socket") }

// Local is a resource instance that runs on this host and is served by the agent.
type Local struct {
	Group *Group
	ID    uint32 // the instance ID that the library's users pass to CmInit
}

// Config holds the settings of an [Agent].
type Config struct {
	Path        string // socket path, see SocketPath; at most 107 bytes
	Instances   []Local
	AnswerLimit time.Duration // store timeout for a lock request, at most MaxAnswerLimit; 0 means DefaultAnswerLimit
	Logger      *zap.Logger   // nil disables logging
	// TakenOver lets Listen replace the socket of a cm_agent that has exited, which the servers that it started keep open.
	// Set it only after ha.Admin.TakeOver has recorded the locks of those servers.
	TakenOver bool
}

func (c *Config) check() error {
	var bad []error
	if len(c.Path) == 0 || len(c.Path) > maxSocketPath {
		bad = append(bad, fmt.Errorf("cmagent: socket path %q has %d bytes, want 1 to %d", c.Path, len(c.Path), maxSocketPath))
	}
	if c.AnswerLimit < 0 || c.AnswerLimit > MaxAnswerLimit {
		bad = append(bad, fmt.Errorf("cmagent: AnswerLimit %v: want 0 to %v", c.AnswerLimit, MaxAnswerLimit))
	}
	if len(c.Instances) == 0 {
		bad = append(bad, errors.New("cmagent: no instances are configured"))
	}
	for i, l := range c.Instances {
		switch {
		case l.Group == nil:
			bad = append(bad, fmt.Errorf("cmagent: instance %d has no group", l.ID))
		case slices.ContainsFunc(c.Instances[:i], func(o Local) bool {
			return o.Group != nil && o.ID == l.ID && o.Group.resource == l.Group.resource
		}):
			bad = append(bad, fmt.Errorf("cmagent: %s: instance %d is listed twice", l.Group.resource, l.ID))
		}
	}
	return errors.Join(bad...)
}

// Client is a program that has connected and identified itself.
type Client struct {
	Resource string
	ID       uint32
}

// Agent serves the socket of one host. Create it with [Listen] and run it with [Agent.Serve].
type Agent struct {
	cfg    Config
	log    *zap.Logger
	socket *net.UnixListener
	lock   *os.File

	idleTimeout, requestTimeout time.Duration

	mu     sync.Mutex
	conns  map[*conn]bool
	latest map[*Group]State
}

// Listen creates the socket. Programs can then connect, but get no response until Serve runs.
// gaussdb gives up after 5 s without a response, so listen before starting it. A stale socket is
// replaced. If another process is listening, Listen returns ErrInUse.
//
// Only the socket's owner can connect. If this process is root, that is the owner of the socket's directory,
// which must therefore be the servers' user.
func Listen(cfg Config) (*Agent, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	if cfg.AnswerLimit == 0 {
		cfg.AnswerLimit = DefaultAnswerLimit
	}
	a := &Agent{cfg: cfg, log: cfg.Logger, idleTimeout: idleTimeout, requestTimeout: requestTimeout, conns: map[*conn]bool{}, latest: map[*Group]State{}}
	if a.log == nil {
		a.log = zap.NewNop()
	}
	var err error
	if a.lock, err = claim(cfg.Path, cfg.TakenOver); err != nil {
		return nil, err
	}
	if a.socket, err = net.ListenUnix("unix", &net.UnixAddr{Name: cfg.Path, Net: "unix"}); err == nil {
		if err = restrict(cfg.Path); err != nil {
			err = errors.Join(err, a.socket.Close())
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cmagent: listen: %w", err), a.lock.Close())
	}
	return a, nil
}

// restrict leaves a socket to the servers' own user, because any client can take locks.
func restrict(socket string) error {
	if err := os.Chmod(socket, 0o600); err != nil || os.Geteuid() != 0 {
		return err
	}
	dir, err := os.Stat(filepath.Dir(socket))
	if err != nil {
		return err
	}
	owner := atomicfile.OwnerOf(dir)
	if !owner.Set {
		return nil
	}
	if err := os.Lchown(socket+".lock", owner.UID, owner.GID); err != nil { // the next agent may not be root
		return err
	}
	return os.Lchown(socket, owner.UID, owner.GID)
}

// claim acquires the socket's lock file and removes any stale socket. Before the removal it checks
// that no other program is listening, because the real cm_agent ignores the lock file. The lock
// file is never removed, because two processes could then lock the old and the new file at once.
func claim(path string, takenOver bool) (*os.File, error) {
	f, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cmagent: listen: %w", err)
	}
	fail := func(err error) (*os.File, error) { return nil, errors.Join(err, f.Close()) }
	if err := filelock.Try(f); err != nil {
		return fail(fmt.Errorf("%w: %s", ErrInUse, path))
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	switch kind := new(othermanager.AgentWatch).Identify(ctx, path); {
	case kind == othermanager.NoAgent:
	case kind != othermanager.Orphaned:
		return fail(fmt.Errorf("%w: %s", ErrInUse, path))
	case !takenOver:
		return fail(fmt.Errorf("%w: %s: servers that CM has started are still running; stop them on all hosts, or migrate in shadow mode", ErrInUse, path))
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fail(fmt.Errorf("cmagent: listen: %w", err))
	}
	return f, nil
}

// Serve answers clients until ctx is done. It then closes their connections, removes the socket and
// returns nil. Call it only once. After it returns, clients keep their current instance list and
// role, and try to reconnect every 200 ms.
func (a *Agent) Serve(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	for _, g := range a.groups() {
		group.Go(func() error { a.follow(ctx, g); return nil })
	}
	group.Go(func() error {
		<-ctx.Done()
		return a.socket.Close()
	})
	group.Go(func() error {
		for {
			c, err := a.socket.AcceptUnix()
			switch {
			case ctx.Err() != nil:
				if err == nil {
					_ = c.Close()
				}
				return nil
			case err != nil:
				return fmt.Errorf("cmagent: accept: %w", err)
			}
			a.accept(ctx, group, c)
		}
	})
	err := group.Wait()
	return errors.Join(err, a.lock.Close())
}

// Close closes the socket and releases its lock file. Use it only if Serve is not running.
func (a *Agent) Close() error { return errors.Join(a.socket.Close(), a.lock.Close()) }

// Clients returns the connected clients that have identified themselves, sorted.
func (a *Agent) Clients() []Client {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []Client
	for c := range a.conns {
		if who, ok := c.served(); ok {
			out = append(out, Client{who.Group.resource, who.ID})
		}
	}
	slices.SortFunc(out, func(x, y Client) int {
		if x.Resource != y.Resource {
			if x.Resource < y.Resource {
				return -1
			}
			return 1
		}
		return int(x.ID) - int(y.ID)
	})
	return out
}

func (a *Agent) groups() []*Group {
	var out []*Group
	for _, l := range a.cfg.Instances {
		if !slices.Contains(out, l.Group) {
			out = append(out, l.Group)
		}
	}
	return out
}

// accept starts serving a client, unless the connection limit has been reached.
func (a *Agent) accept(ctx context.Context, group *errgroup.Group, socket *net.UnixConn) {
	c := &conn{agent: a, socket: socket, requests: make(chan request, 1)}
	a.mu.Lock()
	room := len(a.conns) < MaxClients
	if room {
		a.conns[c] = true
	}
	a.mu.Unlock()
	if !room {
		a.log.Warn("too many clients", zap.Int("most", MaxClients))
		_ = socket.Close()
		return
	}
	group.Go(func() error {
		err := c.serve(ctx)
		a.mu.Lock()
		delete(a.conns, c)
		a.mu.Unlock()
		level := zap.InfoLevel
		if _, known := c.known(); !known && errors.Is(err, io.EOF) { // a check of the socket
			level = zap.DebugLevel
		}
		a.log.Log(level, "client disconnected", zap.Stringer("client", c), zap.Error(err))
		return nil
	})
}

// follow tracks the latest state of a group and notifies its clients when the instance list
// changes. While the store sends no updates, clients keep their current list.
func (a *Agent) follow(ctx context.Context, g *Group) {
	var silent time.Time // time at which store updates stopped; used to log each outage and recovery only once
	for u := range g.watch(ctx) {
		switch {
		case u.err != nil && silent.IsZero():
			silent = time.Now()
			a.log.Warn("store updates were interrupted", zap.String("resource", g.resource), zap.Error(u.err))
		case u.err == nil && !silent.IsZero():
			a.log.Warn("store updates resumed", zap.String("resource", g.resource), zap.Duration("after", time.Since(silent)))
			silent = time.Time{}
		}
		if u.err != nil {
			continue
		}
		a.mu.Lock()
		old := a.latest[g]
		newer := u.state.Version > old.Version
		if newer {
			a.latest[g] = u.state
		}
		var report []*conn
		for c := range a.conns {
			if who, ok := c.known(); newer && ok && who.Group == g {
				report = append(report, c)
			}
		}
		a.mu.Unlock()
		for _, c := range report {
			c.send(listMessage(kindChange, g.resource, &u.state))
		}
	}
}

// list returns the group's latest known instance list.
func (a *Agent) list(g *Group) State {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.latest[g]
}

// local returns the local instance that a client's init message names.
func (a *Agent) local(m initMessage) (Local, bool) {
	for _, l := range a.cfg.Instances {
		if l.ID == m.instance && l.Group.resource == m.resource {
			return l, true
		}
	}
	return Local{}, false
}
