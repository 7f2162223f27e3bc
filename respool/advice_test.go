// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/respool"
)

func findingsAbout(in respool.Input, key string) []respool.Finding {
	return slices.DeleteFunc(respool.Lint(in).Findings, func(f respool.Finding) bool { return f.Key != key })
}

func poolOf(r release.Release, name string) respool.Input {
	site := ofRelease(small("/srv/"+name), r).Site()
	site.Name = name
	return respool.Input{Release: r, Sites: []respool.Site{site}}
}

func TestAdviceForADisasterModeFitsTheRelease(t *testing.T) {
	advice := regexp.MustCompile(`^set (?:it to|\w+ =) (\w+)`)
	for r, key := range map[release.Release]string{release.V510: "ss_enable_dorado", release.V602: "ss_enable_dorado", release.V700RC2: "ss_disaster_mode"} {
		in := poolOf(r, "a")
		guc("cross_cluster_replconninfo1", "localhost=10.0.0.1 localport=5433 remotehost=10.0.1.1 remoteport=5433")(t, &in)
		found := findingsAbout(in, key)
		if len(found) == 0 || !advice.MatchString(found[0].Mend) {
			t.Fatalf("%s: got %v, want advice for %s", r, found, key)
		}
		guc(key, advice.FindStringSubmatch(found[0].Mend)[1])(t, &in)
		if left := findingsAbout(in, key); len(left) > 0 {
			t.Errorf("%s: after %q, Lint reports %v", r, found[0].Mend, left)
		}
	}
}

func TestADebugBuildKeepsItsParameters(t *testing.T) {
	const name = "ss_enable_reform"
	for _, c := range []struct {
		release      release.Release
		debug, known bool
	}{{release.V500, true, true}, {release.V500, false, false}, {release.V700RC2, true, false}} {
		in := poolOf(c.release, "a")
		in.Sites[0].Debug = c.debug
		guc(name, "off")(t, &in)
		found := findingsAbout(in, name)
		mended, _ := respool.Mend(in)
		if kept := strings.Contains(mended.Sites[0].Nodes[0].Postgres.Text, "\n"+name); kept != c.known || (len(found) == 0) != c.known {
			t.Errorf("%+v: Lint reports %v, and Mend keeps the line: %t", c, found, kept)
		}
	}
}

func TestOneMemberHasAnotherWALFileSize(t *testing.T) {
	const name = "xlog_file_size"
	in := poolOf(release.V602, "a")
	in.Sites = append(in.Sites, poolOf(release.V602, "b").Sites...)
	all(gucAt(0, "ss_enable_dorado", "on"), gucAt(1, "ss_enable_dorado", "on"), guc(name, fmt.Sprint(int64(64<<30)), 0))(t, &in)
	found := findingsAbout(in, name)
	if len(found) != 3 {
		t.Fatalf("got %v, want a finding for each of the other three members", found)
	}
	for site := range in.Sites {
		gucAt(site, name, strings.TrimPrefix(found[0].Mend, "set "+name+" = "))(t, &in)
	}
	if left := findingsAbout(in, name); len(left) > 0 {
		t.Errorf("after %q, Lint reports %v", found[0].Mend, left)
	}
}

func TestACommandNamesAForeignDirectory(t *testing.T) {
	in := poolOf(release.V602, "a")
	guc("ss_enable_dorado", "on")(t, &in)
	for dir, want := range map[string]int{in.Sites[0].Nodes[1].DataDir + "/": 0, "$PGDATA": 0, "/srv/other": 1} {
		in.Sites[0].Commands = []string{"gs_ctl build -D " + dir + " -b cross_cluster_full"}
		if found := findingsAbout(in, "gs_ctl"); len(found) != want {
			t.Errorf("-D %s: got %v, want %d findings", dir, found, want)
		}
	}
}
