// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// watchedHome creates an openGauss installation whose programs are wrappers around the real ones.
// Each wrapper logs its arguments and environment as other processes see them in /proc, and then
// executes the real program.
func watchedHome(t *testing.T, real string) (home, log string) {
	t.Helper()
	base := testDir(t)
	home, log = filepath.Join(base, "app"), filepath.Join(base, "seen")
	entries, err := os.ReadDir(real)
	if err != nil {
		t.Fatal(err)
	}
	errs := []error{os.MkdirAll(filepath.Join(home, "bin"), 0o755), os.WriteFile(log, nil, 0o666), os.Chmod(log, 0o666)}
	for _, d := range entries { // lib, share and so on
		if d.Name() != "bin" {
			errs = append(errs, os.Symlink(filepath.Join(real, d.Name()), filepath.Join(home, d.Name())))
		}
	}
	others, err := os.ReadDir(filepath.Join(real, "bin")) // gs_guc reads cluster_guc.conf from its own directory
	if err != nil {
		t.Fatal(err)
	}
	watched := []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "pg_controldata"}
	for _, d := range others {
		if !slices.Contains(watched, d.Name()) {
			errs = append(errs, os.Symlink(filepath.Join(real, "bin", d.Name()), filepath.Join(home, "bin", d.Name())))
		}
	}
	for _, name := range watched {
		script := fmt.Sprintf("#!/bin/sh\n{ echo '@@ %s'; tr '\\0' '\\n' < /proc/$$/cmdline; tr '\\0' '\\n' < /proc/$$/environ; } >> '%s'\nexec '%s' \"$@\"\n",
			name, log, filepath.Join(real, "bin", name))
		errs = append(errs, os.WriteFile(filepath.Join(home, "bin", name), []byte(script), 0o755))
	}
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return home, log
}

// TestNoPasswordInAnArgumentList verifies that no operation of the engine passes a password to a
// program in its arguments or its environment.
func TestNoPasswordInAnArgumentList(t *testing.T) {
	c := newMembers(t, 2)
	home, log := watchedHome(t, shared.home)
	const secret = "Gauss_123" // the password that newMembers sets
	var engines []*opengauss.Engine
	for _, m := range c {
		m.cfg.Home = home
		m.engine = m.newEngine()
		engines = append(engines, m.engine)
	}
	ctx := t.Context()
	primary, standby := engines[0], engines[1]
	must := func(what string, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s failed: %v", what, err)
		}
	}
	must("wipe", errors.Join(c[0].Wipe(), c[1].Wipe()))
	must("init", primary.Init(ctx))
	must("start", primary.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	must("copy", standby.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	must("ask", standby.AskPeer(ctx, primary.Upstream()))
	must("sync", primary.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}))
	_, err := primary.Tool().GucSet(ctx, true, opengauss.Guc{Name: "wal_keep_segments", Value: "20"})
	must("gs_guc", err)
	must("stop", primary.Stop(ctx, ha.StopFast))
	must("promote", standby.Promote(ctx, ha.PromoteSpec{Term: 2}))
	must("rejoin", primary.Rejoin(ctx, ha.RejoinSpec{Upstream: standby.Upstream(), Copy: true}))
	_, err = primary.Tool().Query(ctx)
	must("query", err)

	text, err := os.ReadFile(log)
	must("read", err)
	runs := map[string]int{}
	for run := range strings.SplitSeq(strings.TrimPrefix(string(text), "@@ "), "@@ ") {
		name, _, _ := strings.Cut(run, "\n")
		runs[name]++
		if strings.Contains(run, secret) {
			t.Errorf("a password can be seen:\n%s", strings.ReplaceAll(run, secret, "<the password>"))
		}
	}
	for _, name := range []string{"gaussdb", "gs_ctl", "gs_guc", "gs_initdb", "pg_controldata"} {
		if runs[name] == 0 {
			t.Errorf("%s did not run: %v", name, runs)
		}
	}
	if !strings.Contains(string(text), "wal_keep_segments") || !strings.Contains(string(text), "GAUSSHOME="+home) {
		t.Error("arguments or environments were not seen")
	}
}
