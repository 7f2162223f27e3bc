// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import "github.com/gausskit/gausskit/ha/hatest"

// restartBugs concern managers that restart, or exit and leave their servers running.
func restartBugs() []Mutation {
	return []Mutation{
		{
			Name: "new manager forgets its last observation of a quorum-mode primary", First: 8700165417, Theme: int(hatest.ThemeOf(8700165417)), Breaks: []string{"N4"},
			Edits: []Edit{{"ha/decide_startup.go",
				"case !su.session.recordsLoaded && su.standbysDecide():",
				"case !su.session.recordsLoaded && su.standbysDecide() && su.now < 0:"}},
		},
		{
			Name: "server that a new manager cannot observe stays writable", Play: "R1-new-manager-stops-a-primary-that-it-cannot-see", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/decide_startup.go",
				"func (su *startup) unobservedTooLong() bool { return su.lasts(su.unobservedSince, su.set.Margin) }",
				"func (su *startup) unobservedTooLong() bool { return su.lasts(su.unobservedSince, 1000*su.set.Margin) }"}},
		},
		{
			Name: "take-over forgotten after a manager restart", Play: "R1-manager-that-took-over-remembers-it", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/record_note.go",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}",
				"return &Note{ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}"}},
		},
		{
			Name: "change to lease mode forgotten after a manager restart", Play: "W3-change-to-lease-mode-is-remembered", Breaks: []string{"W3"},
			Edits: []Edit{{"ha/record_note.go",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && !sw.nextSettings().Durability.Quorum}",
				"return &Note{TakenOver: s.Shadow, ByLease: s.Defaults.Durability.Quorum && sw.nextSettings().TTL == 0}"}},
		},
		{
			Name: "configured quorum mode overrides the records", First: 8000024163, Theme: int(hatest.ThemeOf(8000024163)), Breaks: []string{"W3"},
			Edits: []Edit{{"ha/record_note.go", "		return s.Defaults.Durability.Quorum && c.Reign.Quorum", "		return s.Defaults.Durability.Quorum"}},
		},
		{
			Name: "server that a new manager cannot observe stays writable in a standby cluster", Play: "F1-new-manager-stops-a-primary-that-it-cannot-see", Breaks: []string{"F1"},
			Edits: []Edit{{"ha/mode_follow.go",
				"case d.server.mayWrite(), d.startup.unobservedTooLong():",
				"case d.server.mayWrite():"}},
		},
		{
			Name: "watchdog disarmed by a manager that has not checked its server", Play: "W2-manager-that-has-only-observed-leaves-the-watchdog-armed", Breaks: []string{"W2", "R1"},
			Edits: []Edit{{"ha/decide_watchdog.go",
				"usedDevice := m.Guard != GuardUnknown || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0",
				"usedDevice := m.Guard <= GuardArmed || m.GuardDoubt || m.ArmAt != 0 || m.Flights[LaneGuard].ID != 0"}},
		},
		{
			Name: "primary left running without a watchdog", Play: "R1-manager-leaves-no-unguarded-primary", Breaks: []string{"R1"},
			Edits: []Edit{{"ha/decide_leave.go",
				"return LeaveUnguarded",
				"return LeaveNow"}},
		},
		{
			Name: "watchdog left armed for twice the lease", Play: "W1-exiting-manager-sets-the-longest-safe-watchdog-timeout", Breaks: []string{"W1", "R1"},
			Edits: []Edit{
				{"ha/decide_watchdog.go",
					"return span, wd.session.writeRight().fireBy().Add(-span).Sub(wd.now)",
					"return span, wd.set.StoreLimit"},
				{"ha/decide_watchdog.go",
					"return wd.session.ttl - wd.session.margin/4 - wd.exitReserve()",
					"return 2 * wd.session.ttl"},
			},
		},
	}
}
