// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

func second(n int) time.Time { return time.Date(2026, 3, 14, 9, 0, n, 0, time.UTC) }

// branch is the WAL of one timeline.
type branch struct {
	*waltest.Builder
	timeline uint32
	history  string
	start    ha.LSN
	next     ha.LSN // where the next record begins
	end      ha.RestoreEnd
}

func firstBranch() *branch {
	b := &branch{Builder: waltest.New(walfile.PostgreSQL), timeline: 1, start: waltest.SegmentSize}
	b.next = b.Change(10)
	return b.commit(1)
}

// commit writes about a segment for each of the given times, and then one without a commit.
func (b *branch) commit(seconds ...int) *branch {
	for _, n := range seconds {
		b.Change(waltest.SegmentSize)
		b.end = ha.RestoreEnd{LSN: b.CommitAt(second(n)), LastCommit: second(n).UnixNano()}
	}
	b.next = b.Change(waltest.SegmentSize)
	return b
}

func (b *branch) promote(timeline uint32, at int) *branch {
	child := &branch{Builder: b.Clone(), timeline: timeline, history: b.history + fmt.Sprintf("%d\t%s\treason\n", b.timeline, b.next), start: b.next,
		end: ha.RestoreEnd{LSN: b.next, LastCommit: b.end.LastCommit}}
	child.next = child.Promote(second(at))
	return child
}

func (b *branch) write(t *testing.T, dir string) {
	t.Helper()
	wants(t, os.MkdirAll(dir, 0o700), "")
	b.WriteTimeline(t, dir, b.timeline, b.start)
	if b.history != "" {
		wants(t, os.WriteFile(filepath.Join(dir, walfile.HistoryName(b.timeline)), []byte(b.history), 0o600), "")
	}
}

// replayed checks the end of a replay that has followed the last of the archived branches.
func replayed(t *testing.T, member *branch, env []string, archived ...*branch) error {
	t.Helper()
	j, archive, memberDir := newJob(t, "true"), t.TempDir(), ""
	j.WALCommand, j.Env = "cp "+archive+"/%f %p", env
	wants(t, os.Mkdir(j.DataDir+"/gausskit.restoring", 0o700), "")
	for _, b := range archived {
		b.write(t, archive)
		b.write(t, j.DataDir+"/pg_wal")
	}
	if member != nil {
		memberDir = t.TempDir()
		member.write(t, memberDir+"/pg_wal")
	}
	last := archived[len(archived)-1]
	return j.CheckTimeline(t.Context(), waltest.SegmentSize, last.timeline, last.end, memberDir)
}

func TestRestoreDoesNotLeaveLaterCommits(t *testing.T) {
	t.Run("a copy that was restored by hand", func(t *testing.T) {
		own := firstBranch()
		foreign := own.promote(2, 10).commit(11)
		own.commit(2, 3, 4, 5, 6, 7, 8, 9, 12)
		wants(t, replayed(t, nil, nil, own, foreign), "up to 2026-03-14 09:00:12+00; set timeline: 1 in setup.restore")
		wants(t, replayed(t, nil, []string{restore.TimelineVariable + "=2"}, own, foreign), "")
	})
	t.Run("the later commits are on a sibling", func(t *testing.T) {
		first := firstBranch()
		foreign := first.promote(4, 10)
		own := first.commit(2).promote(3, 3).commit(4, 20)
		wants(t, replayed(t, nil, nil, first, own, foreign), "set timeline: 3 in setup.restore")
	})
	t.Run("a failover to an idle primary", func(t *testing.T) {
		former := firstBranch()
		heir := former.promote(2, 10)
		wants(t, replayed(t, nil, nil, former.commit(2), heir), "")
	})
	t.Run("a failover beside a former primary that still runs", func(t *testing.T) {
		former := firstBranch()
		heir := former.promote(2, 10).commit(11, 30)
		wants(t, replayed(t, nil, nil, former.commit(2, 15), heir), "")
	})
}

func TestVerificationEndsInTheMembersHistory(t *testing.T) {
	first := firstBranch()
	second, foreign := first.promote(2, 10).commit(11), first.promote(3, 20).commit(21)
	namesake := first.commit(2).promote(2, 30).commit(31)
	third := second.promote(4, 12).commit(13)
	snapshot := func() *branch { return firstBranch().promote(2, 10) }
	for name, c := range map[string]struct {
		member, followed *branch
		want             string
	}{
		"the member's timeline":     {third, third, ""},
		"a rewritten timeline":      {snapshot().commit(20, 21, 22), snapshot().commit(11, 12), "differs from this member's WAL"},
		"an ancestor":               {third, second, ""},
		"an unknown timeline":       {first, foreign, "timeline 3 at"},
		"a timeline that was left":  {third, foreign, "not in the history of this member's timeline 4"},
		"another with its number":   {second, namesake, "not in the history"},
		"the end of a lost primary": {second, first, "try again when timeline 2 has archived WAL"},
	} {
		t.Run(name, func(t *testing.T) { wants(t, replayed(t, c.member, nil, c.followed), c.want) })
	}
}

func TestChosenTimelineReachesTheToolAndTheServer(t *testing.T) {
	r := ha.Restore{Run: []string{"/usr/bin/pgbackrest", "restore"}, Env: []string{restore.TimelineVariable + "=2"}}
	if got := fmt.Sprint(restore.Arguments(r, "/d")); got != "[restore --pg1-path=/d --target-timeline=2]" {
		t.Errorf("got the arguments %s", got)
	}
	if got := restore.Plan(r, func(string) string { return "latest" })["recovery_target_timeline"]; got != "2" {
		t.Errorf("got the timeline %q, want 2", got)
	}
}

func TestVerificationNeedsWhatThePrimaryHasArchived(t *testing.T) {
	const segment = "000000010000000000000003"
	j, archive := newJob(t, "true"), t.TempDir()
	j.WALCommand = "cp " + archive + "/%f %p"
	wants(t, os.Mkdir(j.DataDir+"/gausskit.restoring", 0o700), "")
	wants(t, j.CheckArchived(t.Context(), segment, 0x2000100), "the archive lacks "+segment)
	wants(t, j.CheckArchived(t.Context(), segment, 0x3000100), "the archive lacks "+segment)
	wants(t, j.CheckArchived(t.Context(), segment, 0x4000100), "") // the backup is newer
	wants(t, j.CheckArchived(t.Context(), "", 0x2000100), "")
	wants(t, os.WriteFile(filepath.Join(archive, segment), []byte("WAL"), 0o644), "")
	wants(t, j.CheckArchived(t.Context(), segment, 0x3000100), "")
	wants(t, j.CheckArchived(t.Context(), segment, 0x1000100), "did not reach")

	const history = "00000002.history"
	wants(t, j.CheckArchived(t.Context(), history, 0x4000100), "the archive lacks "+history)
	wants(t, os.WriteFile(filepath.Join(archive, history), []byte("1\t0/4000200\tx\n"), 0o644), "")
	wants(t, j.CheckArchived(t.Context(), history, 0x4000100), "")
}
