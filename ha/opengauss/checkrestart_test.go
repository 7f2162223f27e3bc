// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestCheckRestart verifies that a setting that would prevent a restart is reported with its
// location while the server runs. Settings that the engine rewrites at every start are not
// reported.
func TestCheckRestart(t *testing.T) {
	m := newMembers(t, 1)[0]
	ctx := t.Context()
	start := ha.StartSpec{Mode: ha.StartPrimary}
	if err := errors.Join(m.engine.Start(ctx, start), m.engine.CheckRestart(ctx)); err != nil {
		t.Fatal(err)
	}
	path := m.path("postgresql.conf")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"checkpoint_completion_target = many": "checkpoint_completion_target", "max_conections = 300": "max_conections", "wal_receiver_timeout = many": "",
	} {
		if err := os.WriteFile(path, append(text, line+"\n"...), 0o600); err != nil {
			t.Fatal(err)
		}
		err := m.engine.CheckRestart(ctx)
		if errors.Is(err, ha.ErrWouldNotStart) != (want != "") || want != "" && !strings.Contains(err.Error(), want) {
			t.Errorf("CheckRestart with %q = %v, want ErrWouldNotStart with %q (no such error if that is empty)", line, err, want)
		}
		if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
			t.Fatal(err)
		}
		if err := m.engine.Start(ctx, start); (err != nil) != (want != "") {
			t.Errorf("%s: the start: %v", line, err)
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := m.engine.Start(ctx, start); err != nil {
			t.Fatal(err)
		}
	}
}
