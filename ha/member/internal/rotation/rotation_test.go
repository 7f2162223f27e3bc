// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rotation

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

func TestRingKeepsThePasswordInUse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ring")
	var r *Ring
	for _, password := range []string{"a", "b", "c", "d"} { // restarts with passwords that never reach the database
		r = OpenRing(path, atomicfile.Owner{}, password)
		if err := r.save(); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := r.Known(), []string{"d", "a", "c"}; !slices.Equal(got, want) {
		t.Errorf("Known() = %q, want %q", got, want)
	}
	for _, step := range [][2]string{{"", "a"}, {"a", "c"}, {"a", "c"}, {"c", "d"}, {"d", "a"}} {
		if got := r.Choose(step[0]); got != step[1] {
			t.Errorf("Choose(%q) = %q, want %q", step[0], got, step[1])
		}
	}
	if r.keepOnly("c") || !r.keepOnly("d") || r.Choose("d") != "d" {
		t.Errorf("after keepOnly, the ring has %q, want only the configured password", r.Known())
	}
}

func TestPrimaryWaitsForRunningMembers(t *testing.T) {
	var c ha.ClusterStatus
	var reports dcs.Snapshot
	for _, m := range [][2]string{
		{"down", ""}, {"downgraded", `{"instance":"earlier","fingerprint":"new"}`}, {"ready", `{"instance":"i","fingerprint":"new"}`},
		{"released", ""}, {"stale", `{"instance":"i","fingerprint":"old"}`},
	} {
		c.Members = append(c.Members, ha.MemberReport{Name: ha.MemberID(m[0]), Alive: m[0] != "down", Status: ha.MemberStatus{Instance: "i"}})
		if m[1] != "" {
			reports.Entries = append(reports.Entries, dcs.Entry{Key: m[0], Value: []byte(m[1])})
		}
	}
	if got, want := lacking(&c, reports, "", "new"), []string{"downgraded", "released", "stale"}; !slices.Equal(got, want) {
		t.Errorf("lacking() = %q, want %q", got, want)
	}
}
