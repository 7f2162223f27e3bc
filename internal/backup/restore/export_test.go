// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/command"
)

// CheckLinks checks the restored links as if the backup tool had started at the given time.
func (j *Job) CheckLinks(began time.Time) error { return j.checkLinks(began) }

// CheckTimeline checks a replay that began on timeline 1 at redo, and ended on the given timeline. A
// verification has the data directory of its member.
func (j *Job) CheckTimeline(ctx context.Context, redo ha.LSN, timeline uint32, end ha.RestoreEnd, memberDir string) error {
	j.backup, j.memberDir = backupInfo{redo: redo, timeline: 1}, memberDir
	plan := j.Plan(func(string) string { return "" })
	return j.newEnding(plan, &Replay{End: end.LSN, recent: []string{SegmentAt(timeline, end.LSN, j.segmentSize())}}).checkTimeline(ctx, plan, end)
}

// CheckArchived checks the end of a verification against the segment that the primary has archived last.
func (j *Job) CheckArchived(ctx context.Context, segment string, end ha.LSN) error {
	j.archived = segment
	j.Plan(func(string) string { return "" })
	return j.checkArchived(ctx, ha.RestoreEnd{LSN: end}, SegmentAt(1, end, j.segmentSize()))
}

// SaveEnd records the end of a restore of the given database.
func (j *Job) SaveEnd(systemID uint64, taken time.Time, end ha.RestoreEnd) error {
	j.backup.systemID, j.backup.taken, j.end = systemID, taken, end
	return j.saveEnd(Plan(j.Restore, func(string) string { return "" }))
}

// RunUntilReady runs a temporary server, with the given timeout for its first shutdown.
func (j *Job) RunUntilReady(ctx context.Context, server command.Cmd, timeout time.Duration) (Replay, error) {
	return j.runUntilReady(ctx, server, "replaying", timeout)
}
