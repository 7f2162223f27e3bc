// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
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

// BackupLabel is the file that the server removes once it has the WAL that the backup needs.
const BackupLabel = "backup_label"

// BackupStart returns the position from which a restored backup must replay WAL. It returns the
// zero position if the data directory is not a restored backup.
func (d *Dir) BackupStart() (Position, error) {
	text, err := os.ReadFile(d.Path(BackupLabel))
	if errors.Is(err, fs.ErrNotExist) {
		return Position{}, nil
	}
	if err != nil {
		return Position{}, err
	}
	return ParseLabel(string(text))
}

// ParseLabel parses a backup_label (do_pg_backup_start in xlog.c). Before PostgreSQL 15, a primary
// that crashed during an exclusive backup can also have one, but that data has its own WAL.
func ParseLabel(text string) (Position, error) {
	begin, method, err := ReadLabel(text)
	if err != nil || method != "streamed" || begin.TLI == 0 {
		return Position{}, err
	}
	return begin, nil
}

// ReadLabel returns the start of the WAL that the data needs, and the backup method that created
// the label.
func ReadLabel(text string) (begin Position, method string, err error) {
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
			return Position{}, "", fmt.Errorf("%s: %s: %w", BackupLabel, name, err)
		}
	}
	return begin, method, nil
}
