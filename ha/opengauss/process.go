// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// errAstray means that the server is running, but its directory has moved.
var errAstray = errors.New("its server is still running in a directory that has since been moved or hidden by a mount")

// serverRecord is a file in the run directory that identifies the server for the next manager, in
// case the data directory has moved by then.
const serverRecord = "server"

// find returns the processes of this member's server. Besides those running in the data directory,
// it includes a server that was seen there earlier, because a server keeps accepting writes after
// its directory is moved or hidden by a mount.
func (e *Engine) find() (server, error) {
	dir, err := os.Stat(e.cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		dir, err = nil, nil
	}
	if err != nil {
		return e.findBlind(err)
	}
	srv, err := findServer(e.cfg.DataDir)
	if err != nil {
		return server{}, fmt.Errorf("cannot check whether a server is running: %w", err)
	}
	srv.pid, srv.astray, srv.others, err = e.server.Lost(dir, srv.pid, srv.others, serverProgram)
	return srv, err
}

// findBlind finds the server's processes when the data directory cannot be inspected.
func (e *Engine) findBlind(why error) (server, error) {
	pid, others, err := e.server.Blind(why, serverProgram)
	return server{pid: pid, others: others, astray: pid != 0, blind: why}, err
}

// remember records which server is running.
func (e *Engine) remember(pid int) {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return // the next search for the server reports the error
	}
	defer func() {
		if err := e.dir.Volume().Remember(); err != nil {
			e.log.Warn("cannot record the location of the data directory", zap.Error(err))
		}
	}()
	err = e.server.Remember(dir, pid, func(path, text string) error {
		return errors.Join(e.dir.MakeDir(e.cfg.RunDir), e.dir.Write(path, []byte(text)))
	})
	if err != nil {
		e.log.Warn("cannot record which server is running", zap.Error(err))
	}
}

// observeAstray observes a server that has lost its data directory. Such a server cannot be
// reconfigured or restarted, so it is reported as unresponsive. The main purpose is to find out
// whether it can still accept writes.
func (e *Engine) observeAstray(ctx context.Context, srv server, o *ha.Observation) {
	o.Role = ha.RolePrimary
	if s, err := e.watch.State(ctx); err == nil && !e.leads(s.Role) {
		o.Role = s.Role
	}
	o.Problem = fmt.Sprintf("%s: %v (process %d)", e.cfg.DataDir, errAstray, srv.pid)
	if srv.blind != nil {
		o.Problem = fmt.Sprintf("%s (process %d)", unseenDir(srv.blind), srv.pid)
	}
}

func unseenDir(why error) string { return "cannot inspect the data directory: " + why.Error() }
