// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func TestWarningsOfPgUpgradeBecomeNotes(t *testing.T) {
	const output = "Checking one thing      ok\nChecking the rules      warning\n\nSome relations may be affected.\nSee the file.\nChecking more      ok\n"
	if notes := postgres.UpgradeWarnings(output); len(notes) != 1 || !strings.Contains(notes[0], "(Checking the rules): Some relations may be affected.") {
		t.Errorf("the notes are %q, want one with the warning", notes)
	}
}
