// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"maps"
	"testing"
)

func TestDisowned(t *testing.T) {
	for names, want := range map[string]string{"": "", GuardNames: "", `ANY 2 ("a.b@gausskit","c@gausskit")`: "ANY 2 (*)"} {
		text, err := disowned("port = 5433\ngausskit.upstream = 'm1'\n" + SyncNames + " = '" + names + "'\n")
		if got, _ := Parse(text); err != nil || !maps.Equal(got, map[string]string{"port": "5433", SyncNames: want}) {
			t.Errorf("disowned with names %q = %q, %v; want only the port and names %q", names, text, err, want)
		}
	}
}
