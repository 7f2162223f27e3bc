// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/postmaster"
)

const pidFileName = "postmaster.pid"

// serverPrograms are the names that a server's processes have.
func serverPrograms() []string { return []string{"postgres", "postmaster"} }

// server is the processes that run on the data directory, whoever started
// them.
type server struct {
	pid    int     // of the postmaster; 0 when there is none
	file   pidFile // what postmaster.pid says, if it is about this postmaster
	others []int   // processes without a postmaster that the pid file knows
	astray bool    // the postmaster works in what was the data directory once
	blind  error   // why the data directory cannot be looked at; nil when it can
}

// runs reports whether any process can still write.
func (s server) runs() bool { return s.pid != 0 || len(s.others) > 0 }

// find looks for the processes of the data directory. The pid file is believed
// only when its process lives and works in this directory: files go stale and
// pids are used again. Children that outlive a killed postmaster, and one that
// has not written its file yet, are found by their working directory; they
// cannot be told from each other, a child has its parent's title at first.
//
// A server that was seen once is looked for by its process, too: it goes on when
// its directory is moved or mounted over. What cannot be looked at is an error,
// never "no server".
func (e *Engine) find() (server, error) {
	e.reap()
	dir, err := os.Stat(e.cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		dir, err = nil, nil
	}
	if err != nil {
		return e.findBlind(err)
	}
	var srv server
	if dir != nil {
		if srv, err = e.findIn(dir); err != nil {
			return server{}, fmt.Errorf("whether a server runs: %w", err)
		}
	}
	srv.pid, srv.astray, srv.others, err = e.seen.Lost(dir, srv.pid, srv.others, serverPrograms()...)
	return srv, err
}

// findBlind is find for a directory that cannot be looked at.
func (e *Engine) findBlind(why error) (server, error) {
	pid, others, err := e.seen.Blind(why, serverPrograms()...)
	return server{pid: pid, others: others, astray: pid != 0, blind: why}, err
}

func (e *Engine) findIn(dir os.FileInfo) (server, error) {
	file, err := e.readPidFile()
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) { // its processes are seen without the file
		return server{}, err
	}
	switch place(dir, file) {
	case postmaster.Here:
		return server{pid: file.PID, file: file}, nil
	case postmaster.Unseen:
		return server{}, fmt.Errorf("process %d of %s: %w", file.PID, pidFileName, postmaster.ErrUnseen)
	}
	others, err := postmaster.ProcessesIn(dir, serverPrograms()...)
	return server{others: others}, err
}

// errAstray: the server lives, and its directory is not where it was.
var errAstray = errors.New("its server still runs, but in a directory that was moved away or mounted over")

// serverRecord is a file in the run directory that names the server for the next
// manager: the data directory may have gone elsewhere meanwhile.
const serverRecord = "server"

// remember notes which server runs.
func (e *Engine) remember(pid int) {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return // whoever looks for the server will say so
	}
	defer func() {
		if err := e.volume().Remember(); err != nil {
			e.log.Warn("cannot record where the data directory is", zap.Error(err))
		}
	}()
	e.boundLog()
	err = e.seen.Remember(dir, pid, func(path, text string) error { return errors.Join(e.makeRunDir(), e.writeAbs(path, text)) })
	if err != nil {
		e.log.Warn("cannot record which server is running", zap.Error(err))
	}
}

// readPidFile reads postmaster.pid. An unreadable text counts as no file: the
// server may be writing it.
func (e *Engine) readPidFile() (pidFile, error) {
	text, err := os.ReadFile(e.path(pidFileName))
	if err != nil {
		return pidFile{}, err
	}
	file, err := parsePidFile(string(text))
	if err != nil {
		return pidFile{}, fs.ErrNotExist
	}
	return file, nil
}

// place tells where the process of the pid file works. Where processes cannot be
// seen the file has to name the directory, too.
func place(dir os.FileInfo, file pidFile) postmaster.Place {
	if !postmaster.CanScan {
		info, err := os.Stat(filepath.Clean(file.DataDir))
		if err != nil || !os.SameFile(info, dir) {
			return postmaster.Elsewhere
		}
	}
	if file.PID <= 0 {
		return postmaster.Elsewhere
	}
	return postmaster.Where(file.PID, dir, serverPrograms()...)
}

// observeAstray says what is known of a server without a data directory. Nothing
// can be configured there, and it does not come back after it has ended, so it
// counts as one that does not answer. What it could be told to write matters.
func (e *Engine) observeAstray(ctx context.Context, srv server, o *ha.Observation) {
	var seen ha.Observation
	o.Role = ha.RolePrimary
	if err := e.observeServer(ctx, srv, &seen); err == nil {
		o.Role, o.SystemID, o.Timeline, o.LSN = seen.Role, seen.SystemID, seen.Timeline, seen.LSN
	}
	o.Problem = fmt.Sprintf("%s: %v (process %d)", e.cfg.DataDir, errAstray, srv.pid)
	if srv.blind != nil {
		o.Problem = fmt.Sprintf("the data directory cannot be looked at: %v (process %d)", srv.blind, srv.pid)
	}
}

// receiverIn returns the process of the server that receives WAL, 0 for none,
// and whether it says that it waits to be told what to receive.
func receiverIn(dir os.FileInfo) (pid int, idle bool, err error) {
	pids, err := postmaster.ProcessesIn(dir, serverPrograms()...)
	if err != nil {
		return 0, false, err
	}
	for _, pid := range pids {
		title, err := processTitle(pid)
		if err == nil && bytes.HasPrefix(title, []byte("postgres:")) && bytes.Contains(title, []byte("walreceiver")) {
			return pid, bytes.Contains(title, []byte("walreceiver idle")), nil
		}
	}
	return 0, false, nil
}

// clear removes the lock files of a server that is gone, in the data directory
// and beside the socket: their number may belong to somebody else by now, or
// to a child of ours that nobody has collected, whom the next server would take
// for its rival. Those of one that somebody has started just now stay. So do those on a
// disk that became read-only, or does not answer: the server is gone all the same.
func (e *Engine) clear() error {
	if !postmaster.CanScan {
		return nil
	}
	e.reap()
	if dir, err := os.Stat(e.cfg.DataDir); err == nil {
		if srv, err := e.findIn(dir); err != nil || srv.runs() {
			return errors.Join(err, uncertain(errors.New("somebody has started the server again")))
		}
	}
	lock := e.cfg.socketPath() + ".lock"
	text, err := os.ReadFile(lock)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if file, perr := parsePidFile(string(text)); err == nil && (perr != nil || file.DataDir == e.cfg.DataDir) {
		err = atomicfile.Remove(lock)
	}
	if err = errors.Join(err, atomicfile.Remove(e.path(pidFileName))); err != nil {
		e.log.Warn("cannot remove the lock files of an exited server", zap.Error(err))
	}
	return nil
}
