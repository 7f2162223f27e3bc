// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestInitialReplayIsGivenUpOnlyWithoutProgress(t *testing.T) {
	var r initialReplay
	for _, step := range []struct {
		seconds, pid int
		segment      string
		want         bool
	}{
		{0, 1, "02", true},
		{50, 1, "03", true},
		{100, 1, "", true}, // the file is closed for a moment
		{111, 1, "03", false},
		{120, 2, "02", true}, // twice the patience
		{239, 2, "02", true},
		{240, 2, "03", true},
		{900, 3, "09", true}, // the earlier replay has finished
		{961, 3, "09", false},
	} {
		if got := r.advances(step.pid, step.segment, time.Unix(int64(step.seconds), 0)); got != step.want {
			t.Errorf("after %d s, process %d at segment %q: advances = %t, want %t", step.seconds, step.pid, step.segment, got, step.want)
		}
	}
}

func TestLatestOpenSegment(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	const want = "FFFFFFFF000000000000000A"
	for _, name := range []string{want, "FFFFFFFF0000000000000009", "FFFFFFFF000000000000000B.tmp"} {
		f, err := os.Create(filepath.Join(t.TempDir(), name))
		testkit.Must(t, err)
		defer f.Close()
	}
	if got := latestOpenSegment(os.Getpid()); got != want {
		t.Errorf("the latest open segment is %q, want %q", got, want)
	}
}
