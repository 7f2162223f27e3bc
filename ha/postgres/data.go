// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// usable checks that the data directory can be started: it must contain a database, match the major
// version of the binaries and belong to the server's user.
func (e *Engine) usable() error {
	state, err := e.dir.State()
	if err != nil {
		return err
	}
	switch state {
	case ha.DataNone:
		return fmt.Errorf("%w: the directory is empty, missing or only partly initialized", ha.ErrNeedsRejoin)
	case ha.DataBroken:
		return fmt.Errorf("%w: a rejoin was interrupted", ha.ErrNeedsRejoin)
	case ha.DataForeign:
		return e.dir.ForeignError()
	}
	major, err := pgdata.MajorOf(e.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := e.programs.matchData(e.tasks.ctx, major); err != nil {
		return err
	}
	info, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := e.dir.CheckOwner(e.cfg.DataDir, info); err != nil {
		return err
	}
	if err := e.dir.RepairPermissions(cmp.Or(e.conf.Setting("ssl_key_file"), "server.key"), e.cfg.Replication.Params["sslkey"]); err != nil {
		return err
	}
	return e.dir.CheckAccess(e.cfg.DataDir)
}

// socketPath returns the path of the server's Unix socket.
func (c Config) socketPath() string {
	return filepath.Join(c.RunDir, fmt.Sprintf(".s.PGSQL.%d", c.Port))
}
