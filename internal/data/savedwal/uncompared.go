// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/cause"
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
	if saved.Path = s.pathOf(saved); err == nil {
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

// firstTermFinder is a reviewer that knows the cluster's first term. The reviewer of an [ha.Node] is one.
type firstTermFinder interface {
	FirstTerm(ctx context.Context) (ha.Reign, error)
}

// CheckNotOlderThanCluster returns an error if the WAL has a commit on the timeline of the cluster's first term, from
// before that term began. The first primary knew nothing of earlier timelines, so it may have reused a number.
func (s Store) CheckNotOlderThanCluster(ctx context.Context, spec ha.RejoinSpec, tail Tail) error {
	finder, ok := spec.Reviewer.(firstTermFinder)
	if !ok || spec.Upstream.As != "" { // the history does not describe another cluster's timelines
		return nil
	}
	first, err := finder.FirstTerm(ctx)
	if err != nil || first.Adopted || first.Timeline != tail.Known.Timeline {
		return err
	}
	end, err := tail.Log.Tail(ctx, first.Start)
	last, began := end.LastCommit, time.Unix(0, first.Wall)
	if err != nil || last.Time.IsZero() || last.Start < first.Start || !last.Time.Before(began.Add(-time.Second)) {
		return err
	}
	return &earlierClusterError{member: s.member, first: first.Holder}
}

// earlierClusterError holds back the copy of a member whose timeline is from a cluster that was renamed or started over.
type earlierClusterError struct{ member, first ha.MemberID }

func (e *earlierClusterError) Error() string {
	return fmt.Sprintf("%[1]s keeps its data, because it has commits from before %[2]s became the first primary, on a timeline whose number %[2]s has used again. "+
		`Export the missing rows from %[1]s. To continue, run "gausskit reinit %[1]s"`, e.member, e.first)
}

func (e *earlierClusterError) ProblemCode() string { return cause.HeldForExport }

func (e *earlierClusterError) Unwrap() error { return ha.ErrDataAtRisk }
