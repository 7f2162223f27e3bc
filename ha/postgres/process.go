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
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// serverPrograms returns the program names of server processes.
func serverPrograms() []string { return []string{"postgres", "postmaster"} }

// processes finds and signals the processes that run on the data directory. It needs no
// connection to the server.
type processes struct {
	cfg   *Config
	dir   *pgdata.Dir
	log   *zap.Logger
	seen  engine.Seen      // remembers the server, in case its directory is moved
	child postmaster.Child // the postmaster, if this engine started it
}

// server describes the processes that run on the data directory, regardless of who started them.
type server struct {
	pid       int            // process ID of the postmaster, or 0
	file      pgdata.PidFile // content of postmaster.pid, if it refers to this postmaster
	others    []int          // server processes found if postmaster.pid does not identify a running postmaster
	displaced bool           // the postmaster's directory is no longer at the data directory's path
	dirErr    error          // why the data directory is inaccessible; nil if it is accessible
}

// runs reports whether any server process still exists and could write to the data directory.
func (s server) runs() bool { return s.pid != 0 || len(s.others) > 0 }

// find locates the processes of the data directory. The pid file is trusted only if its process
// exists and has the data directory as its working directory, because files go stale and PIDs are
// reused. Children that outlive a killed postmaster, and a postmaster that has not yet written its
// file, are found by their working directory. The two cannot be distinguished, because a child
// initially has its parent's title.
//
// A server that has been seen before is also tracked by its process, because it keeps running if
// its directory is moved or mounted over. If something cannot be inspected, find returns an error,
// never "no server".
func (ps *processes) find() (server, error) {
	ps.reap()
	if ps.dir.Converting() {
		return server{}, nil // any server on the data belongs to pg_upgrade
	}
	dir, err := os.Stat(ps.cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		dir, err = nil, nil
	}
	if err != nil {
		return ps.findWithoutDir(err)
	}
	var srv server
	if dir != nil {
		if srv, err = ps.findIn(dir); err != nil {
			return server{}, fmt.Errorf("cannot check for a running server: %w", err)
		}
	}
	srv.pid, srv.displaced, srv.others, err = ps.seen.Lost(dir, srv.pid, srv.others, serverPrograms()...)
	return srv, err
}

// findWithoutDir finds the server's processes when the data directory is inaccessible.
func (ps *processes) findWithoutDir(why error) (server, error) {
	pid, others, err := ps.seen.FindWithoutDir(why, serverPrograms()...)
	return server{pid: pid, others: others, displaced: pid != 0, dirErr: why}, err
}

func (ps *processes) findIn(dir os.FileInfo) (server, error) {
	file, err := ps.dir.ReadPidFile()
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EIO) { // the processes can be found without the file
		return server{}, err
	}
	switch place(dir, file) {
	case postmaster.Here:
		return server{pid: file.PID, file: file}, nil
	case postmaster.Unseen:
		return server{}, fmt.Errorf("process %d of %s: %w", file.PID, pgdata.PidFileName, postmaster.ErrUnseen)
	}
	others, err := postmaster.ProcessesAt(ps.cfg.DataDir, dir, serverPrograms()...)
	return server{others: others}, err
}

// errDisplaced means that the server is running but its directory has been moved or mounted over.
var errDisplaced = errors.New("its server is still running in a directory that has since been moved or hidden by a mount")

// serverRecord is a file in the run directory that identifies the server to the next manager, in
// case the data directory is moved in the meantime.
const serverRecord = "server"

// recordServer records which server is running.
func (hk *housekeeper) recordServer(pid int) {
	dir, err := os.Stat(hk.cfg.DataDir)
	if err != nil {
		return // find reports this error
	}
	defer func() {
		if err := hk.dir.Volume().Remember(); err != nil {
			hk.log.Warn("cannot record where the data directory is", zap.Error(err))
		}
	}()
	hk.limitLogSize()
	hk.keepWarm()
	hk.watchArchive()
	err = hk.procs.seen.Remember(dir, pid, func(path, text string) error {
		if err := hk.dir.MakeRunDir(); err != nil {
			return err
		}
		return hk.dir.WritePath(path, text)
	})
	if err != nil {
		hk.log.Warn("cannot record which server is running", zap.Error(err))
	}
}

// place classifies the working directory of the process in the pid file. Where processes cannot be
// inspected, the file must also name the data directory.
func place(dir os.FileInfo, file pgdata.PidFile) postmaster.Place {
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

// observeDisplaced fills in o for a server that has lost its data directory. Such a server cannot be
// configured or restarted, so it counts as unresponsive. Its role is still reported, because it may
// accept writes.
func (mo *monitor) observeDisplaced(ctx context.Context, srv server, o *ha.Observation) {
	var seen ha.Observation
	o.Role = ha.RolePrimary
	if err := mo.observeServer(ctx, srv, &seen); err == nil {
		o.Role = seen.Role
		o.SystemID = seen.SystemID
		o.Timeline = seen.Timeline
		o.LSN = seen.LSN
	}
	o.ProblemCode, o.Problem = cause.Displaced, fmt.Sprintf("%s: %v (process %d)", mo.cfg.DataDir, errDisplaced, srv.pid)
	if srv.dirErr != nil {
		o.ProblemCode, o.Problem = cause.DataUnreadable, fmt.Sprintf("cannot inspect the data directory: %v (process %d)", srv.dirErr, srv.pid)
	}
}

// children returns the server's processes other than the postmaster. While that is running, the result does not
// depend on any other server on the host.
func (ps *processes) children() ([]int, error) {
	srv, err := ps.find()
	if err != nil || srv.pid == 0 {
		return srv.others, err
	}
	return postmaster.ScanChildren(srv.pid, serverPrograms()...)
}

// auxiliary returns the ID of the server's process of a kind such as "startup", or 0.
func (ps *processes) auxiliary(kind string) int {
	if ps.postmaster() == 0 { // avoids a scan of all processes
		return 0
	}
	srv, err := ps.running()
	if err != nil {
		return 0
	}
	for _, pid := range postmaster.Children(srv.pid) {
		if hasTitle(pid, kind) {
			return pid
		}
	}
	return 0
}

// hasTitle reports whether a process is a server's process of the given kind.
func hasTitle(pid int, kind string) bool {
	title, err := processTitle(pid)
	title = append(bytes.TrimRight(title, "\x00"), ' ')
	return err == nil && bytes.HasPrefix(title, []byte("postgres:")) && bytes.Contains(title, []byte(": "+kind+" "))
}

// receiver returns the process ID of the server's WAL receiver, or 0 if there is none. It also
// reports whether the process title shows the receiver as idle.
func (ps *processes) receiver() (pid int, idle bool, err error) {
	pids, err := ps.children()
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

// removeLockFiles removes the lock files that an exited server left in the data directory and next
// to the socket. Their PID may now belong to another process or to an unreaped child, which the
// next server would mistake for a running postmaster. The files of a server that has just been
// started are kept. Files on a read-only or unresponsive disk also remain, but the server still
// counts as exited.
func (ps *processes) removeLockFiles() error {
	if !postmaster.CanScan || ps.dir.Converting() {
		return nil
	}
	ps.reap()
	if dir, err := os.Stat(ps.cfg.DataDir); err == nil {
		if srv, err := ps.findIn(dir); err != nil || srv.runs() {
			return errors.Join(err, uncertain(errors.New("the server was restarted externally")))
		}
	}
	lock := ps.cfg.socketPath() + ".lock"
	text, err := os.ReadFile(lock)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if file, perr := pgdata.ParsePidFile(string(text)); err == nil && (perr != nil || file.DataDir == ps.cfg.DataDir) {
		err = atomicfile.Remove(lock)
	}
	if err = errors.Join(err, atomicfile.Remove(ps.dir.Path(pgdata.PidFileName))); err != nil {
		ps.log.Warn("cannot remove the lock files left by a server that has exited", zap.Error(err))
	}
	return nil
}

// running finds the server and returns an error if it is not running.
func (ps *processes) running() (server, error) {
	srv, err := ps.find()
	switch {
	case err == nil && srv.displaced:
		err = errDisplaced
	case err == nil && srv.pid == 0:
		err = errNotRunning
	}
	return srv, err
}

var errNotRunning = errors.New("the server is not running")

// postmaster returns the server's process ID, or 0 if it is not running.
func (ps *processes) postmaster() int {
	file, err := ps.dir.ReadPidFile()
	if err != nil || file.PID <= 0 || !postmaster.Alive(file.PID) {
		return 0
	}
	return file.PID
}

// reap collects the exit status of a server that this engine started, so that it does not remain a
// zombie. The code that started the server reports how it exited.
func (ps *processes) reap() { _, _ = ps.child.Reap(serverPrograms()[0]) }

// findCertain is like find, for callers that act on the absence of a server. A process that cannot
// be inspected is identified by its lock file, which is briefly missing while the server starts or
// exits, so findCertain retries.
func (ps *processes) findCertain(ctx context.Context) (srv server, err error) {
	const timeout = 2 * time.Second
	began := time.Now()
	perr := poll(ctx, "the server's processes to become visible", func() (bool, error) {
		srv, err = ps.find()
		return !errors.Is(err, postmaster.ErrUnseen) || time.Since(began) > timeout, nil
	})
	return srv, errors.Join(err, perr)
}

// awaitExit waits a limited time for the postmaster to exit; the caller then checks again. Processes
// that outlive the postmaster are killed.
func (ps *processes) awaitExit(ctx context.Context, srv server) error {
	timeout := time.Second
	if srv.pid == 0 {
		timeout = pollInterval
	}
	for _, pid := range srv.others {
		if err := postmaster.Kill(pid); err != nil { // one can be a postmaster without its lock file
			return err
		}
	}
	wait, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if srv.pid == 0 {
		<-wait.Done()
	} else if err := postmaster.WaitGone(wait, srv.pid); err != nil && wait.Err() == nil {
		return err
	}
	if ctx.Err() != nil {
		return ended(ctx, "the server to stop")
	}
	return nil
}

// wakeReceiver makes a standby that is not streaming connect immediately. A reload interrupts the
// wait for wal_retrieve_retry_interval.
func (ps *processes) wakeReceiver() {
	if srv, err := ps.running(); err == nil {
		_ = postmaster.Signal(srv.pid, sigReload) // the standby reconnects eventually anyway
	}
}
