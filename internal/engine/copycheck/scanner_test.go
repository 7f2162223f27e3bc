// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package copycheck_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/engine/copycheck"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// newSource returns a data directory with a tablespace. Root can read everything, so its server has another user.
func newSource(t *testing.T) copycheck.Source {
	base, err := os.MkdirTemp("", "copycheck")
	testkit.Must(t, err)
	t.Cleanup(func() { testkit.Must(t, os.RemoveAll(base)) })
	testkit.Must(t, os.Chmod(base, 0o755))
	src := copycheck.Source{DataDir: filepath.Join(base, "data"), Skips: func(name string) bool { return name == "log" }}
	if os.Getuid() == 0 {
		src.User = &command.User{UID: 65534, GID: 65534}
	}
	for _, dir := range []string{"data/base/1", "data/log", "data/pg_tblspc", "space/1"} {
		testkit.Must(t, os.MkdirAll(filepath.Join(base, dir), 0o755))
	}
	testkit.Must(t, os.Symlink(filepath.Join(base, "space"), filepath.Join(src.DataDir, "pg_tblspc/7")))
	return src
}

func wantReport(t *testing.T, what string, err error, name string) {
	t.Helper()
	if got := fmt.Sprint(err); (err == nil) != (name == "") || !strings.Contains(got, name) {
		t.Errorf("%s = %v, want a report of %q", what, err, name)
	}
}

func TestUnreadableEntryIsReportedUntilItIsFixed(t *testing.T) {
	for name, reported := range map[string]bool{"notes": true, "base/1/2": true, "pg_tblspc/7/1/2": true, "lost+found/": true, "log/old": false} {
		src, want := newSource(t), ""
		path := filepath.Join(src.DataDir, name)
		if strings.HasSuffix(name, "/") {
			testkit.Must(t, os.Mkdir(path, 0o444)) // it can be listed, but not searched
		} else {
			testkit.Must(t, os.WriteFile(path, nil, 0))
		}
		if reported {
			want = path
		}
		var periodic, requested copycheck.Scanner
		wantReport(t, "Step", periodic.Step(t.Context(), src), want)
		wantReport(t, "the second Step", periodic.Step(t.Context(), src), want)
		wantReport(t, "Unreadable", requested.Unreadable(t.Context(), src), want)
		testkit.Must(t, os.Chmod(path, 0o755))
		wantReport(t, "Step after the fix", periodic.Step(t.Context(), src), "")
		wantReport(t, "Unreadable after the fix", requested.Unreadable(t.Context(), src), "")
	}
}

func TestNewFilesAreFoundBetweenPasses(t *testing.T) {
	src := newSource(t)
	var s copycheck.Scanner
	wantReport(t, "Step", s.Step(t.Context(), src), "")
	top, deep := filepath.Join(src.DataDir, "notes"), filepath.Join(src.DataDir, "base/1/notes")
	testkit.Must(t, os.WriteFile(top, nil, 0))
	wantReport(t, "Step with a file at the top", s.Step(t.Context(), src), top)
	testkit.Must(t, os.Rename(top, deep))
	wantReport(t, "Unreadable", s.Unreadable(t.Context(), src), deep)
	wantReport(t, "Step after Unreadable", s.Step(t.Context(), src), deep)
}

func TestStepsShareALargeDirectory(t *testing.T) {
	src := newSource(t)
	const files = 5100
	first := filepath.Join(src.DataDir, "base/1/0")
	testkit.Must(t, os.WriteFile(first, nil, 0o644))
	for i := 1; i < files; i++ {
		testkit.Must(t, os.Link(first, fmt.Sprint(first, i)))
	}
	seen := map[string]bool{}
	src.Rejects = func(name string, _ fs.FileMode) string {
		if strings.HasPrefix(name, "base/1/") {
			seen[name] = true
		}
		return ""
	}
	var s copycheck.Scanner
	for _, complete := range []bool{false, true} {
		testkit.Must(t, s.Step(t.Context(), src))
		if (len(seen) == files) != complete {
			t.Errorf("the steps have checked %d of %d files, want all: %t", len(seen), files, complete)
		}
	}
}

func TestRejectedEntryDoesNotPreventARewind(t *testing.T) {
	src := newSource(t)
	src.Rejects = func(name string, _ fs.FileMode) string { return map[string]string{"base/1": "too long"}[name] }
	var s copycheck.Scanner
	wantReport(t, "Step", s.Step(t.Context(), src), "base/1 cannot be copied to another member: too long")
	wantReport(t, "Unreadable", s.Unreadable(t.Context(), src), "")
}
