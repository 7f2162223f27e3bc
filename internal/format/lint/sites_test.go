// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// twoSites returns the files of two sites with n members each, named a1, a2, b1 and so on.
func twoSites(n int, kind string) files {
	all := files{}
	for own := range 2 * n {
		host := func(i int) string { return fmt.Sprintf("10.%d.0.%d", i/n+1, i%n+1) }
		text, slots := "", map[string]int{}
		for peer := range 2 * n {
			name, isInside := "replconninfo", peer/n == own/n
			channel := fmt.Sprintf("localhost=%s localport=5433 localheartbeatport=5437 localservice=5436 "+
				"remotehost=%s remoteport=5433 remoteheartbeatport=5437 remoteservice=5436", host(own), host(peer))
			switch {
			case peer == own || (isInside && kind == "pool"):
				continue
			case kind == "streaming":
				channel += fmt.Sprintf(" iscascade=%t iscrossregion=%t", isInside, !isInside)
			case !isInside:
				name, channel = "cross_cluster_replconninfo", fmt.Sprintf("localhost=%s localport=5433 remotehost=%s remoteport=5433", host(own), host(peer))
			}
			slots[name]++
			text += fmt.Sprintf("%s%d = '%s'\n", name, slots[name], channel)
		}
		all[fmt.Sprintf("%c%d/postgresql.conf", 'a'+own/n, own%n+1)] = text
	}
	return all
}

// TestAnyPartOfTwoSitesGetsNoAdviceToRedirectAChannel passes each subset of the members of two correct sites.
func TestAnyPartOfTwoSitesGetsNoAdviceToRedirectAChannel(t *testing.T) {
	redirects := regexp.MustCompile(`(local|remote)host=`)
	t.Chdir(t.TempDir())
	for _, kind := range []string{"streaming", "array", "pool"} {
		all := twoSites(2, kind)
		paths := slices.Sorted(maps.Keys(all))
		for subset := 1; subset < 1<<len(paths); subset++ {
			given := maps.Clone(all)
			maps.DeleteFunc(given, func(path, _ string) bool { return subset&(1<<slices.Index(paths, path)) == 0 })
			isWholeSites := slices.Contains([]int{0b0011, 0b1100, 0b1111}, subset)
			for _, f := range given.check(t) {
				if isWholeSites || redirects.MatchString(f.Fix) {
					t.Errorf("%s, members %04b: got %q, want no advice about hosts, and no finding for whole sites", kind, subset, f)
				}
			}
		}
	}
}

func TestMistakesInOneSiteOfTwoAreFound(t *testing.T) {
	t.Chdir(t.TempDir())
	site := twoSites(3, "array")
	maps.DeleteFunc(site, func(path, _ string) bool { return path[0] == 'b' })
	const path = "a2/postgresql.conf"
	for _, c := range [][3]string{
		{"remotehost=10.1.0.1", "remotehost=10.1.0.9", "fix: set remotehost=10.1.0.1"},
		{"remotehost=10.2.0.1", "remotehost=10.2.0.9", "a1 has no channel to 10.2.0.9"},
	} {
		found := site.with(path, strings.Replace(site[path], c[0], c[1], 1)).check(t)
		if got := fmt.Sprint(found); !strings.Contains(got, c[2]) {
			t.Errorf("with %s: got %s, want a finding with %q", c[1], got, c[2])
		}
	}
}
