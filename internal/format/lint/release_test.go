// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/gsrelease"
	"github.com/gausskit/gausskit/internal/format/lint"
)

// verdicts returns the recorded settings, and whether a release starts with each of them.
func verdicts(t *testing.T, version string) map[string]bool {
	t.Helper()
	text, err := os.ReadFile("testdata/verdicts.tsv")
	if err != nil {
		t.Fatal(err)
	}
	header, rows, _ := strings.Cut(string(text), "\n")
	column := slices.Index(strings.Split(header, "\t"), version)
	if column < 0 {
		t.Skipf("no verdicts of release %s are recorded", version)
	}
	starts := map[string]bool{}
	for row := range strings.Lines(rows) {
		fields := strings.Split(row, "\t")
		starts[fields[len(fields)-1]] = fields[column] == "yes"
	}
	return starts
}

func predictsAStart(t *testing.T, version, text string) bool {
	t.Helper()
	r, err := gsrelease.Closest(version)
	if err != nil {
		t.Fatal(err)
	}
	l := lint.New(r)
	if err := l.Values(text); err != nil {
		t.Fatal(err)
	}
	found, err := l.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return !slices.ContainsFunc(found, func(f lint.Finding) bool { return strings.HasPrefix(f.Effect, "the server does not start") })
}

func TestLintAgreesWithRecordedVerdicts(t *testing.T) {
	for _, version := range []string{"5.0.3", "6.0.2"} {
		for line, want := range verdicts(t, version) {
			if got := predictsAStart(t, version, line); got != want {
				t.Errorf("%s: lint predicts a start: %t, want %t, for %s", version, got, want, line)
			}
		}
	}
}

func TestServerGivesRecordedVerdicts(t *testing.T) {
	if os.Getenv("GAUSSHOME") == "" || os.Geteuid() == 0 {
		t.Skip("needs a real server in GAUSSHOME, and a user other than root")
	}
	t.Setenv("LD_LIBRARY_PATH", filepath.Join(os.Getenv("GAUSSHOME"), "lib"))
	gaussdb, dir := filepath.Join(os.Getenv("GAUSSHOME"), "bin", "gaussdb"), t.TempDir()
	banner, err := exec.Command(gaussdb, "--version").Output()
	if err != nil {
		t.Fatal(err)
	}
	r, _ := release.Parse(string(banner)) // an unknown release has no verdicts
	for line, want := range verdicts(t, r.String()) {
		if err := os.WriteFile(filepath.Join(dir, "postgresql.conf"), []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(gaussdb, "-D", dir, "-C", "port").CombinedOutput(); (err == nil) != want {
			t.Errorf("the server accepts the line: %t, want %t, for %s%s", err == nil, want, line, out)
		}
	}
}

func TestExtremeRTODependsOnTheRelease(t *testing.T) {
	for version, want := range map[string]bool{"5.0.3": false, "5.0.9": false, "6.0.2": true, "6.0.15": true} {
		if got := predictsAStart(t, version, "recovery_parse_workers = 2\nhot_standby = on\n"); got != want {
			t.Errorf("%s: lint predicts a start with hot_standby: %t, want %t", version, got, want)
		}
		if !predictsAStart(t, version, "recovery_parse_workers = 2\nhot_standby = off\n") {
			t.Errorf("%s: lint rejects extreme RTO without hot_standby", version)
		}
	}
}
