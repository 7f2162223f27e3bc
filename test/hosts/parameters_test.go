// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
)

// succeed runs a command once. It must succeed.
func (l *lab) succeed(h *host, args ...string) (output string) {
	l.Helper()
	out, code := l.Gausskit(h, args...)
	if l.Note("gausskit %s\n%s", strings.Join(args, " "), out); code != 0 {
		l.Fatalf("exit code %d, want 0", code)
	}
	return out
}

// runBlock runs the gausskit commands in a code block of a page, and confirms their plans.
func (l *lab) runBlock(page, begin string) {
	l.Helper()
	for _, args := range fixture.Commands(l, page, begin) {
		if args[0] == "edit-config" {
			args = append(args, "--yes")
		}
		l.succeed(l.Hosts[0], args...)
	}
}

// show returns the value of a parameter on a host's server.
func (l *lab) show(h *host, name string) (value string, err error) {
	conn, err := pgx.ConnectConfig(l.Context(), l.serverOf(h))
	if err != nil {
		return "", err
	}
	defer conn.Close(l.Context())
	err = conn.QueryRow(l.Context(), "SHOW "+name).Scan(&value)
	return value, err
}

// expectSetting checks the value of a parameter on every server.
func (l *lab) expectSetting(name, want string) {
	l.Helper()
	for _, h := range l.Hosts {
		var got string
		l.Await("the value of "+name, func() (err error) {
			got, err = l.show(h, name)
			return err
		})
		if got != want {
			l.Fatalf("%s on %s is %s, want %s", name, h.Name, got, want)
		}
	}
}

// TestClusterParameters adds mistakes and the special cases of docs/operate/parameters.md to that page's procedure.
func TestClusterParameters(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).changeParameters)
}

func (l *lab) changeParameters() {
	change := fixture.ParameterChange{
		Lab: l.Lab, Members: l.Hosts, Parameter: "shared_buffers", Value: "256MB", Method: l.Engine.PasswordMethod(), Run: l.succeed, Show: l.show,
	}
	l.startMembers("settings:\n", patientSettings)
	app := l.startApplication("pool", l.primary().Addr+":5432", l.openPool())
	edit := func(code int, text string, args ...string) {
		l.Helper()
		l.Expect(l.primary(), code, text, append([]string{"edit-config", "--yes"}, args...)...)
	}
	edit(3, "not a parameter of", "-p", "shared_bufers=1GB")
	edit(3, "work_mem", "-p", "work_mem=64M")
	edit(3, "allowFromCluster", "-p", "archive_command=true")
	edit(3, "scram-sha256", "--add-rule", "host all all 10.77.0.0/24 scram-sha256")
	edit(2, "use -p", "--set", "work_mem=1MB")
	change.WithReload()

	// The standbys must reconnect after each restart, although these rules reject everyone.
	edit(0, "done", "--add-rule", "host all all 10.77.0.0/24 reject", "--add-rule", "host all all 0.0.0.0/0 reject")
	change.WithRestart()
	if l.IsOpenGauss() {
		edit(3, "would not start", "-p", "log_timezone=Mars/Base")
		edit(4, "rolled back", "-p", "shared_buffers=200MB", "-p", "unix_socket_group=no_such_group", "--restart")
	} else {
		edit(3, "would not start", "-p", "unix_socket_group=no_such_group")
		edit(4, "rolled back", "-p", "shared_buffers=8000GB", "--restart")
	}
	l.expectSetting("shared_buffers", "256MB")
	l.healthy(l.Hosts...)
	app.Verify("the restarts")
	if !l.IsOpenGauss() {
		l.changeLimitsAndMembers(edit)
	}
	if out := change.Undo(); !strings.Contains(out, "slow reports") || !strings.Contains(out, "rolled back by") {
		l.Fatal("the history is incomplete")
	}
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
