// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestGapIsReportedUntilABackupCoversIt(t *testing.T) {
	const first, second = "000000020000000000000010", "000000020000000000000011"
	dir, began := t.TempDir(), time.Unix(1_800_000_000, 0)
	for i, name := range []string{first, second, second + ".partial"} {
		path, written := filepath.Join(dir, name), began.Add(time.Duration(i)*time.Minute)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, written, written); err != nil {
			t.Fatal(err)
		}
	}
	for taken, want := range map[time.Duration]string{
		-time.Hour:       first + " to " + second + ",",
		time.Second:      second + " to " + second + ",",
		90 * time.Second: "",
	} {
		if got := gapWarning(dir, began.Add(taken).UnixNano()); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with a backup at %v the warning is %q, want %q", taken, got, want)
		}
		got, first := inheritedGapWarning(dir, began.Add(taken).UnixNano()), strings.Split(want, " ")[0]
		if (got == "") != (want == "") || !strings.Contains(got, first) {
			t.Errorf("with a backup at %v the successor's warning is %q, want %q", taken, got, first)
		}
	}
}

func TestBacklogThatMovesIsNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		m := &backup.Member{Engine: backup.OpenGauss{}, RunDir: t.TempDir()}
		dir := filepath.Join(m.RunDir, restore.BacklogDir)
		testkit.Must(t, os.MkdirAll(dir, 0o700))
		runJob(t, gapWatch{newManager(m, &node)})
		for n := range ha.LSN(9) {
			segment := filepath.Join(dir, restore.SegmentAt(1, n<<24, 1<<24))
			overwrite(t, segment, "")
			wait.For(t.Context(), 12*time.Second)
			node.wantAlarm(t, ha.AlarmArchiveFailing, "")
			testkit.Must(t, os.Remove(segment))
		}
		overwrite(t, filepath.Join(dir, restore.SegmentAt(1, 9<<24, 1<<24)), "")
		wait.For(t.Context(), 40*time.Second)
		node.wantAlarm(t, ha.AlarmArchiveFailing, "a gap from")
	})
}
