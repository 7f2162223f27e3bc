// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guc_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// The tests of package lint compare the accepted values with a real server.
func TestStandbyGroups(t *testing.T) {
	for value, want := range map[string]string{
		"": "[]", "a , b": "[{1 [a b]}]", "2(1,2)": "[{2 [1 2]}]", `ANY 1 ("a,""b"), ANY 2 (c-1, D)`: `[{1 [a,"b]} {2 [c-1 D]}]`,
	} {
		if got, err := guc.StandbyGroups(value); err != nil || fmt.Sprint(got) != want {
			t.Errorf("StandbyGroups(%q) = %v, %v; want %s", value, got, err, want)
		}
	}
}

func FuzzStandbyGroups(f *testing.F) {
	f.Add(`ANY 1 ("a""", b), ANY 1 (c)`)
	f.Fuzz(func(t *testing.T, value string) {
		groups, _ := guc.StandbyGroups(value)
		for _, g := range groups {
			if len(g.Names) == 0 || (g.Needed > len(g.Names) && g.Names[0] != "*") {
				t.Errorf("StandbyGroups(%q) has the group %v, which cannot be satisfied", value, g)
			}
		}
	})
}
