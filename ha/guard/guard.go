// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

var (
	// ErrUnsupported means that the guard cannot find a server's processes on this operating
	// system.
	ErrUnsupported = errors.New("guard: not supported on this operating system")
	// ErrFired means that the guard was not fed in time and killed the server.
	ErrFired = errors.New("guard: the guard was not reset in time, so it killed the server")
	// ErrLate means that the deadline for arming or feeding the guard had passed.
	ErrLate = errors.New("guard: cannot arm or reset the guard: too little time remains before the deadline")

	errRefused = errors.New("refused")
)

// Command describes how to start this program as a guard process. [Helper] returns it.
type Command struct {
	path string
}

// Config holds the settings of a [Guard].
type Config struct {
	Helper  Command // required; the result of Helper
	DataDir string  // required; the server's data directory, absolute
	// RunDir holds the guard's socket and its log, guard.log, which records when the guard killed a
	// server. Default DataDir + ".run", the same directory that the database engines use.
	RunDir string
	// Device is the machine's watchdog, which is armed, fed and disarmed along with the guard. May
	// be nil.
	Device Device
}

// Device is a watchdog with the methods of ha.Watchdog.
type Device interface {
	// Arm starts the watchdog and returns the longest time that the watchdog can take to fire after
	// it was last fed.
	Arm(ctx context.Context, within time.Duration) (time.Duration, error)
	// Feed restarts the watchdog's timer.
	Feed(ctx context.Context) error
	// Disarm stops the watchdog.
	Disarm(ctx context.Context) error
}

// Guard is the node's handle on a guard process. It implements ha.Watchdog.
type Guard struct {
	cfg Config

	mu   sync.Mutex
	conn net.Conn      // nil while disconnected
	span time.Duration // the guard kills the server within this time after the last Feed
	pid  int           // PID of the most recently started guard, or 0

	server int // PID from the guard's last response; an earlier manager may have started that guard
}

var _ Device = (*Guard)(nil)

// New validates the configuration. The guard process starts when it is first armed.
func New(cfg Config) (*Guard, error) {
	if _, ok := monotime.Uptime(); !ok || !postmaster.CanScan {
		return nil, ErrUnsupported
	}
	var problems []error
	if cfg.Helper.path == "" {
		problems = append(problems, errors.New("guard: Helper is missing: call guard.Helper at the beginning of main"))
	}
	if !filepath.IsAbs(cfg.DataDir) {
		problems = append(problems, fmt.Errorf("guard: DataDir %q: want an absolute path", cfg.DataDir))
	}
	if cfg.RunDir == "" {
		cfg.RunDir = filepath.Clean(cfg.DataDir) + ".run"
	}
	if !filepath.IsAbs(cfg.RunDir) {
		problems = append(problems, fmt.Errorf("guard: RunDir %q: want an absolute path", cfg.RunDir))
	}
	g := &Guard{cfg: cfg}
	if len(g.socket()) > maxSocket {
		problems = append(problems, fmt.Errorf("guard: RunDir %q is too long: a socket path can have at most %d bytes", cfg.RunDir, maxSocket))
	}
	if err := errors.Join(problems...); err != nil {
		return nil, err
	}
	return g, nil
}

const maxSocket = 107 // unix(7)

// exitsImmediately keeps programs built with the race detector from sleeping for a second before
// they exit.
const exitsImmediately = "GORACE=atexit_sleep_ms=0"

func (g *Guard) socket() string { return filepath.Join(g.cfg.RunDir, "guard") }

// slack returns the part of the timeout that is reserved for killing the server.
func slack(within time.Duration) time.Duration { return max(within/10, 150*time.Millisecond) }

// Arm starts the guard if it is not running, and sets its timeout.
func (g *Guard) Arm(ctx context.Context, within time.Duration) (time.Duration, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if within < 2*slack(within) {
		return 0, fmt.Errorf("guard: a timeout of %v leaves too little time to kill the server", within)
	}
	if g.cfg.Device != nil {
		span, err := g.cfg.Device.Arm(ctx, within)
		if err != nil {
			return 0, err
		}
		within = min(within, span)
	}
	g.span = within
	return within, g.set(ctx, opArm)
}

// Feed restarts the guard's timer. A guard that has exited is replaced.
func (g *Guard) Feed(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.cfg.Device != nil {
		if err := g.cfg.Device.Feed(ctx); err != nil {
			return err
		}
	}
	return g.set(ctx, opFeed)
}

// set sends the guard a new deadline, measured in system uptime. It reads the uptime before
// checking the context's deadline, so that a freeze of this process cannot extend the time for
// which the server may run.
func (g *Guard) set(ctx context.Context, op string) error {
	now, _ := monotime.Uptime()
	if end, ok := ctx.Deadline(); ctx.Err() != nil || ok && (time.Now().After(end) || time.Now().Round(0).After(end.Round(0))) {
		return ErrLate // the wall clock is checked too, because the monotonic clock stops during suspend
	}
	return g.request(ctx, message{Op: op, Until: now + g.span - slack(g.span), DataDir: g.cfg.DataDir}, true)
}

// Disarm lets the server run unguarded. The guard then exits.
func (g *Guard) Disarm(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	err := g.request(ctx, message{Op: opDisarm}, false)
	if g.cfg.Device != nil {
		err = errors.Join(err, g.cfg.Device.Disarm(ctx))
	}
	if err == nil {
		g.shutDown(ctx)
	}
	return err
}

// shutDown disconnects and waits briefly for the guard to exit, so that no guard is left behind if
// the current process exits next.
func (g *Guard) shutDown(ctx context.Context) {
	const timeout = time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if c, ok := g.conn.(*net.UnixConn); ok && c.CloseWrite() == nil {
		end, _ := ctx.Deadline()
		_ = c.SetReadDeadline(end)
		_, _ = c.Read(make([]byte, 1)) // wait for the guard to close its side
	}
	if g.server != 0 && postmaster.WaitGone(ctx, g.server) == nil {
		g.server = 0
	}
	g.disconnect()
}

// Close disconnects without stopping the guard. An armed guard keeps running until its deadline
// passes or the next manager adopts it.
func (g *Guard) Close() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.disconnect()
	return nil
}

func (g *Guard) disconnect() {
	if g.conn != nil {
		_ = g.conn.Close()
		g.conn = nil
	}
	g.reap()
}

// reap collects the exit status of a guard that has exited.
func (g *Guard) reap() {
	if g.pid != 0 {
		if ended, _ := command.Reap("guard", g.pid); ended {
			g.pid = 0
		}
	}
}

// request sends a message and waits for the response. It retries if the previous guard has exited.
func (g *Guard) request(ctx context.Context, m message, start bool) error {
	err := g.try(ctx, m, start)
	for range 5 { // an exiting guard still accepts connections for a moment
		if err == nil || g.conn != nil || errors.Is(err, errRefused) || ctx.Err() != nil {
			break
		}
		time.Sleep(5 * time.Millisecond)
		err = g.try(ctx, m, start)
	}
	return err
}

func (g *Guard) try(ctx context.Context, m message, start bool) error {
	if g.conn == nil {
		if err := g.connect(ctx, start); err != nil || g.conn == nil {
			return err // it is not an error if there is no guard to disarm
		}
	}
	end, ok := ctx.Deadline()
	if !ok {
		end = time.Now().Add(time.Second)
	}
	conn := g.conn
	err := conn.SetDeadline(end)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	var a answer
	if err == nil {
		err = json.NewEncoder(conn).Encode(m)
	}
	if err == nil {
		err = json.NewDecoder(conn).Decode(&a)
	}
	switch {
	case err != nil:
		_ = conn.Close()
		g.conn = nil
		return fmt.Errorf("guard: %s: %w", m.Op, err)
	case a.Fired:
		return ErrFired
	case a.Error != "":
		g.disconnect() // reconnect next time, because the guard obeys its newest connection
		return fmt.Errorf("guard: %s: %w: %s", m.Op, errRefused, a.Error)
	}
	g.server = a.PID
	return nil
}

// connect connects to the guard of an earlier manager, or starts a new one.
func (g *Guard) connect(ctx context.Context, start bool) error {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", g.socket())
	if err == nil {
		g.conn = conn
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("guard: %w", err)
	}
	if !start {
		return nil
	}
	if err := g.start(); err != nil {
		return fmt.Errorf("guard: cannot start the guard process: %w", err)
	}
	if g.conn, err = d.DialContext(ctx, "unix", g.socket()); err != nil {
		return fmt.Errorf("guard: %w", err)
	}
	return nil
}

// start launches a guard process. It creates the listening socket first, so that the manager can
// connect immediately.
func (g *Guard) start() error {
	g.reap()
	if err := os.Remove(g.socket()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: g.socket(), Net: "unix"})
	if err != nil {
		return err
	}
	l.SetUnlinkOnClose(false)
	defer l.Close()
	if err := os.Chmod(g.socket(), 0o600); err != nil {
		return err
	}
	listening, err := l.File()
	if err != nil {
		return err
	}
	defer listening.Close()
	log, err := os.OpenFile(filepath.Join(g.cfg.RunDir, "guard.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	null, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	defer null.Close()
	p, err := os.StartProcess(g.cfg.Helper.path, []string{"gausskit-guard", g.cfg.DataDir}, &os.ProcAttr{
		Dir: "/", Env: []string{variable + "=" + g.socket(), exitsImmediately}, Files: []*os.File{null, log, log, listening},
		Sys: &syscall.SysProcAttr{Setsid: true},
	})
	if err != nil {
		return err
	}
	g.pid = p.Pid
	return p.Release()
}
