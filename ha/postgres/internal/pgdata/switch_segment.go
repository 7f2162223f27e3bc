// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// A standby that catches up from the archive restores the segment with a timeline switch only under the
// new timeline's name. If it replays a shutdown checkpoint before the switch, it reads the records of
// prepared transactions again, under the old timeline's name (XlogReadTwoPhaseData in twophase.c). That
// file is missing or incomplete, so the server exits at the same record after every start.

// FillSwitchSegments completes the old timeline's last segment for each switch that the server has yet
// to replay. The server must be stopped.
func (d *Dir) FillSwitchSegments(ctx context.Context, c Control) error {
	newer, err := d.NewerHistories(c.CurrentTimeline())
	if err != nil || len(newer) == 0 {
		return err
	}
	text, err := os.ReadFile(d.HistoryPath(newer[0]))
	if err != nil {
		return err
	}
	branches, err := pgformat.ParseHistory(string(text))
	if err != nil || !c.LeadsTo(string(text)) {
		return nil // the server reports what is wrong
	}
	next := newer[0]
	for _, b := range slices.Backward(branches) {
		if b.TLI < c.CurrentTimeline() {
			break
		}
		if err := d.fillSwitchSegment(ctx, c, b, next); err != nil {
			return err
		}
		next = b.TLI
	}
	return nil
}

// fillSwitchSegment copies the WAL before a switch from the next timeline's segment, unless the old
// timeline's segment already has that WAL, or has other WAL.
func (d *Dir) fillSwitchSegment(ctx context.Context, c Control, b Branch, next uint32) error {
	older, newer := c.WALName(b.TLI, b.End), c.WALName(next, b.End)
	shared := b.End % ha.LSN(c.SegSize)
	begin := b.End - shared
	dir, err := walfile.Open(d.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return err
	}
	has := func(name string) bool {
		return slices.ContainsFunc(dir.Segments, func(s walfile.Segment) bool { return s.Name == name && s.Valid && uint64(s.Size) == c.SegSize })
	}
	if shared == 0 || !has(newer) {
		return nil
	}
	var own []byte
	if has(older) {
		found, err := LogIn(dir, b.TLI).Scan(ctx, begin)
		if err != nil || found.End >= b.End {
			return err
		}
		if own, err = d.ReadFile(filepath.Join(dir.Path, older)); err != nil {
			return err
		}
		own = own[:max(found.End, begin)-begin]
	}
	wal, err := d.ReadFile(filepath.Join(dir.Path, newer))
	if err != nil || !bytes.HasPrefix(wal, own) {
		return err
	}
	clear(wal[shared:])
	d.Log.Info("completing the last WAL segment of an older timeline", zap.String("file", older), zap.String("from", newer), zap.Stringer("end", b.End))
	// The file must never be archived, because the archive may have a longer one of that name.
	if err := d.WriteStatus(older, ".done"); err != nil {
		return err
	}
	return d.WritePath(filepath.Join(dir.Path, older), string(wal))
}
