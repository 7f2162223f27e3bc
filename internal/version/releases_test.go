// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package version

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../"

func TestReleasesAreWellFormedAndAscending(t *testing.T) {
	format := regexp.MustCompile(`^(#.*\n)*(\d+\.\d+\.\d+ \d{4}-\d\d-\d\d [0-9a-f]{40}\n)+\d+\.\d+\.\d+\n$`)
	if !format.MatchString(releaseList) {
		t.Fatalf("releases.txt does not match %s", format)
	}
	var previous []int
	for _, r := range append(Releases(), Release{Version: Next()}) {
		v := make([]int, 3)
		if _, err := fmt.Sscanf(r.Version, "%d.%d.%d", &v[0], &v[1], &v[2]); err != nil || slices.Compare(v, previous) <= 0 {
			t.Errorf("version %s (error %v) follows %v, want a higher version", r.Version, err, previous)
		}
		previous = v
	}
}

func TestScriptsReadTheSameReleases(t *testing.T) {
	commits := ""
	for _, r := range Releases() {
		commits += r.Commit + "\n"
	}
	for arg, want := range map[string]string{"next": Next() + "\n", "commits": commits} {
		if got, err := exec.Command(root+"packaging/version", arg).Output(); err != nil || string(got) != want {
			t.Errorf("packaging/version %s = %q, %v, want %q", arg, got, err, want)
		}
	}
}

// matches returns the first group of each match in a file of the repository.
func matches(t *testing.T, file, pattern string) (found []string) {
	t.Helper()
	text, err := os.ReadFile(root + file)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		found = append(found, m[1])
	}
	return found
}

func TestChangelogHasEachRelease(t *testing.T) {
	want := []string{Next()}
	for _, r := range slices.Backward(Releases()) {
		want = append(want, fmt.Sprintf("%s (%s, commit `%.8s`)", r.Version, r.Date, r.Commit))
	}
	if got := matches(t, "CHANGELOG.md", `(?m)^## (.*?)( \(unreleased\))?$`); !slices.Equal(got, want) {
		t.Errorf("CHANGELOG.md has the sections\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestOperatorHasTheNextVersion(t *testing.T) {
	for _, file := range []string{"chart/Chart.yaml", "chart/values.yaml", "install.yaml", "Containerfile", "test/main_test.go"} {
		got := matches(t, "operator/"+file, `(?m)(?:^version: |^appVersion: |gausskit-operator:)(\d[\d.]*)`)
		if !slices.Equal(slices.Compact(got), []string{Next()}) {
			t.Errorf("operator/%s has the versions %q, want only %s; run make generate", file, got, Next())
		}
	}
}
