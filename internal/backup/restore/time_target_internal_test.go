// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func targetTime() time.Time { return time.Date(2026, 3, 14, 9, 30, 0, 0, time.UTC) }

// newWatch returns the watch of a restore whose backup begins with the first record of a builder.
func newWatch(t *testing.T, format walfile.Format) *targetWatch {
	j := &Job{DataDir: t.TempDir(), Format: format, Log: zap.NewNop(), backup: backupInfo{redo: waltest.SegmentSize}}
	w, err := j.watchTarget(Target(ha.Restore{Time: targetTime()}))
	testkit.Must(t, err, os.Mkdir(j.walDir(), 0o700), os.Mkdir(filepath.Join(j.DataDir, workDir), 0o700))
	return w
}

func commitsIn(t *testing.T, path string) int {
	dir, err := walfile.Open(path, walfile.OpenGauss)
	testkit.Must(t, err)
	s, err := dir.Log(1, nil).Scan(t.Context(), waltest.SegmentSize)
	testkit.Must(t, err)
	return s.Commits
}

// TestOpenGaussGetsNoWALFromALaterTwoPhaseCommitOn moves that commit across the end of a segment.
func TestOpenGaussGetsNoWALFromALaterTwoPhaseCommitOn(t *testing.T) {
	for before := waltest.SegmentSize - 400; before < waltest.SegmentSize-200; before += 8 {
		for inBackup := range 4 { // the number of segments that come with the backup
			b, w, archive := waltest.New(walfile.OpenGauss), newWatch(t, walfile.OpenGauss), t.TempDir()
			b.CommitPreparedAt(targetTime())
			b.Change(before)
			b.CommitPreparedAt(targetTime().Add(time.Microsecond))
			b.CommitPreparedAt(targetTime().Add(-time.Microsecond))
			b.Change(waltest.SegmentSize + 200)
			b.CommitAt(targetTime().Add(time.Second))
			names, own := b.Write(t, archive), w.job.walDir()
			for _, name := range names[:inBackup] {
				testkit.Must(t, os.Link(filepath.Join(archive, name), filepath.Join(own, name)))
			}
			testkit.Must(t, w.readBackup(t.Context()))
			for _, name := range names { // a restore_command can link to the archive
				testkit.Must(t, os.Link(filepath.Join(archive, name), own+"/RECOVERYXLOG"))
				remains, err := w.receive(t.Context(), name, "pg_xlog/RECOVERYXLOG")
				testkit.Must(t, err)
				if remains {
					testkit.Must(t, os.RemoveAll(filepath.Join(own, name)), os.Rename(own+"/RECOVERYXLOG", filepath.Join(own, name)))
				}
			}
			if got, kept := commitsIn(t, own), commitsIn(t, archive); got != 1 || kept != 4 {
				t.Errorf("after %d bytes, with %d segments in the backup: the server has %d commits and the archive %d, want 1 and 4", before, inBackup, got, kept)
			}
			if err := w.check(0); err != nil || w.lastCommit(1) != targetTime().UnixNano() {
				t.Errorf("after %d bytes: check() = %v with the last commit %v, want the one at the target", before, err, w.scan.LastCommit)
			}
		}
	}
}

// TestResultIsCheckedAgainstTheWAL lets a server end its replay after each record, and report the right position all the same.
func TestResultIsCheckedAgainstTheWAL(t *testing.T) {
	for _, format := range []walfile.Format{walfile.PostgreSQL, walfile.OpenGauss} {
		for replayed, want := range []string{"did not end at", "did not end at", "<nil>", "went past", "went past"} {
			source, w := waltest.New(format), newWatch(t, format)
			var restored *waltest.Builder
			var fork ha.LSN
			for n, seconds := range []time.Duration{-2, -1, 0, 1, 2} {
				if end := source.CommitAt(targetTime().Add(seconds * time.Second)); n == replayed {
					restored, fork = source.Clone(), end
				}
			}
			own := w.job.walDir()
			source.Write(t, own)
			testkit.Must(t, w.readBackup(t.Context()))
			restored.Shutdown()
			if format == walfile.OpenGauss {
				restored.Write(t, own)
			} else {
				restored.WriteTimeline(t, own, 2, fork)
				testkit.Must(t, os.WriteFile(own+"/00000002.history", fmt.Appendf(nil, "1\t%s\tbefore\n", fork), 0o600))
			}
			if err := w.check(w.scan.Stop.Start); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("format %d, after record %d: check() = %v, want %s", format, replayed, err, want)
			}
		}
	}
}

func TestRestoreWithoutALaterTransactionIsNotConfirmed(t *testing.T) {
	b, w := waltest.New(walfile.PostgreSQL), newWatch(t, walfile.PostgreSQL)
	b.CommitAt(targetTime())
	b.Write(t, w.job.walDir())
	testkit.Must(t, w.readBackup(t.Context()))
	if err := w.check(b.Last()); !strings.Contains(fmt.Sprint(err), "cannot confirm") {
		t.Errorf("check() = %v, want no confirmation", err)
	}
}

func TestTargetTimeOfATool(t *testing.T) {
	for want, plan := range map[string]Recovery{
		"09:30:00 <nil>":        {timeTarget: "2026-03-14 10:30:00+01"},
		"09:29:59.999999 <nil>": {timeTarget: "2026-03-14 09:30:00+00", "recovery_target_inclusive": "false"},
		"none <nil>":            {timeTarget: "2026-03-14 09:30:00+00", nameTarget: "preferred"},
		"none cannot use":       {timeTarget: "2026-03-14 09:30:00"},
	} {
		w, err := (&Job{Format: walfile.OpenGauss}).watchTarget(plan)
		got := "none"
		if w != nil {
			got = w.scan.Target.UTC().Format("15:04:05.999999")
		}
		if got := fmt.Sprint(got, " ", err); !strings.HasPrefix(got, want) {
			t.Errorf("watchTarget(%v) = %s, want %s", plan, got, want)
		}
	}
}
