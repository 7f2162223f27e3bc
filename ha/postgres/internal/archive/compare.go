// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/walfile"
)

// Comparison is the result of [Archive.Compare].
type Comparison struct {
	// Differs is the position of a local record in whose place the archive has other WAL, or 0.
	Differs ha.LSN
	// Unconfirmed lists the local segments that are newer than the last one that is known to match.
	Unconfirmed []string
}

// Compare compares local segments of the given size with the archive's, newest first, until the archive has one. A record
// contains the position of its predecessor and a checksum, so an equal record also confirms the earlier segments.
// An archive that is slow or unavailable confirms nothing.
func (ar *Archive) Compare(ctx context.Context, local *walfile.Log, segments []walfile.Segment, size ha.LSN) (c Comparison) {
	command, _ := ar.conf.RestoreCommand()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	for _, s := range slices.Backward(segments) {
		if last, _ := local.LastHeader(ctx, s.Start+size); last.Start >= s.Start { // zero once ctx is done
			switch theirs := ar.fetchBytes(ctx, command, s.Name, int64(last.Start-s.Start), len(last.Bytes)); {
			case theirs == nil:
			case bytes.Equal(theirs, last.Bytes):
				return c
			default:
				return Comparison{Differs: last.Start}
			}
		}
		c.Unconfirmed = append(c.Unconfirmed, s.Name)
	}
	return c
}

// fetchBytes returns a part of an archived segment, or nil if it cannot be read.
func (ar *Archive) fetchBytes(ctx context.Context, command, name string, offset int64, length int) []byte {
	got := ar.dir.RunPath(fmt.Sprintf("segment.%d", ar.fetches.Add(1)))
	_ = os.Remove(got) // left by a manager that crashed
	defer os.Remove(got)
	if ar.shell(ctx, command, name, got) != nil {
		return nil
	}
	f, err := os.Open(got)
	if err != nil {
		return nil
	}
	defer f.Close()
	part := make([]byte, length)
	if _, err := f.ReadAt(part, offset); err != nil {
		return nil
	}
	return part
}
