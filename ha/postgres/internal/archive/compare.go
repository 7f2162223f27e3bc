// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// Comparison is the result of [Archive.Compare].
type Comparison struct {
	// Differs is the position of a local record in whose place the archive has other WAL, or 0.
	Differs ha.LSN
	// Unconfirmed lists the local segments that are newer than the last one that is known to match.
	Unconfirmed []string
}

// Compare compares local segments of the given size with the archive's, newest first, until it finds an equal commit,
// which also confirms the earlier segments. An archive that is slow or unavailable confirms nothing.
func (ar *Archive) Compare(ctx context.Context, local *walfile.Log, segments []walfile.Segment, size ha.LSN) (c Comparison) {
	command, _ := ar.conf.RestoreCommand()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for _, s := range slices.Backward(segments) {
		var theirs *os.File
		skipped := ar.unlessSkipped(ctx, func() error {
			theirs = ar.fetchSegment(ctx, command, s)
			return nil
		})
		if skipped != nil || theirs == nil {
			c.Unconfirmed = append(c.Unconfirmed, s.Name)
			continue
		}
		last, _ := local.LastHeader(ctx, s.Start+size) // both are zero once ctx is done
		commit, err := local.LastCommitHeader(ctx, s.Start, s.Start+size)
		differs := firstDifferent(theirs, s.Start, commit, last)
		theirs.Close()
		switch {
		case differs != 0:
			return Comparison{Differs: differs}
		case commit.Start >= s.Start:
			return c
		case err != nil || last.Start < s.Start:
			c.Unconfirmed = append(c.Unconfirmed, s.Name)
		}
	}
	return c
}

// firstDifferent returns the position of the first record in whose place a segment has other bytes, or 0.
func firstDifferent(segment io.ReaderAt, start ha.LSN, records ...walfile.Header) ha.LSN {
	for _, record := range records {
		if record.Start < start {
			continue
		}
		part := make([]byte, len(record.Bytes))
		if _, err := segment.ReadAt(part, int64(record.Start-start)); err != nil || !bytes.Equal(part, record.Bytes) {
			return record.Start
		}
	}
	return 0
}

// fetchSegment opens the archive's copy of a segment, or returns nil if there is no complete one.
func (ar *Archive) fetchSegment(ctx context.Context, command string, s walfile.Segment) (f *os.File) {
	ar.withFetched(ctx, command, s.Name, func(path string) {
		if info, err := os.Stat(path); err == nil && info.Size() == s.Size {
			f, _ = os.Open(path) // nil after an error
		}
	})
	return f
}

// withFetched fetches the named file with a restore command, and passes its temporary path to use. It
// reports whether the command delivered a file.
func (ar *Archive) withFetched(ctx context.Context, command, name string, use func(path string)) bool {
	path := ar.dir.RunPath(fmt.Sprintf("segment.%d", ar.fetches.Add(1)))
	_ = os.Remove(path)   // left by a manager that crashed
	defer os.Remove(path) // a failed command can leave a part of the file
	if ar.shell(ctx, command, name, path) != nil {
		return false
	}
	if _, err := os.Lstat(path); err != nil {
		return false
	}
	use(path)
	return true
}
