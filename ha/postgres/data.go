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
func (in *instance) usable() error {
	state, err := in.dir.State()
	if err != nil {
		return err
	}
	switch state {
	case ha.DataNone:
		return fmt.Errorf("%w: the directory is empty, missing or only partly initialized", ha.ErrNeedsRejoin)
	case ha.DataBroken:
		return fmt.Errorf("%w: a rejoin was interrupted", ha.ErrNeedsRejoin)
	case ha.DataForeign:
		return in.dir.ForeignError()
	}
	major, err := pgdata.MajorOf(in.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := in.programs.matchData(in.tasks.ctx, major); err != nil {
		return err
	}
	info, err := os.Stat(in.cfg.DataDir)
	if err != nil {
		return err
	}
	if err := in.dir.CheckOwner(in.cfg.DataDir, info); err != nil {
		return err
	}
	if err := in.dir.RepairPermissions(cmp.Or(in.conf.Setting("ssl_key_file"), "server.key"), in.cfg.Replication.Params["sslkey"]); err != nil {
		return err
	}
	return in.dir.CheckAccess(in.cfg.DataDir)
}

// socketPath returns the path of the server's Unix socket.
func (c Config) socketPath() string {
	return filepath.Join(c.RunDir, fmt.Sprintf(".s.PGSQL.%d", c.Port))
}
