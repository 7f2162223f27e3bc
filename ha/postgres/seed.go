// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// A member can be seeded from a backup, which is faster than a copy for a large database. Such data
// has a backup_label and no WAL of its own. It cannot start without WAL from an upstream, and the
// control file does not show this.

// backupLabel is the file that the server removes once it has the WAL that the backup needs.
const backupLabel = "backup_label"

// seeded returns the start of the WAL that a restored backup needs, or the zero position for any
// other data.
func (e *Engine) seeded() (position, error) {
	text, err := os.ReadFile(e.path(backupLabel))
	if errors.Is(err, fs.ErrNotExist) {
		return position{}, nil
	}
	if err != nil {
		return position{}, err
	}
	return parseLabel(string(text))
}

// parseLabel parses a backup_label (do_pg_backup_start in xlog.c). Before PostgreSQL 15, a primary
// that crashed during an exclusive backup can also have one, but that data has its own WAL.
func parseLabel(text string) (position, error) {
	begin, method, err := readLabel(text)
	if err != nil || method != "streamed" || begin.TLI == 0 {
		return position{}, err
	}
	return begin, nil
}

// readLabel returns the start of the WAL that the data needs, and the backup method that created
// the label.
func readLabel(text string) (begin position, method string, err error) {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "START WAL LOCATION":
			lsn, _, _ := strings.Cut(value, " ")
			begin.LSN, err = ha.ParseLSN(lsn)
		case "START TIMELINE":
			var tli uint64
			tli, err = strconv.ParseUint(value, 10, 32)
			begin.TLI = uint32(tli)
		case "BACKUP METHOD":
			method = value
		}
		if err != nil {
			return position{}, "", fmt.Errorf("%s: %s: %w", backupLabel, name, err)
		}
	}
	return begin, method, nil
}

// suppliesRewound checks that the upstream has the WAL that rewound data needs but lacks. Without
// it the server would start, wait forever and accept no connections. The error is errLogGone if the
// WAL is not available anywhere.
func (e *Engine) suppliesRewound(ctx context.Context, up ha.Upstream, log logOf) error {
	text, err := os.ReadFile(e.path(backupLabel))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // there was nothing to rewind
	}
	if err != nil {
		return err
	}
	begin, _, err := readLabel(string(text))
	if err != nil {
		return err
	}
	c, err := e.readSizes(ctx)
	if err != nil {
		return err
	}
	size := ha.LSN(c.SegSize)
	for at := begin.LSN - begin.LSN%size; at <= log.LSN; at += size {
		last := at + size - 1 // a segment with a timeline switch is needed from the newest timeline
		if _, err := os.Stat(e.path("pg_wal/" + c.walName(log.timelineAt(last), at))); errors.Is(err, fs.ErrNotExist) {
			return e.supplies(ctx, up, log, position{LSN: last}) // the rest is newer
		}
	}
	return nil
}
