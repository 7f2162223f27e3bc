// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// written returns the value of a parameter in the member's postgresql.conf.
func (m *member) written(t *testing.T, name string) string {
	t.Helper()
	f, err := conf.Open(m.path("postgresql.conf"))
	if err != nil {
		t.Fatal(err)
	}
	s, _ := f.Get(name)
	return s.Value
}

// TestNewDatabases verifies that new databases use UTF8 unless the options specify otherwise, and
// have the same node name regardless of which member creates them.
func TestNewDatabases(t *testing.T) {
	options := []struct {
		given []string
		utf8  bool
	}{{nil, true}, {[]string{"--locale=C"}, true}, {[]string{"-E", "GBK"}, false}}
	c := newMembers(t, len(options))
	for i, m := range c {
		home, log := watchedHome(t, shared.home)
		m.cfg.Home, m.cfg.InitOptions = home, options[i].given
		m.engine = m.newEngine()
		if err := errors.Join(m.Wipe(), m.engine.Init(t.Context())); err != nil {
			t.Fatal(err)
		}
		if runs, err := os.ReadFile(log); err != nil || strings.Contains(string(runs), "--encoding=UTF8") != options[i].utf8 {
			t.Errorf("options %q: want UTF8: %t; %v", options[i].given, options[i].utf8, err)
		}
		if a, b := c[0].written(t, "pgxc_node_name"), m.written(t, "pgxc_node_name"); a != b {
			t.Errorf("the node names are %q and %q", a, b)
		}
	}
}

// TestMainStandbyKeepsItsEarlierName verifies that an existing main standby keeps its application
// name, because it is also the name of the standby's slot on the source.
func TestMainStandbyKeepsItsEarlierName(t *testing.T) {
	m := newMembers(t, 1)[0]
	for before, want := range map[string]string{"m-1": "standby.south.m-1", "south.m-1": "south.m-1"} {
		if err := conf.Edit(t.Context(), m.path("postgresql.conf"), func(f *conf.File) error { return f.Set("application_name", before) }); err != nil {
			t.Fatal(err)
		}
		if got := m.engine.ApplicationName(ha.Upstream{Address: "127.0.0.1:5432", As: "south/m-1"}); got != want {
			t.Errorf("%s becomes %s, want %s", before, got, want)
		}
	}
}

// TestSuccessorRemovesParameters verifies that a new manager removes parameters that were deleted
// from the configuration since its predecessor ran, both on a running server and at startup.
func TestSuccessorRemovesParameters(t *testing.T) {
	m, ctx := newMembers(t, 1)[0], t.Context()
	without, with := m.cfg.Parameters, map[string]string{"wal_sender_timeout": "7s"}
	maps.Copy(with, without)
	start := func() error {
		return errors.Join(m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	}
	reload := func() error {
		_, err := m.engine.SetParameters(ctx, m.cfg.Parameters)
		return err
	}
	for i, step := range []struct {
		parameters map[string]string
		apply      func() error
	}{{with, start}, {without, reload}, {with, reload}, {without, start}} {
		if err := m.engine.Close(); err != nil {
			t.Fatal(err)
		}
		m.cfg.Parameters = step.parameters
		m.engine = m.newEngine()
		if err := step.apply(); err != nil {
			t.Fatal(err)
		}
		if got, want := m.written(t, "wal_sender_timeout"), step.parameters["wal_sender_timeout"]; got != want {
			t.Errorf("step %d: the file has %q, want %q", i, got, want)
		}
	}
}

// TestFailedBuildSaysWhy verifies that the error gives the reason when the dynamic loader cannot
// start gs_ctl. The loader prints that reason on standard error.
func TestFailedBuildSaysWhy(t *testing.T) {
	c, ctx := newMembers(t, 2), t.Context()
	if err := errors.Join(c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[1].Wipe()); err != nil {
		t.Fatal(err)
	}
	const cause = "symbol lookup error: undefined symbol: example"
	home, _ := watchedHome(t, shared.home)
	script := "#!/bin/sh\nif [ \"$1\" = build ]; then echo '" + cause + "' >&2; exit 127; fi\nexec '" + shared.home + "/bin/gs_ctl' \"$@\"\n"
	ctl := filepath.Join(home, "bin", "gs_ctl")
	if err := errors.Join(os.Remove(ctl), os.WriteFile(ctl, []byte(script), 0o755)); err != nil {
		t.Fatal(err)
	}
	c[1].cfg.Home = home
	c[1].engine = c[1].newEngine()
	err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()})
	if err == nil || !strings.Contains(err.Error(), cause) || !strings.Contains(err.Error(), "last-build.log") {
		t.Fatalf("got %v; want the cause %q and the name of last-build.log", err, cause)
	}
	if kept, err := os.ReadFile(filepath.Join(filepath.Dir(c[1].engine.LogFile()), "last-build.log")); err != nil || !strings.Contains(string(kept), cause) {
		t.Errorf("kept %q: %v; want the cause %q", kept, err, cause)
	}
}

// TestRejectedLoginAtTheSourceIsLogged verifies that the rejection is logged once, with the
// server's reason.
func TestRejectedLoginAtTheSourceIsLogged(t *testing.T) {
	c := newMembers(t, 2)
	if err := c[0].engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	core, logs := observer.New(zap.WarnLevel)
	c[1].cfg.Logger, c[1].cfg.Password = zap.New(core), "Other_1234"
	c[1].cfg.Peers = nil // the source is in another cluster
	e := c[1].newEngine()
	for range 2 {
		if peers, err := e.FindSource(t.Context(), []string{c[0].Upstream().Address}); err != nil || len(peers) > 0 {
			t.Fatalf("found %v: %v; want no source", peers, err)
		}
	}
	if found := logs.FilterMessageSnippet("replication.otherCluster").FilterFieldKey("error"); found.Len() != 1 {
		t.Errorf("logged %v; want found.Len() = 1", logs.All())
	}
}
