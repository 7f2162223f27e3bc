// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
)

// runBlock runs the gausskit commands in a code block of a page, confirms their plans, and returns
// their output.
func (l *lab) runBlock(page, begin string, oldNew ...string) (output string) {
	l.Helper()
	for line := range strings.Lines(strings.NewReplacer(oldNew...).Replace(fixture.Example(l, page, begin))) {
		args := regexp.MustCompile(`"[^"]*"|\S+`).FindAllString(line, -1)[1:]
		for i := range args {
			args[i] = strings.Trim(args[i], `"`)
		}
		if args[0] == "edit-config" {
			args = append(args, "--yes")
		}
		out, code := l.Gausskit(l.Hosts[0], args...)
		if l.Note("%s%s", line, out); code != 0 {
			l.Fatalf("exit code %d", code)
		}
		output += out
	}
	return output
}

// expectSetting checks the value of a parameter on every server.
func (l *lab) expectSetting(name, want string) {
	l.Helper()
	for _, h := range l.Hosts {
		var got string
		l.InSession(l.serverOf(h), func(conn *pgx.Conn) error { return conn.QueryRow(l.Context(), "SHOW "+name).Scan(&got) })
		if got != want {
			l.Fatalf("%s on %s is %s, want %s", name, h.Name, got, want)
		}
	}
}

// TestClusterParameters runs the steps in docs/operate/parameters.md. It uses openGauss if GAUSSHOME is set.
func TestClusterParameters(t *testing.T) {
	const page = "operate/parameters.md"
	l := newLab(t)
	if l == nil {
		return
	}
	openGauss, method, defaultMemory := os.Getenv("GAUSSHOME") != "", "scram-sha-256", "4MB"
	if openGauss {
		method, defaultMemory = "sha256", "64MB"
	}
	l.startMembers(openGauss)
	app := l.startApplication("pool", l.primary().Addr+":5432", l.openPool())
	edit := func(code int, text string, args ...string) {
		t.Helper()
		l.Expect(l.primary(), code, text, append([]string{"edit-config", "--yes"}, args...)...)
	}
	edit(3, "not a parameter of", "-p", "shared_bufers=1GB")
	edit(3, "work_mem", "-p", "work_mem=64M")
	edit(3, "allowFromCluster", "-p", "archive_command=true")
	edit(3, "scram-sha256", "--add-rule", "host all all 10.77.0.0/24 scram-sha256")
	edit(2, "use -p", "--set", "work_mem=1MB")
	l.runBlock(page, "gausskit edit-config -p work_mem")
	l.expectSetting("work_mem", "32MB")
	l.runBlock(page, "gausskit edit-config --add-rule", "scram-sha-256", method)

	// The standbys must reconnect after each restart, although these rules reject everyone.
	edit(0, "done", "--add-rule", "host all all 10.77.0.0/24 reject", "--add-rule", "host all all 0.0.0.0/0 reject")
	l.runBlock(page, "gausskit edit-config -p shared_buffers")
	l.expectSetting("shared_buffers", "256MB")
	if openGauss {
		edit(3, "would not start", "-p", "log_timezone=Mars/Base")
		edit(4, "rolled back", "-p", "shared_buffers=200MB", "-p", "unix_socket_group=no_such_group", "--restart")
	} else {
		edit(3, "would not start", "-p", "unix_socket_group=no_such_group")
		edit(4, "rolled back", "-p", "shared_buffers=8000GB", "--restart")
	}
	l.expectSetting("shared_buffers", "256MB")
	l.healthy(l.Hosts...)
	app.Verify("the restarts")
	if !openGauss {
		l.changeLimitsAndMembers(edit)
	}
	if out := l.runBlock(page, "gausskit show-config"); !strings.Contains(out, "slow reports") || !strings.Contains(out, "rolled back by") {
		t.Fatal("the history is incomplete")
	}
	l.expectSetting("work_mem", defaultMemory)
	app.Verify("the undo")
}

// changeLimitsAndMembers checks the restart order after a server limit changes. It also checks the
// parameters after a new member joins and after the store is lost.
func (l *lab) changeLimitsAndMembers(edit func(int, string, ...string)) {
	const page = "operate/parameters.md"
	primary := l.primary()
	standbys := l.Others(primary)
	edit(0, "is stored", "-p", "max_connections=120")
	l.Expect(primary, 0, "3 servers restarted", "restart", "--pending", "--primary", "--yes")
	edit(0, fmt.Sprintf("%s, %s, %s", primary.Name, standbys[0].Name, standbys[1].Name), "-p", "max_connections=110")
	l.runBlock(page, "gausskit edit-config --restart")
	l.expectSetting("max_connections", "110")

	file := l.Path("server.yaml")
	l.WriteFile(file, fixture.Example(l, page, "parameters:\n"), 0o600)
	l.Stop(syscall.SIGTERM, standbys[0])
	edit(0, standbys[0].Name+" is down", "--server", "--file", file, "--restart")
	edit(3, "pg_stat_statements.max?", "-p", "pg_stat_statements.mx=500")
	l.Boot(standbys[0])
	l.healthy(l.Hosts...)
	l.PowerOff(standbys[1])
	l.replaceDisk(standbys[1])
	l.Boot(standbys[1])
	l.healthy(l.Hosts...)
	l.expectSetting("pg_stat_statements.max", "5000") // both members loaded the library at their first start

	l.PowerOff(l.Hosts...)
	for _, h := range l.Hosts {
		l.Must(os.RemoveAll(filepath.Join(h.Dir, "data.store")))
	}
	l.Boot(l.Hosts...)
	l.healthy(l.Hosts...)
	l.AwaitOutput(primary, 0, "work_mem: 16MB", "show-config", "--server")
	l.expectSetting("work_mem", "16MB")
}
