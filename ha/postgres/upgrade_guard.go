// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// The standbys keep their table files as of the primary's shutdown checkpoint, and receive none of the
// WAL that the upgrade's temporary servers write. A write by one of those servers would therefore make
// the members differ, and its transaction ID would be assigned again in the new database. This file
// detects such writes, whatever their source.

// stoppedState describes the old database at its recorded shutdown.
type stoppedState struct {
	nextXID string
	tables  pgdata.Stamps
}

func (ug *upgrader) recordStopped(ctx context.Context, v ha.Conversion) (s stoppedState, err error) {
	if s.nextXID, err = ug.programs.nextXID(ctx, ug.cfg.DataDir); err != nil {
		return s, err
	}
	s.tables, err = ug.dir.StampTables(v.FromMajor)
	return s, err
}

// checkUnchanged returns an error if the old database or a linked table was written to since its
// shutdown. Call it after the last temporary server has stopped.
func (ug *upgrader) checkUnchanged(ctx context.Context, v ha.Conversion, stopped stoppedState) error {
	// pg_upgrade has renamed the control file, and pg_controldata reads it only under its usual name.
	dir := ug.dir.Path(pgdata.UpgradeDir + "/stopped")
	global := filepath.Join(dir, "global")
	if err := ug.dir.MakeDir(dir); err != nil {
		return err
	}
	if err := ug.dir.MakeDir(global); err != nil {
		return err
	}
	if err := ug.dir.CopyFile(ug.dir.Path("global/pg_control.old"), global, "pg_control"); err != nil {
		return err
	}
	xid, err := ug.programs.nextXID(ctx, dir)
	if err != nil {
		return err
	}
	if xid != stopped.nextXID {
		err = fmt.Errorf("the next transaction ID has moved from %s to %s", stopped.nextXID, xid)
	} else {
		err = ug.dir.CheckLinkedTables(stopped.tables, v.FromMajor, v.ToMajor)
	}
	if err != nil {
		return fmt.Errorf("cannot confirm that the standbys have the same data as the primary: %w; "+
			"stop any program or extension that writes to the database while pg_upgrade runs, and upgrade again", err)
	}
	return nil
}

// nextXID returns the next transaction ID of the cleanly stopped database in dir.
func (p *programs) nextXID(ctx context.Context, dir string) (string, error) {
	out, err := p.run(ctx, "pg_controldata", nil, "-D", dir)
	if err != nil {
		return "", err
	}
	fields := pgdata.ControlFields(out)
	xid, state := fields["Latest checkpoint's NextXID"], fields["Database cluster state"]
	if xid == "" || state != pgdata.StateShutDown {
		return "", fmt.Errorf("cannot read the next transaction ID of the old database: its state is %q", state)
	}
	return xid, nil
}
