// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsproc

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// serverRecord is a file in the run directory that identifies the server for the next manager, in
// case the data directory has moved by then.
const serverRecord = "server"

// Tracker follows the server of one member, even if its data directory moves.
type Tracker struct {
	Child postmaster.Child // the server, if this process has started it

	dir  *gsdata.Dir
	port int
	seen engine.Seen
}

// NewTracker returns a Tracker for the server that should run in dir and listen on port.
func NewTracker(dir *gsdata.Dir, port int) *Tracker {
	t := &Tracker{dir: dir, port: port}
	t.seen.Record = dir.RunPath(serverRecord)
	return t
}

// Find returns the processes of this member's server. Besides those running in the data directory,
// it includes a server that was seen there earlier, because a server keeps accepting writes after
// its directory is moved or hidden by a mount.
func (t *Tracker) Find() (Server, error) {
	dir, err := os.Stat(t.dir.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		dir, err = nil, nil
	}
	if err != nil {
		return t.findWithoutDir(err)
	}
	srv, err := Find(t.dir.DataDir)
	if err != nil {
		return Server{}, fmt.Errorf("cannot check whether a server is running: %w", err)
	}
	srv.PID, srv.Astray, srv.Others, err = t.seen.Lost(dir, srv.PID, srv.Others, Program)
	return srv, err
}

// findWithoutDir finds the server's processes when the data directory cannot be inspected.
func (t *Tracker) findWithoutDir(why error) (Server, error) {
	pid, others, err := t.seen.FindWithoutDir(why, Program)
	return Server{PID: pid, Others: others, Astray: pid != 0, DirErr: why}, err
}

// Remember records which server is running.
func (t *Tracker) Remember(pid int) {
	dir, err := os.Stat(t.dir.DataDir)
	if err != nil {
		return // the next search for the server reports the error
	}
	defer func() {
		if err := t.dir.Volume().Remember(); err != nil {
			t.dir.Log.Warn("cannot record the location of the data directory", zap.Error(err))
		}
	}()
	err = t.seen.Remember(dir, pid, func(path, text string) error {
		if err := t.dir.MakeDir(t.dir.RunDir); err != nil {
			return err
		}
		return t.dir.Write(path, []byte(text))
	})
	if err != nil {
		t.dir.Log.Warn("cannot record which server is running", zap.Error(err))
	}
}

// PID returns the server's process ID, or 0 if it is not running.
func (t *Tracker) PID() int {
	file, err := readPIDFile(t.dir.DataDir)
	if err != nil || file.PID <= 0 || !postmaster.Alive(file.PID) {
		return 0
	}
	return file.PID
}

// Reap collects the exit status of a server that this engine started, so that no zombie remains.
// The code that started the server handles the status.
func (t *Tracker) Reap() { _, _ = t.Child.Reap(Program) }

// Socket returns the path of the running server's Unix socket, given its usual path. A server that
// another program started has its socket in the directory that postmaster.pid names.
func (t *Tracker) Socket(usual string) string {
	file, err := readPIDFile(t.dir.DataDir)
	if err != nil || file.SocketDir == "" || file.Port != t.port {
		return usual
	}
	dir := file.SocketDir
	if !filepath.IsAbs(dir) {
		dir = t.dir.Path(dir)
	}
	return filepath.Join(dir, filepath.Base(usual))
}

// RemoveLockFiles removes the lock files of a server that has exited, because their PID may have been
// reused.
func (t *Tracker) RemoveLockFiles() error {
	var errs []error
	if file, err := readPIDFile(t.dir.DataDir); err == nil && file.PID > 0 {
		errs = append(errs, atomicfile.Remove(t.dir.Path(gsdata.PIDFile)))
	}
	for _, port := range []int{t.port, t.port + 1} {
		errs = append(errs, atomicfile.Remove(t.dir.RunPath(".s.PGSQL."+strconv.Itoa(port)+".lock")))
	}
	return errors.Join(errs...)
}
