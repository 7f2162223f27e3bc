// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// runDiscover runs the command and checks its exit code and that its output contains the expected
// text.
func runDiscover(t *testing.T, code exitCode, want string, args ...string) string {
	t.Helper()
	var out strings.Builder
	p := &program{in: strings.NewReader(""), out: &out, errOut: &out, env: os.Getenv}
	got := p.run(t.Context(), append([]string{"discover", "--timeout", "1m"}, args...))
	if text := strings.Join(strings.Fields(out.String()), " "); got != int(code) || !strings.Contains(text, want) || strings.Contains(text, "s3cret") {
		t.Errorf("discover %q: exit code %d, want %d and %q:\n%s", args, got, code, want, &out)
	}
	return out.String()
}

func withoutLogins(t *testing.T) (home string) {
	home = t.TempDir()
	t.Setenv("HOME", home)
	for _, name := range []string{"PGPASSWORD", "PGPASSFILE", "PGUSER", "PGDATABASE", "PGSERVICE", "MYSQL_PWD", "MYSQL_TCP_PORT"} {
		t.Setenv(name, "")
	}
	return home
}

func TestDiscoverExplainsMistakes(t *testing.T) {
	home := withoutLogins(t)
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGPORT", strconv.Itoa(ports[0]))
	closed := fmt.Sprintf("127.0.0.1:%d", ports[0])
	lines := filepath.Join(home, "lines")
	if err := os.WriteFile(lines, []byte("*:*:*:a:s3cret\n*:*:*:b:s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	runDiscover(t, exitUsage, "needs the address")
	runDiscover(t, exitUsage, "without a scheme", "postgres://u:s3cret@"+closed)
	runDiscover(t, exitUsage, "use the form host:5432", "127.0.0.1", "5432")
	runDiscover(t, exitUsage, "mermaid or svg", closed, "-o", "png")
	runDiscover(t, exitUsage, "want an IP address or a network", closed, "--allow", "10.0.0")
	runDiscover(t, exitUsage, "at most 100", closed, "--ports", "1-65535")
	runDiscover(t, exitUsage, "want a port or a range", closed, "--ports", "9-1")
	runDiscover(t, exitUsage, "set PGPASSFILE", closed, "--password-file", lines)
	runDiscover(t, exitError, closed+": connection refused", "127.0.0.1")
	runDiscover(t, exitError, "no answer within 300ms", testkit.NewMute(t).Address, "--timeout", "300ms")
}
