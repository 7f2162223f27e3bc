// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walfile

import (
	"context"

	"github.com/gausskit/gausskit/ha/wal"
)

// Probe reports whether another server has a record with a checksum at a position. It need not tell a different
// record from WAL that the server has removed.
type Probe func(ctx context.Context, start wal.LSN, checksum uint32) (bool, error)

// SharedEnd returns the position up to which another server has this log, or 0 if no commit is found in both. Only
// a shared commit proves that the earlier WAL is shared too; see [Log.LastCommitHeader]. The number of probes is
// logarithmic in the size of the log.
func (l *Log) SharedEnd(ctx context.Context, has Probe) (wal.LSN, error) {
	if len(l.Segments) == 0 {
		return 0, nil
	}
	r := l.reader()
	defer r.close()
	oldest, top := l.Segments[0].Start, l.Segments[len(l.Segments)-1].Start+r.segmentSize()
	s := sharedSearch{has: has, high: top}
	// The steps are short, because the other server may have removed the WAL that lies a little before the fork.
	newest := wal.LSN(0)
	for limit := top; s.low == 0; {
		commit, err := l.LastCommitHeader(ctx, oldest, limit)
		if err != nil || commit.Start == 0 {
			return 0, err
		}
		if err := s.narrow(ctx, commit); err != nil {
			return 0, err
		}
		newest = max(newest, commit.Start)
		limit = commit.Start - min(commit.Start, (newest-commit.Start)/4)
	}
	lastCommit := func(ctx context.Context, limit wal.LSN) (Header, error) { return l.LastCommitHeader(ctx, s.low, limit) }
	if err := s.bisect(ctx, lastCommit); err != nil {
		return 0, err
	}
	if err := s.bisect(ctx, l.LastHeader); err != nil {
		return 0, err
	}
	return s.low, nil
}

// sharedSearch holds the bounds of [Log.SharedEnd].
type sharedSearch struct {
	has  Probe
	low  wal.LSN // the end of the last record that is known to be shared
	high wal.LSN // the start of the first record that is known not to be
}

func (s *sharedSearch) narrow(ctx context.Context, h Header) error {
	shared, err := s.has(ctx, h.Start, h.checksum)
	switch {
	case err != nil:
		return err
	case shared:
		s.low = h.End
	default:
		s.high = h.Start
	}
	return nil
}

// bisect narrows the bounds until last finds no record between them.
func (s *sharedSearch) bisect(ctx context.Context, last func(ctx context.Context, limit wal.LSN) (Header, error)) error {
	for searched := s.low; searched < s.high; {
		middle := s.high - (s.high-searched)/2
		h, err := last(ctx, middle)
		if err == nil && h.End > s.low {
			err = s.narrow(ctx, h)
		}
		if err != nil {
			return err
		}
		searched = min(middle, s.high)
		if s.high == h.Start { // records before that one remain to be searched
			searched = s.low
		}
	}
	return nil
}
