// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
)

// A DCF node takes WAL only from the group's log, and refuses an entry that begins after the end of its own WAL
// (dcf_callbackfuncs.cpp: ReceiveLogCbFunc). Nothing maps a position in the WAL to an entry. A backup is therefore
// extended from the archive until it includes the leader's latest entry, and the node joins at that entry.
//
// All of this happens before the server starts. A running node confirms commits, so its data could not be discarded.

// logPoint is an entry of the group's log, and a position in the WAL that is not before the end of that entry.
type logPoint struct {
	entry uint64
	end   ha.LSN
}

// reachGroup fetches the WAL that a backup needs to join the group, and records where in the group's log it continues.
func (co *copier) reachGroup(ctx context.Context, leader ha.Upstream, backup *restore.Standby) error {
	const interval, patience = time.Second, 2 * time.Minute
	if !backup.HasArchive() {
		return errors.New("a DCF node needs an archive for the WAL since the backup")
	}
	point, err := co.peers.closeSegment(ctx, leader)
	if err != nil {
		return fmt.Errorf("cannot switch the WAL segment of %s: %w", leader.Member, err)
	}
	moved := time.Now()
	err = engine.Poll(ctx, interval, "the leader to archive its WAL", func() (bool, error) {
		grown, err := backup.FetchWAL(ctx)
		if err != nil {
			return false, err
		}
		if grown {
			moved = time.Now()
		}
		end, err := backup.End(ctx)
		switch {
		case err != nil || end >= point.end:
			return err == nil, err
		case backup.IsShortOfSpace():
			return false, fmt.Errorf("the volume has no room for the WAL from %v to %v", end, point.end)
		case time.Since(moved) > patience:
			return false, fmt.Errorf("the archived WAL ends at %v, but the group's log continues at %v", end, point.end)
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	return co.dir.JoinGroup(co.managed.parameters()[dcfDataPath], point.entry)
}

// closeSegment makes the leader archive all WAL of the entries that it has applied, and returns the last of them.
func (pc *peerClient) closeSegment(ctx context.Context, leader ha.Upstream) (logPoint, error) {
	const timeout = 10 * time.Minute // the switch also writes a checkpoint
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cfg, err := pc.peerConfig(leader)
	if err != nil {
		return logPoint{}, err
	}
	c := NewClient(cfg)
	defer c.Close()
	p, err := c.Paxos(ctx)
	if err != nil {
		return logPoint{}, err
	}
	if p.Info == nil || p.Info.Role != dcf.RoleLeader {
		return logPoint{}, errors.New("it does not lead the group")
	}
	row, err := c.one(ctx, "SELECT pg_switch_xlog() AS lsn")
	if err != nil {
		return logPoint{}, err
	}
	end, err := ha.ParseLSN(row.Field("lsn"))
	return logPoint{p.Info.Applied, end}, err
}
