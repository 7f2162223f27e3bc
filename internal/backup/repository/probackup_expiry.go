// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// deleteFailed deletes the files that failed backups have left.
func (p probackup) deleteFailed(ctx context.Context, archive string) error {
	_, err := p.run(ctx, longTimeout, p.command("delete", archive, "--status=ERROR"))
	return err
}

func (p probackup) Expire(ctx context.Context, archive string, fulls int) error {
	keep := fmt.Sprint("--retention-redundancy=", fulls)
	expire := []string{"--delete-expired", keep}
	if p.Storage == nil {
		expire = append(expire, "--delete-wal")
	}
	if err := p.deleteFailed(ctx, archive); err != nil {
		return err
	}
	if _, err := p.run(ctx, longTimeout, p.command("delete", archive, expire...)); err != nil {
		return err
	}
	if err := p.expireWAL(ctx, archive); err != nil {
		return err
	}
	const tidy = `cd "$1"; find "wal/$2" -name '.part-*' -mtime +0 -delete; [ ! -d replaced ] || find replaced -type f -mtime "+$3" -delete`
	_, err := p.shell(ctx, longTimeout, tidy, p.path(), archive, strconv.Itoa(p.Days))
	return err
}

// firstNeeded returns the name of the first archived segment or piece that any of some backups needs.
func (s Setup) firstNeeded(backups []Backup) string {
	b := slices.MinFunc(backups, func(x, y Backup) int { return cmp.Compare(x.StartLSN, y.StartLSN) })
	start := b.StartLSN
	if s.Storage != nil {
		start -= start % dssdb.SegmentSize
	}
	return restore.SegmentAt(timelineOf(b.EndSegment), start, gaussSegmentSize)
}

// expireWAL deletes what the tool's option --delete-wal does not know: pieces, and the compressed histories of backups.
func (p probackup) expireWAL(ctx context.Context, archive string) error {
	a, err := readArchive(ctx, p, archive)
	if err != nil || len(a.Backups) == 0 {
		return err
	}
	const script = `cd "$1"; ls -f | LC_ALL=C awk -v first="x$2" '/^[0-9A-F]+[.].*gz$/ && "x" $0 < first' | xargs -r rm -f`
	if _, err := p.shell(ctx, longTimeout, script, p.path("wal", archive), p.firstNeeded(a.Backups)); err != nil {
		return fmt.Errorf("cannot delete the expired WAL: %w", err)
	}
	return nil
}
