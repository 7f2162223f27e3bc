// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// A repository has the WAL of shared storage in pieces, which have the size and the names of ordinary segments. Of the last
// piece it has a chain of tails: the first begins at offset 0, and each other one at the end of its predecessor.

// PieceSize is the size of a complete piece.
const PieceSize = ha.LSN(16 * ha.MiB)

// TailSuffix ends the result of [TailAt].
const TailSuffix = ".tail"

// TailAt returns the name of the tail that begins at a position.
func TailAt(timeline uint32, at ha.LSN) string {
	return fmt.Sprintf("%s.%08X%s", SegmentAt(timeline, at, PieceSize), uint64(at%PieceSize), TailSuffix)
}

// PieceStart returns the position at which a piece begins.
func PieceStart(name string) ha.LSN { return startOf(name, PieceSize) }

// assemble is like fetchTo for a segment. It joins the pieces up to the first missing one, and leaves the rest empty.
func (j *Job) assemble(ctx context.Context, name, path string, messages io.Writer) (code int, err error) {
	file := filepath.Join(j.DataDir, path)
	if err := j.write(file, ""); err != nil {
		return 0, err
	}
	out, err := posix.OpenNoFollow(file, os.O_WRONLY, 0)
	if err != nil {
		return 0, err
	}
	defer out.Close()
	timeline, start := timelineOf(name), startOf(name, dssdb.SegmentSize)
	at := start
	for code == 0 && at < start+dssdb.SegmentSize {
		var size ha.LSN
		code = 1 // absent
		if at%PieceSize == 0 {
			size, code, err = j.appendPiece(ctx, out, SegmentAt(timeline, at, PieceSize), messages)
		}
		if err == nil && code == 1 {
			size, code, err = j.appendPiece(ctx, out, TailAt(timeline, at), messages)
		}
		if err != nil {
			return 0, err
		}
		at += size
	}
	// The server would replace the complete segment that came with the backup.
	if worse := code != 0 && slices.Contains(j.inBackup, name); at == start || code > 1 || worse {
		return code, atomicfile.Remove(file)
	}
	j.assembled = max(j.assembled, at)
	return 0, out.Truncate(dssdb.SegmentSize)
}

// appendPiece fetches a piece or a tail, and appends it to a file.
func (j *Job) appendPiece(ctx context.Context, out io.Writer, name string, messages io.Writer) (size ha.LSN, code int, err error) {
	path := filepath.Join(workDir, "piece")
	if code, err := j.runFetch(ctx, name, path, messages); code != 0 || err != nil {
		return 0, code, err
	}
	in, err := posix.OpenNoFollow(filepath.Join(j.DataDir, path), os.O_RDONLY, 0)
	if err != nil {
		return 0, 0, err
	}
	defer in.Close()
	n, err := io.Copy(out, in)
	if err == nil && IsSegment(name) && ha.LSN(n) != PieceSize {
		err = fmt.Errorf("%s in the archive has %d bytes, want %d", name, n, uint64(PieceSize))
	}
	return ha.LSN(n), 0, err
}

// laterPiece is like [ending.listed] for an archive with pieces.
func (j *Job) laterPiece(s survey) string {
	if len(s.segments) == 0 {
		return ""
	}
	last := slices.Max(s.segments)
	if PieceStart(last)+PieceSize <= j.assembled {
		return ""
	}
	return fmt.Sprintf("it has %s, but %s could not be fetched", last, SegmentAt(timelineOf(last), j.assembled, PieceSize))
}

// deliver fetches a file that a server on shared storage has requested, and copies it to the given path in a volume group.
func (s *walService) deliver(ctx context.Context, name, path string, log io.Writer) (code int, err error) {
	local := filepath.Join(workDir, "requested")
	code, err = s.fetchWatched(ctx, name, local, log)
	if code != 0 && IsSegment(name) && slices.Contains(s.inBackup, name) {
		s.watch.skip(name)
	}
	if code != 0 || err != nil {
		return code, err
	}
	if err := s.storage.Put(ctx, filepath.Join(s.DataDir, local), s.storage.WAL+"/pg_xlog/"+filepath.Base(path)); err != nil {
		return 0, err
	}
	return 0, atomicfile.Remove(filepath.Join(s.DataDir, local))
}
