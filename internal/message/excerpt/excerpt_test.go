// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package excerpt_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/message/excerpt"
)

func TestTruncationKeepsWholeCharacters(t *testing.T) {
	for most, want := range []struct{ clipped, shortened string }{{"", "..."}, {"a", "a..."}, {"a", "a..."}, {"aé", "aé"}} {
		if got := excerpt.Clip("aé", most); got != want.clipped {
			t.Errorf("Clip(%q, %d) = %q, want %q", "aé", most, got, want.clipped)
		}
		if got := excerpt.Shorten("aé", most); got != want.shortened {
			t.Errorf("Shorten(%q, %d) = %q, want %q", "aé", most, got, want.shortened)
		}
	}
}

func TestLastLineSkipsBlankAndExcludedLines(t *testing.T) {
	texts := []string{" \n", "first\n hint \r\n\n", "other"}
	if got := excerpt.LastLine(texts...); got != "hint" {
		t.Errorf("LastLine(%q) = %q, want hint", texts, got)
	}
	if got := excerpt.LastLineExcept(func(line string) bool { return line == "hint" }, texts...); got != "first" {
		t.Errorf("LastLineExcept(hint, %q) = %q, want first", texts, got)
	}
	if got := excerpt.LastLine([]byte(nil)); got != "" {
		t.Errorf("LastLine(nil) = %q, want an empty string", got)
	}
}
