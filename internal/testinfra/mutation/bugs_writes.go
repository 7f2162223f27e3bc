// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

// writesBugs are bugs in deciding which member reports that it takes writes.
func writesBugs() []Mutation {
	return []Mutation{
		{
			Name: "primary ignores a forced successor that it has seen", Play: "W3-primary-without-the-store-sees-its-forced-successor", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/decide_writes_successor.go",
				"if !p.Writable || p.SystemID != wc.c.Identity.SystemID || p.Timeline <= max(wc.in.View.Obs.Timeline, wc.c.Reign.Timeline) {",
				"if p.Writable || p.SystemID != wc.c.Identity.SystemID || p.Timeline <= max(wc.in.View.Obs.Timeline, wc.c.Reign.Timeline) {"}},
		},
		{
			Name: "standbys confirm a primary that has not checked for a forced successor", Play: "W3-frozen-primary-checks-for-a-forced-successor", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/decide_writes_successor.go", ".Add(4*lasts - ", ".Add(40*lasts - "}},
		},
		{
			Name: "hold-off of a forced successor counted from the grant", Play: "W3-forced-successor-waits-after-its-promotion", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/mode_grant.go",
				"if d.lock.history.Forced {",
				"if d.lock.history.Forced && d.writes.hush < 0 {"}},
		},
		{
			Name: "lease counts for a primary that no member waits for", Play: "W3-lease-does-not-count-while-the-server-is-down", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/decide_writes.go",
				"case m.Quorum && !(m.Published.Writable && m.Publishing.Writable):",
				"case m.Quorum && m.Hush < 0 && !(m.Published.Writable && m.Publishing.Writable):"}},
		},
		{
			Name: "restarted manager does not wait for the former primary", Play: "W3-restarted-manager-waits-for-the-former-primary", Breaks: []string{"W3"},
			Edits: []Edit{
				{"ha/mode_grant_take.go",
					"next.Hush = d.writes.hushFor(&next)",
					"next.Hush = 0 * d.writes.hushFor(&next)"},
				{"ha/mode_grant_take.go",
					"r.Origin = o.origin()\n\tr.Hush = max(d.writes.hushUntil.Sub(d.now), 0)",
					"r.Origin = o.origin()"},
			},
		},
	}
}
