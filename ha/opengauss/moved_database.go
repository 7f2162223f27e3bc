// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"os"
	"regexp"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// The replay of ALTER DATABASE SET TABLESPACE deletes the new directory, and copies the old one (dbcommands.cpp:
// xlog_db_create). Data that is already in a later state therefore loses the database.

// firstMove returns the end of the first such record after a position in the local WAL, or 0.
func (in *instance) firstMove(ctx context.Context, from ha.LSN) (ha.LSN, error) {
	dir, err := walfile.Open(in.dir.WALPath(), walfile.OpenGauss)
	if err != nil {
		return 0, nil // the server reports unreadable WAL
	}
	return dir.Log(1, nil).FirstFileCopy(ctx, from)
}

var labelStart = regexp.MustCompile(`START WAL LOCATION: (\S+)`) // read-only

// checkBuildIsReplayable returns an error if the result of gs_ctl build would replay such a record.
func (co *copier) checkBuildIsReplayable(ctx context.Context) error {
	label, _ := os.ReadFile(co.dir.Path("backup_label")) // absent if the build had nothing to change
	m := labelStart.FindSubmatch(label)
	if m == nil {
		return nil
	}
	begin, err := ha.ParseLSN(string(m[1]))
	if err != nil {
		return nil // the server reports an invalid label
	}
	at, err := co.firstMove(ctx, begin)
	if at != 0 {
		return fmt.Errorf("the data must be copied again, because it would lose the database that was moved to another tablespace at %v", at)
	}
	return err
}

// noteRepeatedMove schedules the data check if a standby is about to replay such a record again.
func (la *launcher) noteRepeatedMove(ctx context.Context) error {
	c, err := la.control.read(ctx)
	if err != nil || !c.State.isStandby() {
		return nil // the server reports an unreadable control file
	}
	if at, err := la.firstMove(ctx, c.Redo); at == 0 {
		return err
	}
	la.log.Warn("recovery may repeat the move of a database, which can damage that database on this member; run gausskit verify",
		zap.Stringer("after", c.Redo))
	return datacheck.Mark(la.cfg.RunDir, la.dir.Owner, datacheck.Recovery)
}
