// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestServerDecidesWhatIsValid uses lists, and a setting that the real server accepts although the tables reject it.
func TestServerDecidesWhatIsValid(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	valid := map[string]string{"sql_beta_feature": "sel_semi_poisson, page_est_opt", "rewrite_rule": ""}
	if !shared.simulated { // the simulated server uses the same tables
		valid["wal_writer_delay"] = "100\vms"
		if p, _ := conf.ParamByName("wal_writer_delay"); p.Check(valid["wal_writer_delay"]) == nil {
			t.Fatal("the tables accept the value of wal_writer_delay; the test needs one that they reject")
		}
	}
	m.cfg.Parameters = valid
	e := m.newEngine()
	if err := errors.Join(e.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), e.CheckRestart(ctx)); err != nil {
		t.Fatal(err)
	}
	valid["rewrite_rule"] = `magicset,"UniqueCheck"`
	if _, err := e.Review(ctx, valid, nil, []string{"rewrite_rule"}); err != nil {
		t.Errorf("Review of valid parameters: %v", err)
	}
	if _, err := e.SetParameters(ctx, valid); err != nil {
		t.Errorf("SetParameters with valid parameters: %v", err)
	}

	for want, invalid := range map[string]map[string]string{
		"rewrite_rule":        {"rewrite_rule": "magicset,,uniquecheck"},
		"no_such_parameter":   {"no_such_parameter": "1"},
		"max_connections":     {"max_connections": "10"},
		"password_max_length": {"password_min_length": "20", "password_max_length": "10"},
	} {
		if _, err := e.SetParameters(ctx, invalid); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("SetParameters(%v) = %v, want an error with %q", invalid, err, want)
		}
	}
	cfg := m.cfg
	cfg.Parameters = map[string]string{"max_connections": "10"}
	if _, err := opengauss.New(cfg); err == nil || !strings.Contains(err.Error(), "max_connections") {
		t.Errorf("New with too few connections = %v, want an error about max_connections", err)
	}

	// The trial must not start a second server on the data directory that an included file names.
	included := filepath.Join(m.cfg.DataDir, "more.conf")
	testkit.Must(t, os.WriteFile(included, []byte("data_directory = '"+m.cfg.DataDir+"'\nmax_connections = 10\n"), 0o644))
	text, err := os.ReadFile(m.path("postgresql.conf"))
	testkit.Must(t, err)
	testkit.Must(t, os.WriteFile(m.path("postgresql.conf"), append(text, "include 'more.conf'\n"...), 0o600))
	if err := e.CheckRestart(ctx); !errors.Is(err, ha.ErrWouldNotStart) || !strings.Contains(err.Error(), "max_connections") {
		t.Errorf("CheckRestart with too few connections = %v, want ErrWouldNotStart about max_connections", err)
	}
	testkit.Must(t, os.WriteFile(included, []byte("data_directory = '"+m.cfg.DataDir+"'\n"), 0o644))
	if err := e.CheckRestart(ctx); err != nil {
		t.Errorf("CheckRestart with a valid included file: %v", err)
	}
}
