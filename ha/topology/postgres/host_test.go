// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestSavedWALIsLimited(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	p.Stop()
	testkit.Must(l.t, os.Rename(p.DataDir+"/pg_wal", p.DataDir+"-wal"))
	testkit.Must(l.t, os.Symlink(p.DataDir+"-wal", p.DataDir+"/pg_wal"))
	p.Start()
	for range 3 {
		p.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()")
	}
	p.SQL("INSERT INTO t VALUES (1)")
	s1.Await("SELECT count(*) FROM t", "4")
	l.discover(p)
	l.expect()
	fork := p.SQL("SELECT pg_walfile_name(pg_current_wal_lsn())")
	s1.SQL("SELECT pg_promote()")
	for range 3 {
		p.SQL("INSERT INTO t VALUES (2)", "SELECT pg_switch_wal()")
	}
	// The first directory is from a release that did not remove its copies.
	for i := range 6 {
		dir := fmt.Sprintf("%s.gausskit-wal-2020010%dT000000Z", p.DataDir, i+1)
		if l.Mkdir(dir); i > 0 {
			testkit.Must(l.t, os.WriteFile(dir+"/SAVED", nil, 0o644))
		}
	}

	l.driver.LimitSavedWAL(2 << 20)
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	p.Await("SELECT count(*) FROM t", "4")
	l.wantLink(p.DataDir+"/pg_wal", p.DataDir+"-wal")
	copies := l.glob(p.DataDir + ".gausskit-wal-*")
	if len(copies) != 6 || !strings.Contains(copies[0], "20200101") || !strings.Contains(copies[1], "20200103") {
		t.Fatalf("the copies are %q, want the one of the earlier release and the latest five", copies)
	}
	if segments := l.glob(copies[5] + "/0*"); len(segments) != 2 || filepath.Base(segments[0]) != fork {
		t.Errorf("the saved segments are %q, want two, beginning with %s", segments, fork)
	}
	if omitted, err := os.ReadFile(copies[5] + "/NOT-SAVED"); err != nil || len(strings.Fields(string(omitted))) != 2 {
		t.Errorf("NOT-SAVED lists %q (%v), want two segments", omitted, err)
	}
}

func TestFenceOnHostSurvivesARestart(t *testing.T) {
	const names = `ANY 1 ("it's", "a\b")`
	l := newLab(t, "synchronous_commit = local")
	p := l.Primary
	p.Set("synchronous_standby_names", names)
	l.discover(p)
	for name, disable := range map[string]func(){"killed": p.Kill, "frozen": p.Freeze} {
		disable()
		for range 2 {
			testkit.Must(l.t, l.driver.FenceOnHost(l.ctx(), l.member(p)))
		}
		p.Start()
		if _, err := p.Try(l.ctx(), "INSERT INTO t VALUES (1)"); err == nil {
			t.Fatalf("the %s server accepts writes after a restart", name)
		}
		if m, err := l.driver.Probe(l.ctx(), p.Address); err != nil || m.State != "fenced" {
			t.Errorf("the state of the %s server is %q (%v), want fenced", name, m.State, err)
		}
		testkit.Must(l.t, l.driver.SetReadOnly(l.ctx(), l.member(p), false))
		l.wantSQL(p, "SELECT current_setting('synchronous_commit') || current_setting('synchronous_standby_names')", "local"+names)
		p.SQL("INSERT INTO t VALUES (1)")
	}
}
