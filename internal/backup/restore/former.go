// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// FormerList is the file in the run directory that lists the databases that were set aside.
const FormerList = "restore.former"

// Former describes a stopped database that is set aside for a restore in place.
type Former struct {
	Dir        string         `json:"dir"`          // its data directory after the move
	ID         string         `json:"id,omitempty"` // of the plan; it sorts like a restore [ID]
	SystemID   uint64         `json:"systemId,string"`
	LastCommit walfile.Commit `json:"lastCommit,omitzero"`
	// OpenEnded is true unless the WAL ends as that of a primary that has shut down cleanly and archived
	// its last commit. Such a primary writes its shutdown checkpoint to a new segment (ShutdownXLOG in
	// xlog.c), and sends it to the standbys.
	OpenEnded bool `json:"openEnded,omitempty"`
	// Held is true if the member's rejoin was held. Its commits are then missing from the cluster's history.
	Held bool `json:"held,omitempty"`
}

// ReadFormer describes the database in a data directory. The result is zero if there is no WAL.
func ReadFormer(ctx context.Context, dataDir string) (Former, error) {
	dir, err := walfile.Open(filepath.Join(dataDir, "pg_wal"), walfile.PostgreSQL)
	if err != nil {
		dir, err = walfile.Open(filepath.Join(dataDir, "pg_xlog"), walfile.OpenGauss)
	}
	if err != nil || len(dir.Segments) == 0 {
		return Former{}, ctx.Err() // a lost WAL directory is a reason to restore, and must not prevent it
	}
	history, _ := dir.History(dir.Timeline()) // without it, only the last timeline is read
	log := dir.Log(dir.Timeline(), history)
	tail, err := log.Tail(ctx, 0)
	inLastSegment := tail.LastCommit.Start != 0 && len(log.From(tail.LastCommit.Start)) == 1
	held := custody.MarksIn(dataDir).Doubts.Has(custody.Held)
	return Former{SystemID: dir.SystemID, LastCommit: tail.LastCommit, OpenEnded: !tail.Shutdown || inLastSegment, Held: held}, err
}

// formers returns the databases that were set aside, and were neither deleted nor brought back.
func (r Records) formers() (list []Former) {
	if text, err := os.ReadFile(filepath.Join(r.RunDir, FormerList)); err != nil || json.Unmarshal(text, &list) != nil {
		return nil
	}
	return slices.DeleteFunc(list, func(f Former) bool {
		_, err := os.Stat(filepath.Join(f.Dir, "global"))
		return err != nil
	})
}

// AddFormer records a database that was set aside, for the comparison with a later restore.
func (r Records) AddFormer(f Former) error {
	text, err := json.Marshal(append(r.formers(), f))
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(r.RunDir, FormerList), append(text, '\n'), 0o600, r.Owner)
}

// exceeds reports whether the database has a commit that a restore without a target has not reached.
// Only the times show that if the restore has followed another timeline, or has read the backups from
// before an earlier restore or a major upgrade, which both change the system identifier.
func (f Former) exceeds(end savedEnd) bool {
	c := f.LastCommit
	later := end.LastCommit != 0 && c.Time.After(time.Unix(0, end.LastCommit))
	if f.SystemID == end.Source {
		return c.Start > end.LSN || later
	}
	return later || (end.LastCommit == 0 && !end.Taken.IsZero() && c.Time.After(end.Taken))
}

// leftBehind returns a warning if a database that was set aside on this host has commits that the
// restored one lacks, or "". A backup of none of these databases lacks their commits, however recent it is.
func (r Records) leftBehind() string {
	end := r.readEnd()
	if end.Source == 0 {
		return ""
	}
	restored, _ := ReadID(r.DataDir) // its reader reports a damaged file
	formers := r.formers()
	unrelated := !slices.ContainsFunc(formers, func(f Former) bool { return f.SystemID == end.Source })
	for _, f := range slices.Backward(formers) {
		replaced := restored == "" || f.ID <= string(restored) // a host can also set its data aside later, to copy the primary's
		if lacking := f.Held || (replaced && unrelated); !lacking && !f.exceeds(end) {
			continue
		}
		hint := ""
		if f.Held {
			hint = "; its rejoin was held"
		} else if f.SystemID != end.Source {
			hint = "; the backup is not of that database, so check that setup.restore reads its repository, and not an older one"
		}
		return fmt.Sprintf("the restore lacks commits that are in %s: it ended at %s, but that database has a commit at %s%s",
			f.Dir, end.RestoreEnd, f.LastCommit, hint)
	}
	return ""
}
