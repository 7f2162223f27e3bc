// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package diskspace_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/host/diskspace"
)

func TestParseThreshold(t *testing.T) {
	for text, want := range map[string]diskspace.Threshold{
		"15%": {Percent: 15}, " 2.5 % ": {Percent: 2.5}, "20GiB": {Bytes: 20 << 30}, "500 MB": {Bytes: 500 << 20}, "off": {}, "OFF": {},
	} {
		if got, err := diskspace.ParseThreshold(text); err != nil || got != want {
			t.Errorf("%q is parsed as %+v (%v), want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "15", "101%", "-1%", "NaN%", "%", "1,5%", "10 TiBs"} {
		if got, err := diskspace.ParseThreshold(text); err == nil {
			t.Errorf("%q is parsed as %+v, want an error", text, got)
		}
	}
}

func FuzzParseThreshold(f *testing.F) {
	f.Add("15%")
	f.Add("20GiB")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := diskspace.ParseThreshold(text)
		if inRange := got.Percent >= 0 && got.Percent <= 100; err == nil && !inRange {
			t.Errorf("%q is parsed as %+v, want a percentage from 0 to 100", text, got)
		}
	})
}

func TestAlarmsFollowTheFreeSpace(t *testing.T) {
	var alarms diskspace.Alarms
	for _, step := range []struct {
		freeGiB, freeInodes uint64
		low, full           string
	}{
		{16, 900, "", ""},
		{14, 900, "/data (data, wal) has 14.0 GiB of 100.0 GiB free (14.0%)", ""},
		{16, 900, "16.0 GiB", ""}, // just above the threshold
		{17, 900, "", ""},
		{4, 900, "", "4.0 GiB"},
		{10, 900, "10.0 GiB", ""},
		{50, 10, "", "10 of 1000 inodes"},
	} {
		usage := diskspace.Usage{Device: 1, Free: step.freeGiB << 30, Size: 100 << 30, FreeInodes: step.freeInodes, Inodes: 1000}
		alarms = alarms.Next([]diskspace.Volume{
			{Use: "data", Path: "/data", Usage: usage}, {Use: "wal", Path: "/data/pg_wal", Usage: usage},
			{Use: "store", Path: "/store", Usage: diskspace.Usage{Device: 2, Free: 1 << 30, Size: 2 << 30}},
		}, diskspace.Threshold{Percent: 15}, diskspace.Threshold{Percent: 5})
		for _, text := range [][2]string{{alarms.Low, step.low}, {alarms.Full, step.full}} {
			if got, want := text[0], text[1]; (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "/store") {
				t.Errorf("with %d GiB free, the alarm is %q, want %q", step.freeGiB, got, want)
			}
		}
	}
}

func TestMeasureFollowsLinks(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	path := func(name string) string { return filepath.Join(dir, name) }
	for _, err := range []error{
		os.MkdirAll(path("data/pg_tblspc"), 0o700), os.Mkdir(path("log"), 0o700), os.Mkdir(path("space"), 0o700),
		os.Symlink("../log", path("data/pg_xlog")), os.Symlink(path("space"), path("data/pg_tblspc/16400")), os.Symlink(path("gone"), path("data/pg_tblspc/16401")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, v := range (diskspace.Directories{Data: path("data"), Store: path("not/yet")}).Measure() {
		got = append(got, v.Use+" "+strings.TrimPrefix(v.Path, dir))
	}
	if want := []string{"data /data", "wal /log", "tablespace /space", "store /not/yet"}; !slices.Equal(got, want) {
		t.Errorf("the volumes are %q, want %q", got, want)
	}
}
