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
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Seen remembers which server process was last seen running in a data directory. This is needed
// because a server keeps accepting writes even if its directory is moved or hidden by a mount.
type Seen struct {
	Record string // file that lets a restarted manager find the server after the data directory has moved

	last     postmaster.Last
	recalled sync.Once
}

// Lost takes the processes found in the data directory and adds any previously seen server that is
// still running. Pass a nil dir if the directory does not exist. Lost returns the server's process
// ID (0 if none) and the IDs of any other processes. The astray result is true if the server is
// running in a directory that is no longer at the data directory's path.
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
		pid = lost[0]
		astray = true
		lost = lost[1:]
	}
	return pid, astray, append(others, lost...), nil
}

// FindWithoutDir finds the server process when the data directory is inaccessible; see postmaster.Last.
func (s *Seen) FindWithoutDir(why error, programs ...string) (pid int, others []int, err error) {
	s.recall()
	if pid, others, err = s.last.FindWithoutDir(why, programs...); err != nil {
		err = fmt.Errorf("cannot check for a running server: %w", err)
	}
	return pid, others, err
}

// recall loads the file at s.Record, unless it has already been loaded.
func (s *Seen) recall() {
	s.recalled.Do(func() {
		text, _ := os.ReadFile(s.Record) // absent before the first start
		if server, origin, _ := strings.Cut(string(text), "\n"); !s.copiedFrom(origin) {
			s.last.Recall(server)
		}
	})
}

// copiedFrom reports whether the record was written at another path that still exists. It then describes
// another member's server.
func (s *Seen) copiedFrom(origin string) bool {
	original, err := os.Stat(origin)
	own, ownErr := os.Stat(s.Record)
	return err == nil && ownErr == nil && !os.SameFile(original, own)
}

// Remember saves the identity of the server running in dir. It writes the file only if the identity
// has changed. The file is needed only if the directory is later moved.
func (s *Seen) Remember(dir os.FileInfo, pid int, write func(path, text string) error) error {
	s.last.Saw(pid, dir)
	record := s.last.Record()
	if old, err := os.ReadFile(s.Record); record == "" || err == nil && string(old) == record+s.Record {
		return nil
	}
	return write(s.Record, record+s.Record)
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

// PortTaken reports whether a program is already listening on a port. Other bind errors are
// ignored, because the server reports them when it starts.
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
