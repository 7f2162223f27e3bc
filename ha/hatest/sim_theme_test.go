// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestThemeSeeds runs random faults and requests on the kinds of clusters that TestSeeds rarely
// produces.
func TestThemeSeeds(t *testing.T) {
	for _, test := range []struct {
		name  string
		theme hatest.Theme
		seeds uint64
	}{
		{"DCF", hatest.ThemeDCF, 160},
		{"Storage", hatest.ThemeStorage, 240},
		{"StandbyCluster", hatest.ThemeSource, 200},
		{"FailSafe", hatest.ThemeFailSafe, 200},
		{"Data", hatest.ThemeData, 100},
		{"ElectedData", hatest.ThemeElectedData, 100},
		{"TwoHosts", hatest.ThemeTwoHosts, 1000},
	} {
		test.seeds = longtest.Size(8, test.seeds)
		if raceEnabled { // see TestSeeds
			test.seeds = min(test.seeds, 40)
		}
		const parts = 4
		for part := range uint64(parts) {
			t.Run(fmt.Sprintf("%s/%d", test.name, part), func(t *testing.T) {
				t.Parallel()
				for seed := 1 + part; seed <= test.seeds; seed += parts {
					o := hatest.ThemedOptions(seed, 0, test.theme)
					r := hatest.RunSchedule(o, hatest.RandomSchedule(seed, o, test.theme))
					if r.Broken != nil {
						r = hatest.Explain(r)
						t.Fatalf("a rule was broken:\n%s", r.String())
					}
				}
			})
		}
	}
}
