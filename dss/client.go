// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// Client is a connection to a DSS server through its library, libdssapi. Create one with [Open] or
// [OpenInProcess], and close it after use. It is safe for concurrent use.
//
// A call is interrupted when its context is done, when [ClientConfig.Timeout] expires, or when the
// server exits. It then returns an [*UnfinishedError].
type Client struct {
	s      *shared
	pinned *connection // set in a client that Pin created
}

// shared is the state common to a client and all pinned clients derived from it.
type shared struct {
	cfg   ClientConfig
	start func(context.Context) (dsscall.Caller, string, error) // nil for a library in this process, which has only one connection
	log   *logReader

	current  atomic.Pointer[connection]
	starting chan struct{} // holds one element while a connection is being started
	ended    sync.WaitGroup
	closed   atomic.Bool

	mu struct {
		sync.Mutex
		files map[*openFile]struct{}  // nil when the client is closed
		locks map[creation]*fileLocks // the write locks of the open files
	}
}

// connection represents the link between the DSS server and one process that has loaded the
// library. The connection lasts until that process or the DSS server exits. A handle is valid only
// within one connection.
type connection struct {
	dsscall.Caller
	number  uint64
	library string
	retired *atomic.Bool
}

// isClosed reports whether this connection accepts no more calls.
func (l *connection) isClosed() bool {
	if l.retired.Load() {
		return true
	}
	select {
	case <-l.Lost():
		return true
	default:
		return false
	}
}

// Open connects to a server. The library runs in a helper process started from cfg.Helper, because
// the library terminates its process when the server dies, and a process cannot reconnect to a
// restarted server. After such an exit, the next call starts a new helper and open files are
// reopened.
//
// Open fails if the server is unreachable. If the server stops later and comes back, the client
// reconnects. If the library is missing or cannot be loaded, the error matches [errors.ErrUnsupported].
func Open(ctx context.Context, cfg ClientConfig) (*Client, error) {
	cfg, err := cfg.withDefaults(false)
	if err != nil {
		return nil, err
	}
	c, err := newClient(cfg)
	if err != nil {
		return nil, err
	}
	command := dsscall.Command{Path: cfg.Helper.Path, Args: cfg.Helper.Args, Env: cfg.Helper.Env}
	c.s.start = func(ctx context.Context) (dsscall.Caller, string, error) {
		ctx, cancel := context.WithTimeout(ctx, cfg.StartTimeout)
		defer cancel()
		h, err := dsscall.StartHelper(ctx, command, cfg.settings(), cfg.Timeout, c.s.log.end())
		if err != nil {
			return nil, "", err
		}
		return h, h.Library, nil
	}
	return c.connect(ctx)
}

// OpenInProcess connects to a server with the library loaded into this process; pass dssapi.Load as
// load. It is intended for short-lived tools. If the server dies, the library silently terminates
// this process (_exit), and only a new process can reach a restarted server. A call that times out
// keeps its thread until the server responds. The library's settings are process-wide, so only one
// such client can exist at a time. If the library is missing or cannot be loaded, the error matches
// [errors.ErrUnsupported].
//
// Each call is handed to a library thread and back. [Client.Pin] avoids that cost.
func OpenInProcess(ctx context.Context, load Loader, cfg ClientConfig) (*Client, error) {
	cfg, err := cfg.withDefaults(true)
	if err != nil {
		return nil, err
	}
	if load == nil {
		return nil, errors.New("dss: OpenInProcess: a loader is required")
	}
	c, err := newClient(cfg)
	if err != nil {
		return nil, err
	}
	settings := cfg.settings()
	if end := c.s.log.end(); end != nil {
		settings.LogFD = int(end.Fd())
	}
	l := &loading{Settings: settings}
	if err := load(Loading{l}); err != nil {
		c.s.log.close()
		return nil, wrap("open", cfg.Server, err)
	}
	if l.Connect != nil {
		c.s.start = l.Connect
		return c.connect(ctx)
	}
	pool := dsscall.NewPool(l.Library, cfg.Threads, cfg.Timeout)
	c.s.current.Store(&connection{Caller: pool, number: 1, library: l.Version, retired: new(atomic.Bool)})
	return c.connect(ctx)
}

func newClient(cfg ClientConfig) (*Client, error) {
	c := &Client{s: &shared{cfg: cfg, starting: make(chan struct{}, 1)}}
	c.s.mu.files = map[*openFile]struct{}{}
	c.s.mu.locks = map[creation]*fileLocks{}
	if cfg.Log != nil {
		log, err := newLogReader(cfg.Log)
		if err != nil {
			return nil, wrap("open", cfg.Server, err)
		}
		c.s.log = log
	}
	return c, nil
}

// connect makes an initial call that all versions of the library support.
func (c *Client) connect(ctx context.Context) (*Client, error) {
	if _, err := c.do(ctx, "status", "", dsscall.Call{Op: dsscall.OpStatus}); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close closes the client and stops its helper process, releasing all its resources. Calls in
// progress are interrupted; if the library is loaded into this process, Close waits for them
// instead. Files that are still open are closed and listed in the error, which is a [*LeakError].
func (c *Client) Close() error {
	if c.pinned != nil {
		return nil // a pinned client does not own the connection
	}
	s := c.s
	if s.closed.Swap(true) {
		return nil
	}
	s.mu.Lock()
	files := s.mu.files
	s.mu.files = nil
	s.mu.Unlock()
	var leak LeakError
	for f := range files {
		leak.Paths = append(leak.Paths, f.path())
	}
	s.starting <- struct{}{} // anything waiting to start a connection will find the client closed
	defer func() { <-s.starting }()
	var err error
	if l := s.current.Load(); l != nil {
		err = l.Caller.Close()
	}
	s.ended.Wait()
	s.log.close()
	if leak.Paths != nil {
		slices.Sort(leak.Paths)
		err = errors.Join(err, &leak)
	}
	return err
}

// currentConnection returns the current connection, or starts a new one if the previous connection
// is closed.
func (c *Client) currentConnection(ctx context.Context) (*connection, error) {
	if c.pinned != nil && !c.pinned.isClosed() {
		return c.pinned, nil
	}
	s := c.s
	if l := s.current.Load(); l != nil && !l.isClosed() {
		return l, nil
	}
	select {
	case s.starting <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if s.closed.Load() {
		<-s.starting
		return nil, fs.ErrClosed
	}
	defer func() { <-s.starting }()
	last := s.current.Load()
	number := uint64(1)
	if last != nil {
		if !last.isClosed() {
			return last, nil
		}
		number = last.number + 1
	}
	caller, library, err := s.start(ctx)
	if err != nil {
		return nil, err
	}
	if last != nil {
		s.ended.Go(func() { _ = last.Caller.Close() }) // Close waits for the old connection's remaining calls
	}
	l := &connection{Caller: caller, number: number, library: library, retired: new(atomic.Bool)}
	s.current.Store(l)
	return l, nil
}

// retire ends a connection whose server is gone.
func (s *shared) retire(l *connection) {
	if s.start == nil {
		return // an in-process client has no other connection
	}
	l.retired.Store(true)
	if h, ok := l.Caller.(interface{ Kill() }); ok {
		h.Kill()
	}
}

// do makes a call that takes no file handle.
func (c *Client) do(ctx context.Context, op, path string, call dsscall.Call) (dsscall.Result, error) {
	for again := false; ; again = true {
		l, err := c.currentConnection(ctx)
		if err != nil {
			return dsscall.Result{}, wrap(op, path, err)
		}
		r, err := l.Call(ctx, call)
		if err == nil && !r.Failed {
			return r, nil
		}
		err, repeat := c.s.classify(l, op, path, call.Op, r, err)
		if !repeat || again {
			return r, err
		}
	}
}

// classify converts a failed call to an error. It also reports whether the call can be retried on a
// new connection. A retry is safe if the call never started or cannot have changed anything.
func (s *shared) classify(l *connection, op, path string, what dsscall.Op, r dsscall.Result, err error) (error, bool) {
	var lost *dsscall.LostError
	switch {
	case errors.As(err, &lost):
		ended := errors.Is(err, dsscall.ErrGone)
		reason := lost.Err
		if ended {
			reason = s.closeReason(reason)
		}
		return &UnfinishedError{Op: op, Path: path, Uncertain: what.Changes(), Ended: ended, Err: reason}, ended && !what.Changes()
	case errors.Is(err, dsscall.ErrGone):
		return &UnfinishedError{Op: op, Path: path, Ended: true, Err: s.closeReason(err)}, true
	case errors.Is(err, dsscall.ErrClosed) || err != nil && s.closed.Load():
		return wrap(op, path, fs.ErrClosed), false
	case err != nil:
		return wrap(op, path, err), false
	case r.Missing:
		return wrap(op, path, &missingError{r.Text}), false
	}
	e := NewError(op, path, Code(r.Code), r.Text)
	again := s.start != nil
	switch {
	case errors.Is(e, ErrServerRestarted):
		s.retire(l) // the request was not sent
		return e, again
	case errors.Is(e, ErrConnectionLost):
		s.retire(l)
		return &UnfinishedError{Op: op, Path: path, Uncertain: what.Changes(), Ended: true, Err: e}, again && !what.Changes()
	}
	return e, false
}

// closeReason adds ErrUnreachable to err if the server's socket does not accept connections. When
// the server is unreachable, some releases of the library exit silently, and others return an
// error.
func (s *shared) closeReason(err error) error {
	const timeout = 100 * time.Millisecond
	conn, derr := net.DialTimeout("unix", strings.TrimPrefix(s.cfg.Server, "UDS:"), timeout)
	if derr != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	conn.Close()
	return err
}

// missingError reports that the library lacks a function.
type missingError struct{ function string }

func (e *missingError) Error() string { return "the library has no function " + e.function }

func (e *missingError) Is(target error) bool { return target == errors.ErrUnsupported }

// Pin runs f with a client that has a dedicated library thread. If the library runs in process, f
// runs on that thread and calls the library directly, without switching threads. Those calls ignore
// their context and return when the library does, and their buffers should be aligned
// ([AlignedBuffer]). The pinned client must not be used by other goroutines or after f has
// returned. To use an already open file with the pinned client, call [File.On].
func (c *Client) Pin(ctx context.Context, f func(*Client) error) error {
	l, err := c.currentConnection(ctx)
	if err != nil {
		return wrap("pin", "", err)
	}
	ran := false
	err = l.Caller.Pin(ctx, func(caller dsscall.Caller) error {
		ran = true
		return f(&Client{s: c.s, pinned: &connection{Caller: caller, number: l.number, library: l.library, retired: l.retired}})
	})
	if err != nil && !ran {
		return wrap("pin", "", err)
	}
	return err
}

// AlignedBuffer allocates a buffer that reads and writes can use without copying, provided that the
// offset and length are also multiples of 512.
func AlignedBuffer(n int) []byte { return dsscall.Buffer(n) }

// Library returns the library's version, for example "5 (libdss.so ...)". The number is the API
// version.
func (c *Client) Library() string {
	if l := c.s.current.Load(); l != nil {
		return l.library
	}
	return ""
}

// HelperPID returns the process ID of the running helper, or 0 if there is none.
func (c *Client) HelperPID() int {
	if l := c.s.current.Load(); l != nil && !l.isClosed() {
		if h, ok := l.Caller.(*dsscall.Helper); ok {
			return h.PID
		}
	}
	return 0
}

// checkPaths rejects paths that the library would misread.
func checkPaths(op string, paths ...string) error {
	for _, p := range paths {
		switch {
		case len(p) == 0 || p[0] != '+':
			return reject(op, p, CodeBadPath, "a path must begin with + and the name of a volume group")
		case len(p) > dsscall.MaxText:
			return reject(op, p[:32]+"...", CodeBadPath, "a path must not exceed 1024 bytes")
		case slices.Contains([]byte(p), 0):
			return reject(op, p, CodeBadPath, "a path must not contain a NUL byte")
		}
	}
	return nil
}
