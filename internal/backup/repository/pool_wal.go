// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// The server archives only complete segments. On shared storage they have 1 GiB, and a switch blocks all commits while it
// pads one (xlog.cpp: CopyXLogRecordToWAL), also in the shutdown of a switchover. So the server does not archive there. The
// primary's manager reads the WAL from the volumes, and stores it in the pieces and tails that package restore describes.
//
// All members share that WAL, and only flushed records are stored, so a failover never changes what the archive has.

const (
	// longTail is the size from which a tail stays as it is. A shorter one is replaced, which keeps their chain short.
	longTail = 64 << 10
	// poolTimeline is the only timeline of openGauss.
	poolTimeline = 1
)

// shipped is how far this member has archived.
type shipped struct {
	Place string `json:"place"` // the archive
	End   ha.LSN `json:"end"`
	Tail  ha.LSN `json:"tail"` // where the next tail begins; the last one if it is to be replaced
}

// nextFile returns the name and the range of the next file that brings the archive closer to a position, and the state after it.
func (s shipped) nextFile(to ha.LSN) (name string, from ha.LSN, after shipped) {
	piece := s.End - s.End%restore.PieceSize
	if end := piece + restore.PieceSize; end <= to {
		return restore.SegmentAt(poolTimeline, piece, restore.PieceSize), piece, shipped{s.Place, end, end}
	}
	after = shipped{s.Place, to, s.Tail}
	if to-s.Tail >= longTail {
		after.Tail = to
	}
	return restore.TailAt(poolTimeline, s.Tail), s.Tail, after
}

// Shipment is a request to archive the WAL of shared storage.
type Shipment struct {
	Archive Archive
	To      ha.LSN // the end of a flushed record
	// Resync is true if another member may have archived since this one did.
	Resync bool
	Until  time.Time // when to stop, unless it is zero
	Owner  atomicfile.Owner
	// Read is [dssdb.Storage.ReadWAL].
	Read func(segment string, offset int64, p []byte) error
}

// Ship archives WAL, and returns the position that it has reached. WAL that the server has removed leaves a gap.
func (s Setup) Ship(ctx context.Context, q Shipment) (end ha.LSN, err error) {
	err = privilege.In(s.RunDir, q.Owner, func() error {
		lock, _, err := engine.OpenLog(s.shippedFile()+".lock", q.Owner)
		if err != nil {
			return err
		}
		defer lock.Close()
		if err := filelock.Wait(ctx, lock); err != nil {
			return err
		}
		state, err := s.resume(ctx, q)
		if err != nil {
			return err
		}
		for err == nil && state.End < q.To && (q.Until.IsZero() || time.Now().Before(q.Until)) {
			state, err = s.shipNext(ctx, q, state)
		}
		end = state.End
		text, _ := json.Marshal(state) // it has only types that JSON supports
		return errors.Join(err, atomicfile.Write(s.shippedFile(), text, 0o600, q.Owner))
	})
	return end, err
}

func (s Setup) shippedFile() string { return filepath.Join(s.RunDir, "archived-wal.json") }

// resume returns the saved state, or else one that continues after the archive's last piece.
func (s Setup) resume(ctx context.Context, q Shipment) (state shipped, err error) {
	place, a := s.Place(q.Archive.Name, ""), q.Archive
	if text, err := os.ReadFile(s.shippedFile()); !q.Resync && err == nil && json.Unmarshal(text, &state) == nil && state.Place == place {
		return state, nil
	}
	if err := s.Tool().ReadWAL(ctx, &a); err != nil {
		return state, err
	}
	from := q.To
	if len(a.Backups) > 0 {
		from = min(from, a.Latest().StartLSN)
	}
	from -= from % dssdb.SegmentSize
	if a.lastSegment != "" {
		from = restore.PieceStart(a.lastSegment) + restore.PieceSize
	}
	return shipped{place, from, from}, nil
}

// shipNext stores one file with the archive's script.
func (s Setup) shipNext(ctx context.Context, q Shipment, state shipped) (shipped, error) {
	name, from, after := state.nextFile(q.To)
	content := make([]byte, after.End-from)
	err := q.Read(restore.SegmentAt(poolTimeline, from, dssdb.SegmentSize), int64(from%dssdb.SegmentSize), content)
	if next := from - from%dssdb.SegmentSize + dssdb.SegmentSize; errors.Is(err, fs.ErrNotExist) && next < q.To {
		return shipped{state.Place, next, next}, nil
	} else if err != nil {
		return state, err
	}
	const script = `trap 'rm -f "$2"' EXIT; (umask 077; cat >"$2"); /bin/sh "$1" "$2" "$3" ` + restore.IDFile
	args := []string{"-ec", script, "sh", s.ScriptFile(), filepath.Join(s.RunDir, "archived-wal.part"), name}
	store := command.Cmd{Path: "/bin/sh", Args: args, Dir: s.DataDir, Stdin: content, Env: []string{"GAUSSKIT_ON_PRIMARY=true"}}
	if _, err := s.run(ctx, shortTimeout, store); err != nil {
		return state, fmt.Errorf("cannot archive WAL: %w", err)
	}
	return after, nil
}

// WithTails returns how far a restore gets with the tails up to a result of [Setup.Ship].
func (r Reach) WithTails(end ha.LSN) Reach {
	if r.End != 0 && r.End >= end-end%restore.PieceSize {
		r.End = max(r.End, end)
	}
	return r
}
