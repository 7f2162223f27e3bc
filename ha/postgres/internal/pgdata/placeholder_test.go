// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"regexp"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// TestHistoryOfAnAncestor verifies that an ancestor's history file can be derived from the first
// lines of a newer timeline's file, and that no history is derived for other timelines.
func TestHistoryOfAnAncestor(t *testing.T) {
	const first, second = "1\t0/3000000\tno recovery target specified\n", "\n4\t0/5000000\tbefore 'x'\n"
	for tli, want := range map[uint32]string{4: first + "\n", 2: pgdata.Placeholder, 3: pgdata.Placeholder, 5: pgdata.Placeholder} {
		if got := pgdata.HistoryOf(first+second, tli); got != want {
			t.Errorf("timeline %d: %q, want %q", tli, got, want)
		}
	}
	for text, want := range map[string]bool{
		pgdata.Placeholder: true, "# anything\n\n": true, "": true, // current format, old format, truncated file
		first: false, "what is this\n": false, "1\t0/1\tleft out\n": true,
	} {
		if got := pgdata.IsPlaceholder(text); got != want {
			t.Errorf("%q is a placeholder: %v; want %v", text, got, want)
		}
	}
}

// TestPlaceholdersAreReadableByBackupTools checks the format of placeholder history files. Programs
// such as Barman read every history file in an archive, and require three tab-separated fields per
// line.
func TestPlaceholdersAreReadableByBackupTools(t *testing.T) {
	line := regexp.MustCompile(`^[1-9][0-9]*\t[0-9A-F]+/[0-9A-F]+\t[^\t\n]+\n$`)
	if !line.MatchString(pgdata.Placeholder) {
		t.Errorf("Placeholder = %q, want one line of a history file", pgdata.Placeholder)
	}
	// The switch point must not be 0/0, because the server would take that to mean that the timeline
	// never ended (readTimeLineHistory in timeline.c).
	if branches, err := pgformat.ParseHistory(pgdata.Placeholder); err != nil || len(branches) != 1 || branches[0].TLI != 1 || branches[0].End != 1 {
		t.Errorf("ParseHistory(Placeholder) = %+v, %v; want timeline 1 ending at 0/1", branches, err)
	}
}
