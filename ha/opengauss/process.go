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
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// errAstray: the server lives, and its directory is not where it was.
var errAstray = errors.New("its server is still running in a directory that was moved or mounted over")

// serverRecord is a file in the run directory that names the server for the next
// manager: the data directory may have gone elsewhere meanwhile.
const serverRecord = "server"

// find looks for the processes of this member's server: those that work in the data
// directory, and those of a server that was seen there before. That one goes on, and
// accepts writes, when its directory is moved or mounted over.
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
		return server{}, fmt.Errorf("check whether a server is running: %w", err)
	}
	srv.pid, srv.astray, srv.others, err = e.server.Lost(dir, srv.pid, srv.others, serverProgram)
	return srv, err
}

// findBlind is find for a directory that cannot be looked at.
func (e *Engine) findBlind(why error) (server, error) {
	pid, others, err := e.server.Blind(why, serverProgram)
	return server{pid: pid, others: others, astray: pid != 0, blind: why}, err
}

// remember notes which server runs.
func (e *Engine) remember(pid int) {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return // whoever looks for the server will say so
	}
	defer func() {
		if err := e.volume().Remember(); err != nil {
			e.log.Warn("cannot record the location of the data directory", zap.Error(err))
		}
	}()
	err = e.server.Remember(dir, pid, func(path, text string) error {
		return errors.Join(e.makeDir(e.cfg.RunDir), atomicfile.Write(path, []byte(text), 0o600, e.owner))
	})
	if err != nil {
		e.log.Warn("cannot record which server is running", zap.Error(err))
	}
}

// observeAstray says what is known of a server without a data directory. Nothing can be
// configured there, and it does not come back after it has ended, so it counts as one
// that does not answer. What it could be told to write matters.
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
