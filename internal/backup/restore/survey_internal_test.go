// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSurveyCountsSegmentsWithAnotherCompression(t *testing.T) {
	dir, want := t.TempDir(), []string{"000000010000000000000001", "000000010000000000000002"}
	for _, name := range []string{want[0], want[1] + ".gz", "000000010000000000000003.partial"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"cp " + dir + "/%f %p", "gunzip < " + dir + "/%f.gz > %p"} {
		if got := (&Job{walCommand: command}).surveyArchive(t.Context()).segments; !slices.Equal(got, want) {
			t.Errorf("%s: segments %v, want %v", command, got, want)
		}
	}
}

func TestInfoCommandOfAMembersRestoreCommand(t *testing.T) {
	got := infoCommand(`trap "exit 1" USR2; ( pgbackrest --stanza=a archive-get %f "%p" ); exit`)
	if want := `trap "exit 1" USR2; pgbackrest --stanza=a --output=json info`; got != want {
		t.Errorf("infoCommand = %q, want %q", got, want)
	}
}
