// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
)

func TestLintListsSkippedChecks(t *testing.T) {
	l := newLab(t)
	l.run("lint", "--strict", "--value", "timezone=Mars", "--value", "work_mem=64MB").wants(t, exitDone,
		"in the checked values", "values not checked: timezone\n")
	l.run("lint", "--value", "work_mem=64mb").wants(t, exitFound, "work_mem: value")
}

func TestLintPrintsOneFindingForATypo(t *testing.T) {
	const value = "localhost=10.0.0.1 localprot=5433 remotehost=10.0.0.2 remoteport=5433"
	l := newLab(t)
	got := l.run("lint", "--value", "replconninfo1="+value)
	want := `error: --value:1: replconninfo1: unknown key "localprot"
  found:  replconninfo1 = '` + value + `'
  effect: the server does not start, and a reload keeps the old value
  fix:    write localport instead of localprot
`
	if got.out != want || got.code != exitFound {
		t.Errorf("lint printed\n%v\nwant code %d and\n%s", got, exitFound, want)
	}
	var found []map[string]string
	got = l.run("lint", "-o", "json", "--value", "replconninfo1="+value)
	if err := json.Unmarshal([]byte(got.out), &found); err != nil || len(found) != 1 || len(found[0]) != 2 {
		t.Fatalf("lint -o json = %v (decoding error %v), want one object with severity and text", got, err)
	}
	got.wants(t, exitFound, "fix: write localport")
}

func TestLintNeverApprovesBesideAnError(t *testing.T) {
	l, dir := newLab(t), t.TempDir()
	for _, c := range []struct {
		arg  string
		code exitCode
		want string
	}{
		{write(t, filepath.Join(dir, "postgresql.conf"), `enable_dcf = "on"`), exitError, "write enable_dcf = 'on'"},
		{filepath.Join(dir, "gone.conf"), exitError, "no such file"},
		{"--value=port", exitUsage, "want name=value"},
	} {
		got := l.run("lint", c.arg)
		got.wants(t, c.code, c.want)
		if strings.Contains(got.out, "no problems") {
			t.Errorf("lint %s reports both an error and no problems:\n%v", c.arg, got)
		}
	}
}

func TestLintOfAMemberFile(t *testing.T) {
	const valid = "cluster: orders\nname: m1\naddress: 10.0.0.11:5432\ndataDir: /data\nstore:\n  endpoints: ['10.0.0.1:2379']\nreplication:\n  password: {env: PW}\n"
	l, path := newLab(t), filepath.Join(t.TempDir(), "member.yaml")
	for _, c := range [][3]string{
		{"dataDir", "dataDri", ":4:1: dataDri: no such key; did you mean dataDir?"},
		{"  endpoints", "endpoints", ":6:1: endpoints: no such key here; did you mean store.endpoints?"},
		{"cluster: ", "cluster\uff1a", ":1:8: the colon is a typographic character"},
		{"2379'", "2379", ":6:15: the quote is not closed"},
	} {
		got := l.run("lint", write(t, path, strings.Replace(valid, c[0], c[1], 1)))
		got.wants(t, exitFound, c[2], "effect: the manager does not start", "1 problem\n")
	}
}

func TestLintRecognizesOtherYAMLFiles(t *testing.T) {
	l, path := newLab(t), filepath.Join(t.TempDir(), "some.yaml")
	l.run("lint", write(t, path, "clusters: []\ndataDri: /data\n")).wants(t, exitFound, "did you mean dataDir?", "effect: the monitor does not start")
	l.run("lint", write(t, path, "scope: orders\nname: m1\n")).wants(t, exitError, "a file of Patroni", "import-patroni")
}
