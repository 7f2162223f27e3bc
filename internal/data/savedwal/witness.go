// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A PostgreSQL standby overwrites its last segment when it reconnects, or restores that segment from the
// archive. After a fork on one timeline, its WAL then matches the upstream's while its tables do not. Two things
// still show the fork: a record that was read earlier has changed, or replay has ended in the middle of a record.

// witnessName is the file in the run directory that describes the last record that was read.
const witnessName = "last-record.json"

// witnessed is the content of the file witnessName.
type witnessed struct {
	Data string `json:"data"` // see dataIdentity
	walfile.Mark
}

// Witness detects that a standby's WAL was overwritten with different WAL. Its methods may be called concurrently.
type Witness struct {
	DataDir, RunDir string

	mu sync.Mutex // guards changes of the file
}

// dataIdentity changes when the data directory is replaced by a copy.
func (w *Witness) dataIdentity(dir *walfile.Dir) string {
	info, err := os.Stat(filepath.Join(w.DataDir, "PG_VERSION"))
	if err != nil {
		return ""
	}
	return fmt.Sprint(dir.SystemID, info.Sys().(*syscall.Stat_t).Ino, info.ModTime().UnixNano())
}

func (w *Witness) path() string { return filepath.Join(w.RunDir, witnessName) }

// inspect returns the WAL directory, which is nil if it cannot be read, and the noted record. The last
// result is that of Check.
func (w *Witness) inspect(o ha.Observation) (dir *walfile.Dir, noted walfile.Mark, at ha.LSN) {
	var last witnessed
	text, _ := os.ReadFile(w.path()) // absent until the first call of Advance
	if json.Unmarshal(text, &last) != nil && o.Applied == 0 {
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

// Advance is like Check. If the WAL is intact, it notes the standby's last record for later calls.
func (w *Witness) Advance(ctx context.Context, o ha.Observation, owner atomicfile.Owner) (ha.LSN, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	dir, noted, at := w.inspect(o)
	if dir == nil || at != 0 {
		return at, nil
	}
	last := dir.LastMark(ctx, o.Timeline, o.LSN)
	if last.Start == 0 || last == noted {
		return 0, nil
	}
	// The server may have overwritten the noted record while its successor was read.
	if dir.Replaced(noted) {
		return noted.Start, nil
	}
	text, err := json.Marshal(witnessed{w.dataIdentity(dir), last})
	if err != nil {
		return 0, err
	}
	return 0, atomicfile.Write(w.path(), text, 0o600, owner)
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
	return 0, w.Forget()
}

// LastRecord returns the last record that the data is known to have had as a standby, or the zero value.
func (w *Witness) LastRecord() walfile.Mark {
	_, noted, _ := w.inspect(ha.Observation{})
	return noted
}

// Forget discards the noted record.
func (w *Witness) Forget() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return atomicfile.Remove(w.path())
}
