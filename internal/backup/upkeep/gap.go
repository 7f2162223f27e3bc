// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// gapWatch keeps the alarm about WAL that a former primary has not archived. The next primary
// archives normally, so nothing else shows the gap.
type gapWatch struct{ Manager }

func (w gapWatch) run(ctx context.Context) {
	const interval = 5 * time.Second
	dir := w.Member().RunDir
	patience := interval
	if w.Member().Engine.Traits().PassesBacklog {
		patience = 6 * interval
	}
	var (
		head, before string
		since        time.Time // when head became the oldest segment of the backlog
		stuck        bool      // since the backlog was last empty
	)
	for {
		status, _ := w.Node.Cluster()
		last, backlog := status.Backups.Last, filepath.Join(dir, restore.BacklogDir)
		if oldest := cmp.Or(restore.SegmentsAfter(backlog, last)...); oldest != head {
			head, since = oldest, time.Now()
		}
		stuck = head != "" && (stuck || time.Since(since) >= patience)
		text := cmp.Or(w.discardWarning(last), inheritedGapWarning(filepath.Join(dir, restore.GapDir), last))
		switch {
		case stuck:
			w.Node.Warn(ha.AlarmArchiveFailing, cmp.Or(w.discardWarning(last), gapWarning(backlog, last), text))
		case text == "" || before != "": // a working archive takes the files within one interval
			w.Node.Warn(ha.AlarmArchiveFailing, text)
		}
		before = text
		if !wait.For(ctx, interval) {
			return
		}
	}
}

// discardWarning describes the gap that archiving.protectWALVolume has left since the last backup, or returns "".
func (w gapWatch) discardWarning(lastBackup int64) string {
	m := w.Member()
	if !m.HasRepository() || !m.Local().Discarded().After(time.Unix(0, lastBackup)) {
		return ""
	}
	return "the WAL archive has a gap, because unarchived WAL was discarded before it could fill the volume"
}

// gapWarning describes the segments in dir that are newer than the last backup, or returns "".
func gapWarning(dir string, lastBackup int64) string {
	needed := restore.SegmentsAfter(dir, lastBackup)
	if len(needed) == 0 {
		return ""
	}
	return fmt.Sprintf("the WAL archive has a gap from %s to %s, which this member could not archive as the primary, so no backup can be restored past it. "+
		"The segments are in %s", needed[0], needed[len(needed)-1], dir)
}

// inheritedGapWarning describes the first gap in a [restore.GapDir] that is newer than the last backup, or returns "".
func inheritedGapWarning(dir string, lastBackup int64) string {
	gaps := restore.SegmentsAfter(dir, lastBackup)
	if len(gaps) == 0 {
		return ""
	}
	return fmt.Sprintf("the WAL archive has a gap up to %s, which a former primary has not archived, so no backup can be restored past it. "+
		"The gap is recorded in %s", gaps[0], dir)
}
