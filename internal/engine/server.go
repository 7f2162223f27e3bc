// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// Seen tracks the server last seen on a data directory. That server keeps running and accepting
// writes if its directory is moved or mounted over.
type Seen struct {
	Record string // file that identifies the server to the next manager, in case the data directory is moved

	last     postmaster.Last
	recalled sync.Once
}

// Lost adds previously seen servers to the processes found in the data directory dir. The argument
// is nil if that directory does not exist. Lost returns the server's process ID (0 if none) and any
// other processes. The astray result means that the server's directory is no longer the data
// directory.
func (s *Seen) Lost(dir os.FileInfo, pid int, others []int, programs ...string) (_ int, astray bool, _ []int, err error) {
	s.recall()
	if pid != 0 && dir != nil {
		s.last.Saw(pid, dir)
	}
	lost, err := s.last.Astray(dir, programs...)
	if err != nil {
		return 0, false, nil, fmt.Errorf("cannot check whether a server is still running in a moved data directory: %w", err)
	}
	if pid == 0 && len(lost) > 0 {
		pid, astray, lost = lost[0], true, lost[1:]
	}
	return pid, astray, append(others, lost...), nil
}

// Blind finds the server of an inaccessible data directory; see postmaster.Last.
func (s *Seen) Blind(why error, programs ...string) (pid int, others []int, err error) {
	s.recall()
	if pid, others, err = s.last.Blind(why, programs...); err != nil {
		err = fmt.Errorf("cannot check for a running server: %w", err)
	}
	return pid, others, err
}

// recall reads the file, once.
func (s *Seen) recall() {
	s.recalled.Do(func() {
		if text, err := os.ReadFile(s.Record); err == nil {
			s.last.Recall(string(text))
		}
	})
}

// Remember records which server runs in dir, rewriting the file only if it differs. The record
// matters only if the directory is later moved.
func (s *Seen) Remember(dir os.FileInfo, pid int, write func(path, text string) error) error {
	s.last.Saw(pid, dir)
	record := s.last.Record()
	if old, err := os.ReadFile(s.Record); record == "" || err == nil && string(old) == record {
		return nil
	}
	return write(s.Record, record)
}

// Claim locks a file in the run directory, creating the directory if necessary.
func Claim(ctx context.Context, claim *postmaster.Claim, path string, owner atomicfile.Owner) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	if err := MakeDir(filepath.Dir(path), owner); err != nil {
		return "", err
	}
	id, err := claim.Take(ctx, path, owner)
	if errors.Is(err, postmaster.ErrHeld) {
		err = fmt.Errorf("%w: %w", ha.ErrClaimed, err)
	}
	return id, err
}

// StopSignal returns the signal for a stop mode.
func StopSignal(how ha.StopMode) (syscall.Signal, error) {
	switch how {
	case ha.StopFast:
		return syscall.SIGINT, nil
	case ha.StopImmediate:
		return syscall.SIGQUIT, nil
	case ha.StopKill:
		return syscall.SIGKILL, nil
	}
	return 0, fmt.Errorf("%v: unknown stop mode", how)
}

// PortTaken reports whether a program is already listening on a port. An address that cannot be
// bound for another reason is left for the server to report.
func PortTaken(ctx context.Context, host string, port int) (bool, error) {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err == nil {
		return false, l.Close()
	}
	return errors.Is(err, syscall.EADDRINUSE), nil
}

var errOneOnly = errors.New("a second connection is not allowed")

// OneConnection prevents cfg from dialing again once done has been called. By default, pgx opens a
// second connection to cancel an unanswered query.
func OneConnection(cfg *pgconn.Config) (done func()) {
	var connected atomic.Bool
	dial := cfg.DialFunc
	cfg.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if connected.Load() {
			return nil, errOneOnly
		}
		return dial(ctx, network, addr)
	}
	return func() { connected.Store(true) }
}
