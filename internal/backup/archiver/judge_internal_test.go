// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import "testing"

func TestJudge(t *testing.T) {
	recorded := []string{"10", "9", "notes", "99999999999999999999"}
	for _, c := range []struct {
		term     uint32
		byServer bool
		want     Verdict
		later    string
	}{{11, true, Replace, ""}, {10, true, Replace, ""}, {10, false, Replace, ""}, {9, true, Refuse, "10"}, {9, false, SetAside, "10"}} {
		if got, later := Judge(c.term, recorded, c.byServer); got != c.want || later != c.later {
			t.Errorf("Judge(%d, %q, %t) = %d, %q; want %d, %q", c.term, recorded, c.byServer, got, later, c.want, c.later)
		}
	}
}

func TestNextVersion(t *testing.T) {
	for last, want := range map[string]string{"": "1000-0000000007-ab.gz", "1004-0000000009-cd.gz": "1005-0000000007-ab.gz", "notes": ""} {
		if got, err := nextVersion(last, 7, "ab"); got != want || (err != nil) != (want == "") {
			t.Errorf("nextVersion(%q) = %q, %v; want %q", last, got, err, want)
		}
	}
}
