// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// pairBugs are faults of two hosts that fence each other.
func pairBugs() []Mutation {
	const theme = int(hatest.ThemeTwoHosts)
	return []Mutation{
		{
			Name: "host that boots alone fences its peer", Theme: theme, Breaks: []string{"T1", "T2", "T3"},
			Edits: []Edit{{"internal/pair/voter.go",
				"case v.Armed && v.Seal == 0 && p.Voters == 2:",
				"case v.Seal == 0 && p.Voters == 2:"}},
		},
		{
			Name: "node armed although its peer is sealed", First: 59, Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"v.Armed || p.Voters == 1 || p.PeerOpen, 0",
				"true, 0"}},
		},
		{
			Name: "confirmation used after the fenced host has returned", First: 338, Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"if seal == 0 || seal != v.Seal {",
				"if seal == 0 {"}},
		},
		{
			Name: "both hosts fence in the same turn", First: 2344, Theme: theme, Breaks: []string{"T2"},
			Edits: []Edit{{"internal/pair/decide.go",
				"		opens += turn\n",
				"		opens += window\n"}},
		},
	}
}
