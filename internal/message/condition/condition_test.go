// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package condition

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestOf(t *testing.T) {
	for _, c := range []struct{ code, problem, want string }{
		{"server-down", "", "its server is not running"},
		{"writes-blocked", cause.AwaitsStandbys, "writes are blocked: commits wait for synchronous standbys"},
		{"member-problem", cause.LostWAL, "its server has lost WAL"},
		{"member-problem", "election/of-a-later-release", "the election cannot proceed"},
		{"member-problem", cause.Other, "its manager reports a problem"},
		{"without-description", "", "without description"},
	} {
		if got := Of(c.code, c.problem); got != c.want {
			t.Errorf("Of(%q, %q) = %q, want %q", c.code, c.problem, got, c.want)
		}
	}
}

func TestDescriptionsNameNoCommand(t *testing.T) {
	for _, table := range []map[string]string{alarms, causes} {
		for code, text := range table {
			if strings.Contains(text, "gausskit") || strings.Contains(text, ";") {
				t.Errorf("%s is described as %q, want the condition without advice", code, text)
			}
		}
	}
}
