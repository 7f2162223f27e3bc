// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// gausskit is configured as described in docs/deploy/run-a-member.md and docs/reference/http.md.
type gausskit struct{ program string }

const (
	appPassword = "Test-app-1"
	// debian holds the defaults that Debian's HAProxy package places before a site's own
	// configuration.
	debian = "defaults\n\tmode http\n\toption httplog\n\toption dontlognull\n\ttimeout connect 5000\n\ttimeout client 50000\n\ttimeout server 50000\n\n"
)

// manual finds the first code block on a documentation page that starts with the given text. It
// returns the block with the test hosts' addresses filled in.
func manual(page, begin string) (string, error) {
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", page))
	if err != nil {
		return "", err
	}
	_, block, found := strings.Cut(string(text), "\n"+begin)
	block, _, closed := strings.Cut(block, "\n```")
	if !found || !closed {
		return "", fmt.Errorf("docs/%s has no block that begins with %q", page, begin)
	}
	return strings.ReplaceAll(begin+block, "10.0.0.", "10.77.0.") + "\n", nil
}

func (g *gausskit) configure(s *site, h *host) error {
	if g.program == "" {
		g.program = fixture.Gausskit(s.T, s.dir)
	}
	text, err := manual("deploy/run-a-member.md", "cluster: orders\n")
	if err != nil {
		return err
	}
	password := filepath.Join(s.dir, "replication-password")
	text = strings.NewReplacer("name: m1 ", "name: "+h.name+" ", "10.77.0.11:", h.Addr+":", "/var/lib/gausskit/m1", h.dir,
		"/etc/gausskit/replication-password", password,
		"settings: {", "settings: {failoverLimit: -1, " /* the test causes far more failovers than the default allows */).Replace(text) +
		"setup: {roles: [{name: app, password: {env: APP_PASSWORD}}], databases: [{name: orders, owner: app}]}\n"
	if err := os.WriteFile(password, []byte("between members\n"), 0o600); err != nil {
		return err
	}
	return os.WriteFile(h.file, []byte(text), 0o600)
}

func (g *gausskit) command(s *site, h *host) *exec.Cmd {
	cmd := h.Command(s.Context(), g.program, "member", "-c", h.file)
	cmd.Env = append(os.Environ(), "APP_PASSWORD="+appPassword)
	return cmd
}

// replace emulates "systemctl restart" with the documented unit file.
func (g *gausskit) replace(s *site, h *host) error {
	if err := h.end(syscall.SIGUSR1); err != nil {
		return err
	}
	return s.start(h)
}

func (g *gausskit) switchOver(s *site, from *host) error {
	out, err := from.Command(s.Context(), g.program, "switchover", "--yes", "-c", from.file).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (g *gausskit) calm() time.Duration { return 2 * time.Second }

func (g *gausskit) user() (name, password, database string) { return "app", appPassword, "orders" }
