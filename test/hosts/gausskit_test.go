// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// gausskit is configured as described in docs/deploy/run-a-member.md and docs/reference/http.md.
type gausskit struct{}

const (
	appPassword = "Test-app-1"
	// debian holds the defaults that Debian's HAProxy package places before a site's own
	// configuration.
	debian = "defaults\n\tmode http\n\toption httplog\n\toption dontlognull\n\ttimeout connect 5000\n\ttimeout client 50000\n\ttimeout server 50000\n\n"
)

func (gausskit) install(l *lab) {
	l.Build(*prebuilt)
	l.Setenv("APP_PASSWORD", appPassword)
	l.WriteFile(l.Path("replication-password"), "between members\n", 0o600)
	text := fixture.Example(l, "deploy/run-a-member.md", "cluster: orders\n") +
		"setup: {roles: [{name: app, password: {env: APP_PASSWORD}}], databases: [{name: orders, owner: app}]}\n"
	for _, h := range l.Hosts {
		l.Configure(h, strings.NewReplacer("name: m1 ", "name: "+h.Name+" ", "10.77.0.11:", h.Addr+":", "/var/lib/gausskit/m1", h.Data,
			"/etc/gausskit/replication-password", l.Path("replication-password"),
			"settings: {", "settings: {failoverLimit: -1, " /* the test causes far more failovers than the default allows */).Replace(text))
	}
}

func (gausskit) replace(l *lab, h *host) { l.Restart(h) }

func (gausskit) switchOver(l *lab, from *host) { l.Expect(from, 0, "", "switchover", "--yes") }

func (gausskit) calm() time.Duration { return 2 * time.Second }

func (gausskit) user() (name, password, database string) { return "app", appPassword, "orders" }
