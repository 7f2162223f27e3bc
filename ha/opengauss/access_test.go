// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestAccessRulesFollowTheConfig verifies that client authentication rules are applied at startup,
// can be changed while the server runs, and keep their order. Rules that are removed from the
// configuration are deleted, even if the manager was restarted in between.
func TestAccessRulesFollowTheConfig(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	rules := func() (ours []string) {
		t.Helper()
		text, err := os.ReadFile(m.path("pg_hba.conf"))
		testkit.Must(t, err)
		for line := range strings.Lines(string(text)) {
			if rule, ok, err := conf.ParseHBARule(line); err == nil && ok && strings.HasPrefix(rule.Address.Text, "10.") {
				ours = append(ours, strings.Join(strings.Fields(line), " "))
			}
		}
		return ours
	}
	check := func(want ...string) {
		t.Helper()
		if is := rules(); !slices.Equal(is, want) {
			t.Errorf("the file has\n%q, want\n%q", is, want)
		}
	}
	const app, late, all = "host orders app 10.0.0.0/8 sha256", "host all late 10.0.0.0/8 reject", "host all all 10.0.0.0/8 sha256"
	again := func(access ...string) {
		t.Helper()
		testkit.Must(t, m.engine.Close())
		m.cfg.Access = access
		m.engine = m.newEngine()
	}
	again(app)
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	check(app)
	testkit.Must(t, m.engine.SetAccess(ctx, []string{late, all}))
	check(late, all)
	for _, bad := range []string{"host all all 10.0.0.0/8", "# host all all 10.0.0.0/8 sha256", "host all all\n10.0.0.0/8 sha256"} {
		if err := m.engine.SetAccess(ctx, []string{bad}); err == nil {
			t.Errorf("%q: no error; want an error", bad)
		}
		cfg := m.cfg
		cfg.Access = []string{bad}
		if _, err := opengauss.New(cfg); err == nil || !strings.Contains(err.Error(), "Access: ") {
			t.Errorf("%q in a Config: %v; want an error with \"Access: \"", bad, err)
		}
	}
	check(late, all)
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	again()
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	check()
}

// TestAForeignRuleBlocksOnlyAReload uses a line that the engine cannot parse. A running server might
// ignore the file, and so keep a rule that was revoked. A starting server judges the line itself.
func TestAForeignRuleBlocksOnlyAReload(t *testing.T) {
	const app, foreign = "host orders app 10.0.0.0/8 sha256", "host all old 10.0.0.0/8 vendor-method\n"
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	text := m.fileText("pg_hba.conf") + foreign
	testkit.Must(t, os.WriteFile(m.path("pg_hba.conf"), []byte(text), 0o600))
	if err := m.engine.SetAccess(ctx, []string{app}); !errors.Is(err, conf.ErrSyntax) || m.fileText("pg_hba.conf") != text {
		t.Errorf("SetAccess on a running server = %v, want ErrSyntax and an unchanged file", err)
	}
	testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate))
	testkit.Must(t, m.engine.SetAccess(ctx, []string{app}))
	if got := m.fileText("pg_hba.conf"); !strings.Contains(got, foreign) || !strings.Contains(got, "orders") {
		t.Errorf("the file is %q, want the foreign line and the new rule", got)
	}
}
