// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// ControlFile caches the content of the control file until the file changes.
type ControlFile struct {
	dir   *Dir
	load  func(context.Context) (Control, error)
	cache engine.ControlCache[Control]
}

// NewControlFile returns the control file of dir. load runs pg_controldata and parses its output.
func NewControlFile(dir *Dir, load func(context.Context) (Control, error)) *ControlFile {
	shutDown := func(c Control) bool { return c.State == StateShutDown }
	return &ControlFile{dir: dir, load: load, cache: engine.ControlCache[Control]{Final: shutDown}}
}

// Read loads the control data unless the control file is unchanged since the last call.
func (cf *ControlFile) Read(ctx context.Context) (Control, error) {
	return cf.cache.Get(ctx, cf.dir.Path("global/pg_control"), false, cf.load)
}

// Sizes returns control data for callers that need only the WAL block and segment sizes, which
// never change while the server runs. The other fields may be stale, because Sizes uses cached data
// so that an election does not wait for pg_controldata.
func (cf *ControlFile) Sizes(ctx context.Context) (Control, error) {
	return cf.cache.Get(ctx, cf.dir.Path("global/pg_control"), true, cf.load)
}

// TimelineAt determines the timeline of a standby's WAL at lsn from its segment names.
func (cf *ControlFile) TimelineAt(ctx context.Context, lsn ha.LSN) (uint32, error) {
	c, err := cf.Sizes(ctx)
	if err != nil {
		return 0, err
	}
	entries, err := os.ReadDir(cf.dir.Path("pg_wal"))
	if err != nil {
		return 0, err
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return c.NewestTimeline(names, lsn), nil
}

// Recovering reports whether the control file shows recovery in progress. A restored backup updates
// its control file only after the first WAL arrives, so Recovering also returns true if the
// backup's backup_label is still present.
func (cf *ControlFile) Recovering(ctx context.Context) (bool, error) {
	if seed, err := engine.Exists(cf.dir.Path(BackupLabel)); seed || err != nil {
		return seed, err
	}
	c, err := cf.Read(ctx)
	if err != nil {
		return false, err
	}
	return c.State == stateArchRecovery || c.State == StateCrashRecovery, nil
}

// HasShutDown reports whether the server has written its shutdown checkpoint and is only waiting
// for other processes.
func (cf *ControlFile) HasShutDown(ctx context.Context) bool {
	c, err := cf.Read(ctx)
	return err == nil && (c.State == StateShutDown || c.State == stateShutInRecovery)
}

// CleanEnd returns the end of the WAL of a cleanly stopped server, which is the end of its shutdown
// checkpoint record.
func (d *Dir) CleanEnd(c Control) (ha.LSN, error) {
	f, err := os.Open(d.Path("pg_wal/" + c.WALName(c.Timeline, c.Checkpoint)))
	if err != nil {
		return 0, fmt.Errorf("last checkpoint record: %w", err)
	}
	var length [4]byte // xl_tot_len, in the byte order of this machine
	_, err = f.ReadAt(length[:], int64(uint64(c.Checkpoint)%c.SegSize))
	if err := errors.Join(err, f.Close()); err != nil {
		return 0, fmt.Errorf("last checkpoint record: %w", err)
	}
	n := binary.NativeEndian.Uint32(length[:])
	if n < 24 || n > 1024 { // 24 is the size of XLogRecord; CheckPoint is under 100 bytes
		return 0, fmt.Errorf("last checkpoint record at %v: invalid length %d", c.Checkpoint, n)
	}
	return c.RecordEnd(c.Checkpoint, n), nil
}
