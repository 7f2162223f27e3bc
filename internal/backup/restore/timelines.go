// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// PostgreSQL follows the highest timeline in the archive. If a copy that was restored by hand has
// archived that timeline, the replay leaves the cluster's own WAL where the copy did.

// checkTimeline returns an error if the replay has followed the wrong timeline. A verification knows
// the right one. A restore can only compare the times of the commits.
func (e *ending) checkTimeline(ctx context.Context, plan Recovery, end ha.RestoreEnd) error {
	j := e.job
	if j.Format != walfile.PostgreSQL || plan.choosesTimeline() {
		return nil
	}
	dir, err := walfile.Open(j.walDir(), j.Format)
	if err != nil {
		return err
	}
	followed, err := readLineage(dir, e.timeline)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the server accepts a timeline without ancestors
		return err
	}
	// A replay can reach its target before the timeline of its last segment begins.
	for len(followed) > 1 && end.LSN < followed.start() && plan.target() != "" {
		followed = followed[:len(followed)-1]
		followed[len(followed)-1].End, e.timeline = history.Open, followed.timeline()
	}
	if own := j.ownLineages(); len(own) > 0 {
		if err := checkOwn(own, followed, end); err != nil {
			return err
		}
		return e.checkOwnRecords(ctx, end)
	}
	left, last, err := e.latestLeft(ctx, dir, followed)
	if err != nil || left == 0 {
		return err
	}
	if began, err := e.beginning(ctx, followed); err != nil || !wasLive(last, began, end) {
		return err
	}
	advice := fmt.Sprintf("set timeline: %d in setup.restore to restore those commits, or timeline: %d to accept their loss", left, e.timeline)
	if j.scratch != "" {
		advice = "follow docs/troubleshoot/alarms.md#foreign-timeline"
	}
	return fmt.Errorf("the restore followed timeline %d to %s, but timeline %d has commits that were not restored, up to %s; %s",
		e.timeline, end, left, last.Format(time.DateTime+"-07"), advice)
}

// wasLive reports whether a timeline that was not replayed, and whose last commit has the given time, may be the
// cluster's. A failed primary can have commits that its successor never received, but they precede the promotion.
// An isolated one writes commits that it cannot acknowledge, but its successor outlasts it. A restored copy
// replaces no primary, so its commits prove nothing.
func wasLive(last time.Time, followed walfile.Beginning, end ha.RestoreEnd) bool {
	return last.After(followed.Time) && (followed.Restored || last.After(time.Unix(0, end.LastCommit)))
}

// checkOwnRecords compares the end of the replay with the member's WAL, if the member still has it. A
// cluster that has returned to snapshots writes other WAL under the names that it has already archived.
func (e *ending) checkOwnRecords(ctx context.Context, end ha.RestoreEnd) error {
	dir, err := walfile.Open(filepath.Join(e.job.memberDir, "pg_wal"), e.job.Format)
	if err != nil {
		return ctx.Err() // the member is being rebuilt
	}
	history, _ := dir.History(dir.Timeline()) // without it, only the last timeline is compared
	own := dir.Log(dir.Timeline(), history)
	archived, err := e.fetchLog(ctx, e.timeline, end.LSN)
	if err != nil {
		return err
	}
	// The member may have switched to its next segment before the position.
	for _, at := range []ha.LSN{end.LSN - end.LSN%e.size, end.LSN} {
		if differs, err := own.Differs(ctx, archived, at); err != nil {
			return err
		} else if differs {
			return fmt.Errorf("the archived segment %s differs from this member's WAL, so a restore would not return the cluster's data; "+
				"if this member is up to date, change to an empty archive and take a new backup", SegmentAt(e.timeline, at, e.size))
		}
	}
	return nil
}

// ownLineages returns what a verification knows about its member's WAL.
func (j *Job) ownLineages() []lineage {
	if j.memberDir == "" {
		return nil
	}
	return slices.DeleteFunc([]lineage{j.memberBefore, ownLineage(j.memberDir)}, func(l lineage) bool { return l == nil })
}

// latestLeft returns the timeline with the latest commit that the backup leads to, but that was not
// replayed. The timeline is 0 if there is no such commit. The server has fetched the history files of
// all timelines between the backup's and its own (restoreTimeLineHistoryFiles in timeline.c).
func (e *ending) latestLeft(ctx context.Context, dir *walfile.Dir, followed lineage) (timeline uint32, latest time.Time, err error) {
	for t := max(e.job.backup.timeline, 1); t < e.timeline; t++ {
		other, err := readLineage(dir, t)
		if i := slices.IndexFunc(followed, func(b walfile.Branch) bool { return b.Timeline == t }); i >= 0 {
			other, err = append(slices.Clone(followed[:i]), walfile.Branch{Timeline: t, End: history.Open}), nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, latest, err
		}
		fork := history.Compare(followed, other).End
		if fork < max(e.job.backup.redo, e.size) { // includes the numbers that a promotion has skipped
			continue
		}
		last, err := e.lastCommit(ctx, t, max(fork, other.start()))
		if err != nil {
			return 0, latest, err
		}
		if last.Time.After(latest) {
			timeline, latest = t, last.Time
		}
	}
	return timeline, latest, nil
}

// lastCommit returns the last archived commit of a timeline after a position.
func (e *ending) lastCommit(ctx context.Context, timeline uint32, from ha.LSN) (walfile.Commit, error) {
	last, err := e.lastSegment(ctx, timeline, from)
	for at := last; err == nil && at != 0 && at+e.size > from; at -= e.size {
		var log *walfile.Log
		var tail walfile.Tail
		if log, err = e.fetchLog(ctx, timeline, at); err != nil {
			break
		}
		if tail, err = log.Tail(ctx, max(at, from)); tail.LastCommit.Start != 0 {
			return tail.LastCommit, err
		}
	}
	return walfile.Commit{}, err
}

// lastSegment returns the start of the last archived segment of a timeline, or 0 if it has none from a
// position on. It finds the end by bisection, and continues after short gaps.
func (e *ending) lastSegment(ctx context.Context, timeline uint32, from ha.LSN) (last ha.LSN, err error) {
	const longestGap = 4
	for {
		name, err := e.firstFrom(ctx, timeline, from, longestGap)
		if err != nil || name == "" {
			return last, err
		}
		last = startOf(name, e.size)
		for step, grows := e.size, true; step >= e.size; {
			found, err := e.has(ctx, SegmentAt(timeline, last+step, e.size))
			if err != nil {
				return 0, err
			}
			if found {
				last += step
			}
			if grows = grows && found; grows {
				step *= 2
			} else {
				step /= 2
			}
		}
		from = last + e.size
	}
}

// beginning returns how the last timeline of a lineage began.
func (e *ending) beginning(ctx context.Context, l lineage) (walfile.Beginning, error) {
	log, err := e.fetchLog(ctx, l.timeline(), l.start())
	if err != nil {
		return walfile.Beginning{}, err
	}
	return log.Beginning(ctx, l.start())
}

// fetchLog fetches the segment that contains a position, and the next one for its last record. The log
// lacks those that the archive lacks, and is valid until the next call.
func (e *ending) fetchLog(ctx context.Context, timeline uint32, at ha.LSN) (*walfile.Log, error) {
	name := filepath.Join(workDir, "other")
	path := filepath.Join(e.job.DataDir, name)
	if err := os.RemoveAll(path); err != nil {
		return nil, err
	}
	if err := engine.MakeDir(path, e.job.Account.Owner); err != nil {
		return nil, err
	}
	for _, position := range []ha.LSN{at, at + e.size} {
		if _, err := e.job.fetchFile(ctx, SegmentAt(timeline, position, e.size), name); err != nil {
			return nil, err
		}
	}
	dir, err := walfile.Open(path, e.job.Format)
	if err != nil {
		return nil, err
	}
	return dir.Log(timeline, nil), nil
}
