// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

func TestLongRestoreCommandIsNotCut(t *testing.T) {
	expand := strings.NewReplacer("%p", "pg_wal/RECOVERYHISTORY", "%f", "000000010000000000000001")
	for length := range 550 {
		command := "cp /" + strings.Repeat("a", length) + "/%f %p"
		wrapped := filtered(command, true)
		if got := len(expand.Replace(wrapped)); got > 1023 {
			t.Fatalf("a command of %d bytes is expanded to %d, want at most 1023", len(command), got)
		}
		if got := unfiltered(wrapped); got != command {
			t.Fatalf("unfiltered(%q) = %q, want %q", wrapped, got, command)
		}
	}
}

func TestLongRestoreCommandIsCancelableOrReported(t *testing.T) {
	dir := &pgdata.Dir{DataDir: t.TempDir()}
	for _, major := range []string{"12", "13"} {
		if err := os.WriteFile(dir.Path("PG_VERSION"), []byte(major+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for length := 0; length < 1200; length += 5 {
			command := "cp /" + strings.Repeat("a", length) + "/%f %p"
			cf := New(dir, Options{Parameters: map[string]string{RestoreSetting: command}})
			wrapped, err := cf.Filtered(command), cf.CheckRestoreLength()
			works := strings.Contains(wrapped, CancelTrap) && (major != "12" || fitsServer(wrapped))
			if mustWork := major != "12" || length < 400; works != (err == nil) || (mustWork && !works) {
				t.Fatalf("PostgreSQL %s, %d bytes: cancelable = %v, but the check returns %v", major, len(command), works, err)
			}
		}
	}
}
