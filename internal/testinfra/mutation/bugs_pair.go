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
			Name: "node armed although its peer is sealed", Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"unopposed := p.Voters == 1 || p.PeerOpen",
				"unopposed := true"}},
		},
		{
			Name: "confirmation used after the fenced host has returned", First: 1156, Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"if seal == 0 || seal != v.Seal {",
				"if seal == 0 {"}},
		},
		{
			Name: "both hosts fence in the same turn", First: 305, Theme: theme, Breaks: []string{"T2"},
			Edits: []Edit{{"internal/pair/decide.go",
				"		opens += turn\n",
				"		opens += turns.Opening / 2\n"}},
		},
		{
			Name: "host that its device has cut off continues alone", First: 94, Theme: theme, Breaks: []string{"T1", "T2"},
			Edits: []Edit{{"internal/pair/decide.go",
				"{ return o.failures >= 3 }",
				"{ return true }"}},
		},
		{
			Name: "node stays armed after a suspension", First: 55, Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"return v.Disarm(), pause",
				"return v, pause"}},
		},
		{
			Name: "last survivor boots without asking the device", Theme: theme, Breaks: []string{"T1"},
			Edits: []Edit{{"internal/pair/voter.go",
				"{ return !v.Cleared }",
				"{ return false }"}},
		},
		{
			Name: "queries keep the only login of a device busy", First: 867, Theme: theme, Breaks: []string{"T2"},
			Edits: []Edit{{"internal/pair/decide.go",
				"return max(minRest, min(turns.QueriesPerTimeout*took, timeout))",
				"return 0"}},
		},
	}
}
