// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func writeTree(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		testkit.Must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		if target, link := strings.CutPrefix(text, "->"); link {
			testkit.Must(t, os.Symlink(target, path))
		} else {
			testkit.Must(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
}

func readTree(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	testkit.Must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if target, err := os.Readlink(path); err == nil {
			files[path[len(dir)+1:]] = "->" + target
			return nil
		}
		text, err := os.ReadFile(path)
		files[path[len(dir)+1:]] = string(text)
		return err
	}))
	return files
}

func TestEntriesOfTheHostSurviveABuild(t *testing.T) {
	runDirs := map[string]string{"the same volume": t.TempDir()}
	if other, err := os.MkdirTemp("/dev/shm", "gk"); err == nil {
		defer os.RemoveAll(other)
		runDirs["another volume"] = other
	}
	for name, run := range runDirs {
		t.Run(name, func(t *testing.T) {
			d := &Dir{DataDir: t.TempDir(), RunDir: run, Log: zap.NewNop()}
			settings := map[string]string{"log_directory": "logs/main", "ssl_key_file": "tls/key"}
			own := map[string]string{
				"logs/main/1.log": "ours", "gs_profile/n/1.prf": "ours", "tls/key": "ours", "mot.conf": "ours", "archive": "->/mnt/archive",
				"dump.sql": strings.Repeat("x", smallFile+1), "tools/same": "same", "tools/link": "->same",
			}
			writeTree(t, d.DataDir, own)
			writeTree(t, d.DataDir, map[string]string{"base/1/1": "ours", "gaussdb.state": "ours", "notes": "ours"})
			for range 2 { // the first build is interrupted
				testkit.Must(t, d.KeepEntries(settings, true), d.Empty())
				writeTree(t, d.DataDir, map[string]string{
					"base/1/1": "theirs", "tls/key": "theirs", "gs_profile/n/2.prf": "theirs", "mot.conf": "theirs", "notes": "theirs",
					"tools/same": "same", "tools/link": "->same",
				})
			}
			testkit.Must(t, d.PutBack(settings, true, "aside"), d.PutBack(settings, false, "again"))

			maps.Copy(own, map[string]string{"base/1/1": "theirs", "notes": "theirs"})
			if got := readTree(t, d.DataDir); !maps.Equal(got, own) {
				t.Errorf("the data directory has %.20q, want %.20q", got, own)
			}
			if got, want := readTree(t, d.RunDir), map[string]string{"aside/notes": "ours"}; !maps.Equal(got, want) {
				t.Errorf("the run directory has %.20q, want %q", got, want)
			}
		})
	}
}

func TestBuildThatNeverBeganChangesNothing(t *testing.T) {
	d := &Dir{DataDir: t.TempDir(), RunDir: t.TempDir(), Log: zap.NewNop()}
	want := map[string]string{"pg_log/1.log": "log", "server.key": "key", "scripts/run": "script"}
	writeTree(t, d.DataDir, want)
	settings := map[string]string{"log_directory": "/var/log/gauss"}
	testkit.Must(t, d.KeepEntries(settings, false))
	if left := readTree(t, d.DataDir); !maps.Equal(left, map[string]string{"server.key": "key"}) {
		t.Errorf("before a rewind, the data directory has %q, want only the key", left)
	}
	testkit.Must(t, d.PutBack(settings, false, "aside"))
	if got, rest := readTree(t, d.DataDir), readTree(t, d.RunDir); !maps.Equal(got, want) || len(rest) > 0 {
		t.Errorf("the data directory has %q and the run directory %q, want %q and nothing", got, rest, want)
	}
}

func TestManualListsEachEntry(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/opengauss/data-directory.md")
	testkit.Must(t, err)
	sections := strings.Split(string(page), "\n### ")
	for _, g := range entryGroups {
		for pattern := range strings.FieldsSeq(g.patterns) {
			if int(g.fate) >= len(sections) || !strings.Contains(sections[g.fate], "`"+pattern+"`") {
				t.Errorf("list %d of data-directory.md lacks `%s`", g.fate, pattern)
			}
		}
	}
}
