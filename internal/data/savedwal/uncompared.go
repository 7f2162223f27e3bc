// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// uncomparedDir is the subdirectory for [Store.KeepUncompared]. Its set neither replaces one with known commits,
// nor appears in the cluster's history.
const uncomparedDir = "uncompared"

// KeepUncompared saves the newest segments of a member whose WAL could not be compared with the upstream's, in
// place of the last such set. A failure is logged. It returns an error only if ctx is done.
func (s Store) KeepUncompared(ctx context.Context, t Tail) error {
	saved := t.Known
	saved.Commits, saved.Problem = ha.CommitsUnknown, "the upstream had removed the WAL to compare it with"
	segments := slices.Clone(t.Log.Segments)
	slices.Reverse(segments)
	names := s.describe(ctx, t, &saved, segments)
	err := engine.MakeDir(s.cfg.Dir, s.owner)
	s.cfg.Dir, s.cfg.Keep = filepath.Join(s.cfg.Dir, uncomparedDir), 1
	if sets, _ := s.sets(); slices.ContainsFunc(sets, func(old ha.SavedWAL) bool { return old.ID == saved.ID }) {
		return ctx.Err()
	}
	saved.Path = s.pathOf(saved)
	if err == nil {
		err = s.write(ctx, t, saved, names)
	}
	if err != nil {
		s.log.Error("cannot save the WAL that could not be compared with the upstream's", zap.Error(err))
	} else {
		s.log.Info("saved the WAL that could not be compared with the upstream's", zap.String("path", saved.Path), zap.Stringer("size", saved.Size))
	}
	return ctx.Err()
}

// LastWritten returns the time of the last commit in the WAL. Without a commit, it returns the time at which the last
// segment was changed. The log must have a segment.
func (t Tail) LastWritten(ctx context.Context) (time.Time, error) {
	end, err := t.Log.Tail(ctx, t.Log.Segments[0].Start)
	if end.LastCommit.Time.IsZero() {
		return t.Log.Segments[len(t.Log.Segments)-1].Modified, err
	}
	return end.LastCommit.Time, err
}

// LastCommit returns the time of the last commit after a position, or the zero time.
func (t Tail) LastCommit(ctx context.Context, after ha.LSN) (time.Time, error) {
	end, err := t.Log.Tail(ctx, after)
	if end.LastCommit.Start < after {
		return time.Time{}, err
	}
	return end.LastCommit.Time, err
}
