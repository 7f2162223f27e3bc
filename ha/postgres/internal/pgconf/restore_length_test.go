// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"strings"
	"testing"
)

func TestLongRestoreCommandIsNotCut(t *testing.T) {
	expand := strings.NewReplacer("%p", "pg_wal/RECOVERYHISTORY", "%f", "000000010000000000000001")
	for length := range 550 {
		command := "cp /" + strings.Repeat("a", length) + "/%f %p"
		wrapped := Filtered(command)
		if got := len(expand.Replace(wrapped)); got > 1023 {
			t.Fatalf("a command of %d bytes is expanded to %d, want at most 1023", len(command), got)
		}
		if got := unfiltered(wrapped); got != command {
			t.Fatalf("unfiltered(%q) = %q, want %q", wrapped, got, command)
		}
	}
}
