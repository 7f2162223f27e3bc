// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package repository_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestInterruptedStanzaIsCreatedAgain(t *testing.T) {
	program, err := exec.LookPath("pgbackrest")
	if err != nil {
		longtest.Missing(t, "%v", err)
	}
	ctx, s := t.Context(), setupIn(t, pgtest.New(t).Primary.DataDir)
	s.Program, s.Env = program, append(s.Env, "PGBACKREST_ALLOW_ROOT=y") // for 2.59 and later
	name, err := s.Archive()
	testkit.Must(t, err)
	if err := s.Tool().Create(ctx, name); err != nil && strings.Contains(err.Error(), "control version") {
		t.Skipf("this pgBackRest does not support this PostgreSQL: %v", err)
	}
	hasArchives := func(want int) {
		t.Helper()
		if all, err := s.Tool().List(ctx); err != nil || len(all) != want {
			t.Fatalf("List() = %v, %v, want %d archives", all, err, want)
		}
	}
	hasArchives(1)
	label := filepath.Join(s.Home().Path, "archive", name, "000000010000000000000002.00000028.backup")
	testkit.Must(t, os.RemoveAll(filepath.Join(s.Home().Path, "backup")), os.WriteFile(label, nil, 0o600))
	hasArchives(0)
	if s.Tool().Create(ctx, name) == nil {
		t.Fatal("Create() has replaced the WAL of a backup")
	}
	testkit.Must(t, os.Remove(label), s.Tool().Create(ctx, name), s.Tool().Expire(ctx, name, 1))
	hasArchives(1)
	testkit.Must(t, s.Tool().Delete(ctx, name))
	hasArchives(0)
}
