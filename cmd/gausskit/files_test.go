// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// write creates a file and returns its path.
func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestLintReportsProblems(t *testing.T) {
	l, dir := newLab(t), t.TempDir()
	server := func(name, text string) string { return write(t, filepath.Join(dir, name, "postgresql.conf"), text) }
	channel := func(here, there string) string {
		return "replconninfo1 = 'localhost=" + here + " localport=5433 remotehost=" + there + " remoteport=5433'\n"
	}
	m1 := server("m1", "wal_level = logical\n"+channel("10.0.0.1", "10.0.0.2"))
	server("m2", "wal_level = logical\n"+channel("10.0.0.2", "10.0.0.1"))
	m3 := server("m3", "wal_level = minimal\nwal_sender_timeout = lots\n"+channel("10.0.0.3", "10.0.0.1"))
	postgres := server("pg", "wal_level = replica\n")
	write(t, filepath.Join(dir, "pg", "PG_VERSION"), "15\n")

	l.run("lint", m1).wants(t, exitDone, "no problems found")
	l.run("lint", m1, filepath.Join(dir, "m2")).wants(t, exitDone, "no problems found")
	l.run("lint", m1, m3).wants(t, exitFound, "wal_sender_timeout: value", `wal_level: must be equal: m1 has "logical", m3 has "minimal"`, "set remotehost=10.0.0.3")
	l.run("lint", postgres).wants(t, exitError, "belongs to PostgreSQL 15")
	l.run("lint", "--release", "5.0.0", "--value", "dcf_config=[{}]").wants(t, exitFound, "stream_id: required key is missing")
	l.run("lint", "--release", "11").wants(t, exitUsage)
	l.run("lint", filepath.Join(dir, "gone")).wants(t, exitError, "no such file")
	l.run("lint", write(t, filepath.Join(dir, "member.yaml"), "cluster: orders\n")).wants(t, exitFound, "dataDir")

	var found []finding
	got := l.run("lint", m3, "-o", "json")
	if err := json.Unmarshal([]byte(got.out), &found); err != nil || len(found) == 0 || found[0].Severity != severityError {
		t.Errorf("lint -o json = %v (decoding error %v), want an error as the first finding", got, err)
	}
}

// images unpacks the disk images of a small DSS volume group and returns their paths.
func images(t *testing.T) []string {
	t.Helper()
	var paths []string
	for _, name := range []string{"data0.img", "data1.img"} {
		packed, err := os.Open(filepath.Join("../../examples/dssls/testdata", name+".gz"))
		if err != nil {
			t.Fatal(err)
		}
		defer packed.Close()
		z, err := gzip.NewReader(packed)
		if err != nil {
			t.Fatal(err)
		}
		image, err := io.ReadAll(z)
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, write(t, filepath.Join(t.TempDir(), name), string(image)))
	}
	return paths
}

func TestVolumeCommands(t *testing.T) {
	l, volumes := newLab(t), images(t)
	run := func(args ...string) answer {
		return l.run(append([]string{"volume", "--volume", volumes[0], "--volume", volumes[1]}, args...)...)
	}
	run("info").wants(t, exitDone, "+data: 60 MiB, 28 MiB used", "/dev/dss/data1")
	run("list").wants(t, exitDone, "current -> +data/pg_xlog/000000010000000000000001")
	run("list", "+data/base", "-R").wants(t, exitDone, "1/1247")
	run("list", "+other/base").wants(t, exitUsage, "the volumes belong to group data")
	run("check").wants(t, exitDone, "4 files and 2 links were checked")
	to := filepath.Join(t.TempDir(), "base")
	run("copy", "+data/base", to).wants(t, exitDone, "2 files copied")
	run("copy", "+data/base", to).wants(t, exitError, "file already exists")
	whole, err := os.ReadFile(filepath.Join(to, "1", "1247"))
	if got := run("copy", "+data/base/1/1247", "-"); err != nil || len(whole) == 0 || got.out != string(whole) {
		t.Errorf("copy to stdout = %q, want the content of the copied file, %q (read error %v)", got.out, whole, err)
	}

	// On a host, the DSS configuration gives the location of the groups.
	home := t.TempDir()
	write(t, filepath.Join(home, "cfg", "dss_vg_conf.ini"), "data:"+volumes[0]+"\nlog:/dev/nothing\n")
	l.env["DSS_HOME"] = home
	l.run("volume", "list").wants(t, exitUsage, "want one of +data, +log")
	if got := l.run("volume", "check", "log"); got.code == exitDone || !strings.Contains(got.errOut, "/dev/nothing") {
		t.Errorf("volume check of a missing device = %v, want a failure that names /dev/nothing", got)
	}
}
