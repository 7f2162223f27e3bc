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

// serverPrograms returns the program names of server processes.
func serverPrograms() []string { return []string{"postgres", "postmaster"} }

// server describes the processes that run on the data directory, regardless of who started them.
type server struct {
	pid    int     // of the postmaster; 0 when there is none
	file   pidFile // content of postmaster.pid, if it refers to this postmaster
	others []int   // processes found when the pid file names no running postmaster
	astray bool    // the postmaster's directory is no longer at the data directory's path
	blind  error   // why the data directory is inaccessible; nil if it is accessible
}

// runs reports whether any process can still write.
func (s server) runs() bool { return s.pid != 0 || len(s.others) > 0 }

// find locates the processes of the data directory. The pid file is trusted only if its process
// exists and works in this directory, because files go stale and PIDs are reused. Children that
// outlive a killed postmaster, and a postmaster that has not yet written its file, are found by
// their working directory. The two cannot be distinguished, because a child initially has its
// parent's title.
//
// A server that has been seen before is also tracked by its process, because it keeps running if
// its directory is moved or mounted over. If something cannot be inspected, find returns an error,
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

// findBlind is like find for an inaccessible data directory.
func (e *Engine) findBlind(why error) (server, error) {
	pid, others, err := e.seen.Blind(why, serverPrograms()...)
	return server{pid: pid, others: others, astray: pid != 0, blind: why}, err
}

func (e *Engine) findIn(dir os.FileInfo) (server, error) {
	file, err := e.readPidFile()
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) { // the processes can be found without the file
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

// errAstray means that the server is running but its directory has been moved or mounted over.
var errAstray = errors.New("its server still runs, but in a directory that was moved away or mounted over")

// serverRecord is a file in the run directory that identifies the server to the next manager, in
// case the data directory is moved in the meantime.
const serverRecord = "server"

// remember records which server is running.
func (e *Engine) remember(pid int) {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return // find reports this error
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

// readPidFile reads postmaster.pid. A malformed file counts as missing, because the server may be
// writing it.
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

// place classifies the working directory of the process in the pid file. Where processes cannot be
// inspected, the file must also name the data directory.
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

// observeAstray fills in o for a server that has lost its data directory. Such a server cannot be
// configured or restarted, so it counts as unresponsive. Its role is still reported, because it may
// accept writes.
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

// receiverIn returns the process ID of the server's WAL receiver, or 0 if there is none, and
// whether its title shows that it is idle.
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

// clear removes the lock files that an exited server left in the data directory and next to the
// socket. Their PID may now belong to another process or to an unreaped child, which the next
// server would mistake for a running postmaster. The files of a server that has just been started
// are kept. So are files on a read-only or unresponsive disk, which does not change the fact that
// the server has exited.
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
