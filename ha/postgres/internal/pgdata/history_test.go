// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import "testing"

func TestReusedTimelineNumber(t *testing.T) {
	upstream := UpstreamWAL{Position: Position{5, 900}, History: []Branch{{TLI: 1, End: 100}, {TLI: 2, End: 200}, {TLI: 3, End: 300}}}
	for name, c := range map[string]struct {
		timeline uint32
		history  []Branch
		want     bool
	}{
		"ancestor":                   {3, []Branch{{TLI: 1, End: 100}, {TLI: 2, End: 200}}, false},
		"current timeline":           {5, upstream.History, false},
		"first timeline":             {1, nil, false},
		"unknown to the upstream":    {4, []Branch{{TLI: 1, End: 100}, {TLI: 2, End: 150}}, false},
		"ancestor, other start":      {3, []Branch{{TLI: 1, End: 100}, {TLI: 2, End: 150}}, true},
		"ancestor, other parent":     {3, []Branch{{TLI: 1, End: 200}}, true},
		"current timeline, reused":   {5, []Branch{{TLI: 1, End: 100}, {TLI: 2, End: 200}, {TLI: 3, End: 250}}, true},
		"history file with no lines": {3, nil, false},
	} {
		if got := upstream.reuses(c.timeline, c.history); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
