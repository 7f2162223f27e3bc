// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
)

func TestUnitOfAProcess(t *testing.T) {
	for groups, want := range map[string]string{
		"0::/system.slice/manager.service\n":                                                                      "show --property=KillMode --value -- manager.service",
		"0::/system.slice/manager.service/payload\n":                                                              "show --property=KillMode --value -- manager.service",
		"12:pids:/system.slice/other.service\n1:name=systemd:/system.slice/manager.service\n":                     "show --property=KillMode --value -- manager.service",
		"0::/user.slice/user-1000.slice/user@1000.service/app.slice/manager.service\n":                            "show --property=KillMode --value --user -- manager.service",
		"0::/user.slice/user-1000.slice/user@1000.service/app.slice/app-org.gnome.Terminal.slice/vte-spawn.scope": "",
		"0::/user.slice/user-0.slice/session-3.scope\n":                                                           "",
		"0::/\n": "",
		"":       "",
	} {
		if _, args := postgres.UnitOf(groups); strings.Join(args, " ") != want {
			t.Errorf("%q: %q, want %q", groups, args, want)
		}
	}
	for mode, want := range map[string]bool{"control-group\n": true, "mixed\n": true, "process\n": false, "none\n": false, "\n": false} {
		if got := postgres.EndsTheServer(mode); got != want {
			t.Errorf("KillMode=%q: %v; want %v", mode, got, want)
		}
	}
}

// TestServerThatAnotherUnitHasStarted verifies that a server started by the distribution's own
// systemd unit is detected. A server that kept running across a manager restart is in the manager's
// unit, and must not be reported.
func TestServerThatAnotherUnitHasStarted(t *testing.T) {
	const manager = "0::/system.slice/orders.service\n"
	for groups, want := range map[string]string{
		"0::/system.slice/postgresql-15.service\n":                              "postgresql-15.service",
		"0::/system.slice/system-postgresql.slice/postgresql@15-main.service\n": "postgresql@15-main.service",
		"0::/system.slice/orders.service\n":                                     "",
		"0::/user.slice/user-1000.slice/session-3.scope\n":                      "",
		"": "",
	} {
		if got := postgres.OtherStarter(groups, manager); got != want {
			t.Errorf("%q: %q, want %q", groups, got, want)
		}
	}
}
