// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// controlCache caches the output of pg_controldata until the control file changes.
type controlCache struct {
	mu struct {
		sync.Mutex
		control control
		stamp   fs.FileInfo
		read    time.Time
	}
}

// readControl runs pg_controldata unless the control file is unchanged since the last call. A
// recently written file is read again, because its timestamp may be too coarse to reveal a second
// write. After a shutdown no second write can occur.
func (e *Engine) readControl(ctx context.Context) (control, error) {
	info, err := os.Stat(e.path("global/pg_control"))
	if err != nil {
		return control{}, err
	}
	const settled = 100 * time.Millisecond
	c := &e.control.mu
	c.Lock()
	if old := c.stamp; old != nil && os.SameFile(old, info) && old.ModTime().Equal(info.ModTime()) &&
		(c.control.State == stateShutDown || c.read.Sub(info.ModTime()) > settled) {
		defer c.Unlock()
		return c.control, nil
	}
	c.Unlock()
	read := time.Now()
	parsed, err := e.runControl(ctx)
	if errors.Is(err, errDamaged) { // or a running server is partway through writing it
		parsed, err = e.runControl(ctx)
	}
	if err != nil {
		return control{}, e.whyUnreadable(err)
	}
	c.Lock()
	defer c.Unlock()
	c.control, c.stamp, c.read = parsed, info, read
	return parsed, nil
}

// whyUnreadable returns the real cause when pg_controldata fails on data of another major version,
// whose control file it reports as damaged.
func (e *Engine) whyUnreadable(err error) error {
	if major := e.dataMajor(); major != e.bin().Major {
		return e.otherRelease("the data", major)
	}
	return err
}

func (e *Engine) runControl(ctx context.Context) (control, error) {
	out, err := e.output(ctx, "pg_controldata", nil, "-D", e.cfg.DataDir)
	if err != nil {
		return control{}, err
	}
	return parseControl(string(out.Stderr) + string(out.Stdout)) // the stream for warnings depends on the version
}

// readSizes returns control data that may be stale except for its sizes. The server updates the
// file in place, and the sizes never change during its lifetime. This keeps an election from
// waiting for pg_controldata.
func (e *Engine) readSizes(ctx context.Context) (control, error) {
	info, err := os.Stat(e.path("global/pg_control"))
	if err != nil {
		return control{}, err
	}
	c := &e.control.mu
	c.Lock()
	known, was := c.control, c.stamp
	c.Unlock()
	if was != nil && os.SameFile(was, info) {
		return known, nil
	}
	return e.readControl(ctx)
}

// cleanEnd returns the end of the WAL of a cleanly stopped server, which is the end of its shutdown
// checkpoint record.
func (e *Engine) cleanEnd(c control) (ha.LSN, error) {
	f, err := os.Open(e.path("pg_wal/" + c.walName(c.Timeline, c.Checkpoint)))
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
		return 0, fmt.Errorf("last checkpoint record at %v: length %d", c.Checkpoint, n)
	}
	return c.recordEnd(c.Checkpoint, n), nil
}

// newestTimeline returns the newest timeline that has a segment for lsn among the given pg_wal file
// names, or 0 if there is none. If lsn is the first byte of a segment, that segment may not exist
// yet.
func (c control) newestTimeline(names []string, lsn ha.LSN) uint32 {
	at := c.walName(0, lsn)[8:]
	before := at
	if lsn > 0 {
		before = c.walName(0, lsn-1)[8:]
	}
	var newest uint32
	for _, name := range names {
		if len(name) != 24 || name[8:] != at && name[8:] != before {
			continue
		}
		if tli, err := strconv.ParseUint(name[:8], 16, 32); err == nil {
			newest = max(newest, uint32(tli))
		}
	}
	return newest
}
