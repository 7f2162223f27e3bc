// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package colsync

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestListFindsColumnFilesInAllTablespaces(t *testing.T) {
	top := t.TempDir()
	data := filepath.Join(top, "data[1]")
	for _, name := range []string{
		"data[1]/base/5/16402_C1.0", "data[1]/base/5/16402_C12.3", "data[1]/base/5/16402_C1_bcm", "data[1]/base/5/16402.1",
		"data[1]/base/notes", "data[1]/pg_tblspc/notes", "far/PG_9.2_201611171_m1/5/16553_C1.0",
	} {
		path := filepath.Join(top, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(filepath.Join(top, "far"), filepath.Join(data, "pg_tblspc/16384")); err != nil {
		t.Fatal(err)
	}
	files, err := list(data)
	want := []string{data + "/base/5/16402_C1.0", data + "/base/5/16402_C12.3", data + "/pg_tblspc/16384/PG_9.2_201611171_m1/5/16553_C1.0"}
	if got := slices.Sorted(maps.Keys(files)); err != nil || !slices.Equal(got, want) {
		t.Errorf("list = %q, %v; want %q", got, err, want)
	}
}

func TestOnlyChangedFilesAreSynced(t *testing.T) {
	const file, dir = "5/1_C1.0", "5"
	var known synced
	for _, step := range []struct {
		name         string
		stamp        stamp
		fault, error error
		want         []string
	}{
		{name: "new", stamp: stamp{1, 10}, want: []string{file, dir}},
		{name: "not yet settled", stamp: stamp{1, 10}, want: []string{file}},
		{name: "settled", stamp: stamp{1, 10}},
		{name: "overwritten after the clock was set back", stamp: stamp{1, 5}, want: []string{file}},
		{name: "write error", stamp: stamp{2, 5}, fault: syscall.EIO, error: syscall.EIO, want: []string{file}},
		{name: "retry", stamp: stamp{2, 5}, want: []string{file, dir}},
		{name: "dropped", stamp: stamp{2, 5}, fault: os.ErrNotExist, want: []string{file}},
	} {
		var got []string
		var err error
		known, err = known.advance(t.Context(), map[string]stamp{file: step.stamp}, func(path string) error {
			got = append(got, path)
			return step.fault
		})
		if err != step.error || !slices.Equal(got, step.want) {
			t.Errorf("%s: synced %q with error %v, want %q and %v", step.name, got, err, step.want, step.error)
		}
	}
}

func TestPassesEndAfterAPromotion(t *testing.T) {
	standby, primary := ha.Observation{Data: ha.DataPresent}, ha.Observation{Data: ha.DataPresent, Writable: true}
	var s Syncer
	now := time.Now()
	for i, step := range []struct {
		after time.Duration
		seen  ha.Observation
		want  bool
	}{
		{0, ha.Observation{Data: ha.DataNone}, false},
		{0, standby, true},
		{interval / 2, standby, false},
		{interval / 2, standby, true},
		{interval, primary, true},
		{interval, primary, true},
		{interval, primary, false},
		{interval, standby, true},
	} {
		now = now.Add(step.after)
		if got := s.begin(&step.seen, now); got != step.want {
			t.Fatalf("step %d: begin = %t, want %t", i, got, step.want)
		}
		if !step.want {
			continue
		}
		if s.begin(&step.seen, now.Add(time.Hour)) {
			t.Fatalf("step %d: a second pass starts while the first is running", i)
		}
		s.end(now.Add(interval))
	}
}
