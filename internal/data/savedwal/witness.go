// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A PostgreSQL standby overwrites its last segment when it reconnects, or restores that segment from the
// archive. After a fork on one timeline, its WAL then matches the upstream's while its tables do not. Two things
// still show the fork: a record that was read earlier has changed, or replay has ended in the middle of a record.

// Witness detects that a standby's WAL was overwritten with different WAL. Its methods may be called concurrently.
type Witness struct {
	DataDir string
	Ledger  *custody.Ledger
}

// dataIdentity changes when the data directory is replaced by a copy.
func (w *Witness) dataIdentity(dir *walfile.Dir) string {
	info, err := os.Stat(filepath.Join(w.DataDir, "PG_VERSION"))
	if err != nil {
		return ""
	}
	st, _ := posix.StatOf(info)
	return fmt.Sprint(dir.SystemID, st.Inode, info.ModTime().UnixNano())
}

// inspect returns the WAL directory, which is nil if it cannot be read, and the noted record. The last
// result is that of Check.
func (w *Witness) inspect(o ha.Observation) (dir *walfile.Dir, noted walfile.Mark, at ha.LSN) {
	last, _ := w.Ledger.LastRecord() // the gate reports an unreadable note
	if last.Start == 0 && o.Applied == 0 {
		return nil, noted, 0
	}
	dir, err := walfile.Open(filepath.Join(w.DataDir, "pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return nil, noted, 0
	}
	if last.Data == w.dataIdentity(dir) {
		noted = last.Mark
	}
	if dir.Replaced(noted) {
		return dir, noted, noted.Start
	}
	if _, inside := dir.MarkAt(o.Timeline, o.Applied); inside {
		return dir, noted, o.Applied
	}
	return dir, noted, 0
}

// Check returns a position at which the WAL was overwritten, or 0. The observation is that of a running
// standby, or the zero value.
func (w *Witness) Check(o ha.Observation) ha.LSN {
	_, _, at := w.inspect(o)
	return at
}

// Advance is like Check. If the WAL is intact, it notes the standby's last record for later calls. An unreadable
// note stays until the standby streams.
func (w *Witness) Advance(ctx context.Context, o ha.Observation) (overwritten ha.LSN, err error) {
	err = w.Ledger.AdvanceLastRecord(func() (none custody.LastRecord) {
		dir, noted, at := w.inspect(o)
		overwritten = at
		if dir == nil || at != 0 {
			return none
		}
		if _, err := w.Ledger.LastRecord(); err != nil && !o.Streaming {
			return none
		}
		last := dir.LastMark(ctx, o.Timeline, o.LSN)
		if last == noted {
			return none
		}
		if dir.Replaced(noted) { // while its successor was read
			overwritten = noted.Start
			return none
		}
		return custody.LastRecord{Data: w.dataIdentity(dir), Mark: last}
	})
	return overwritten, err
}

// CheckStopped is like Check for a server that is about to start. It forgets a record that the WAL no longer
// has, as after a restore from a snapshot, because the server may then receive other WAL in its place.
func (w *Witness) CheckStopped() (ha.LSN, error) {
	dir, noted, at := w.inspect(ha.Observation{})
	if at != 0 || noted.Start == 0 {
		return at, nil
	}
	if now, _ := dir.MarkAt(noted.Timeline, noted.Start); now == noted {
		return 0, nil
	}
	return 0, w.Ledger.ForgetLastRecord()
}

// LastRecord returns the last record that the data is known to have had as a standby, or the zero value.
func (w *Witness) LastRecord() walfile.Mark {
	_, noted, _ := w.inspect(ha.Observation{})
	return noted
}
