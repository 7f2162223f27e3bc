// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestOpenGaussReportsAndRepairs checks on one cluster of real servers that the command reports what clients
// see, and repairs what it promises to. The application's database has compatibility D.
func TestOpenGaussReportsAndRepairs(t *testing.T) {
	fixture.OnOpenGauss(t, newLabOn, (*lab).reportAndRepair)
}

func (l *lab) reportAndRepair() {
	l.Must(os.Mkdir(l.Path("wal"), 0o777))
	l.Must(os.Chmod(l.Path("wal"), 0o777))
	l.Tables.Database = "postgres" // the statements are for the default compatibility
	l.startMembers("access: [", `listen: "*", parameters: {archive_mode: on, archive_dest: `+l.Path("wal")+"}, access: [",
		"owner: app}", "owner: app, compatibility: D}")
	l.Expect(l.primary(), 0, "is D", "sql", "SELECT 'is ' || datcompatibility FROM pg_database WHERE datname = 'orders'")
	l.startProxy()
	app := l.startApplication("pool", proxyAddress, l.openPool())
	l.repairCrashLoop()
	l.stopArchivingOnAStandby()
	l.rejectOnLoopback()
	l.timeSwitchover(app)
	app.Verify("the switchover")
	app.Stop() // the members' rows are compared only while they do not change
	l.AwaitOutput(l.awaitFullRedundancy(), 0, "", "verify")
}

// rejectOnLoopback checks that a rule takes precedence over the lines of gs_initdb.
func (l *lab) rejectOnLoopback() {
	const rule = "host all monitor 127.0.0.0/8 reject"
	h, home := l.primary(), os.Getenv("GAUSSHOME")
	expect := func(text string) {
		l.Helper()
		cmd := h.Command(l.Context(), home+"/bin/gsql", "-h", "127.0.0.1", "-p", "5432", "-d", "postgres", "-U", "monitor", "-2", "-Atc", "SELECT 6 * 7")
		cmd.Env, cmd.Stdin = append(os.Environ(), "LD_LIBRARY_PATH="+home+"/lib"), strings.NewReader(appPassword+"\n")
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), text) { // the output shows any failure
			l.Errorf("a login over 127.0.0.1 printed %q, want %q", out, text)
		}
	}
	l.Expect(h, 0, "", "sql", "CREATE USER monitor PASSWORD '"+appPassword+"'")
	expect("42")
	l.Expect(h, 0, "done", "edit-config", "--add-rule", rule, "--yes")
	expect("pg_hba.conf")
	l.Expect(h, 0, "done", "edit-config", "--remove-rule", rule, "--yes")
	expect("42")
}

// timeSwitchover checks that the history counts a switchover from the moment at which clients are cut off.
func (l *lab) timeSwitchover(app *fixture.Writer) {
	const tolerance = 100 * time.Millisecond
	old := l.settled()
	conn, err := pgx.ConnectConfig(l.Context(), l.serverOf(old))
	l.Must(err)
	defer conn.Close(l.Context())
	ended := make(chan time.Time, 1)
	go func() {
		_, _ = conn.Exec(l.Context(), "SELECT pg_sleep(600)") // the shutdown ends it
		ended <- time.Now()
	}()
	app.Gaps.Mark()
	l.Expect(old, 0, "", "switchover", "--yes")
	cutOff := <-ended
	l.awaitWrites(app)
	out, _ := l.Gausskit(old, "history", "-o", "json")
	var history []ha.TermEntry
	l.Must(json.Unmarshal([]byte(out), &history))
	term := history[len(history)-1]
	gap, _ := app.Blocked()
	l.Logf("RESULT the switchover took %v by the history, and blocked writes for %v", term.Phases.Total(), gap)
	if counted, passed := term.Phases.Detected+term.Phases.Decided, time.Unix(0, term.Wall).Sub(cutOff); counted < passed-tolerance {
		l.Errorf("the history counts %v until the new term, but clients were cut off %v before it", counted, passed)
	}
}

// stopArchivingOnAStandby checks the alarm and the plan for a standby that would not archive as the primary.
func (l *lab) stopArchivingOnAStandby() {
	primary := l.awaitFullRedundancy()
	h := l.Others(primary)[0]
	file, text := l.ReadFile(h.File), "no WAL is archived while "+h.Name+" is the primary"
	l.Configure(h, l.Replace(file, "archive_mode: on", "archive_mode: off"))
	l.Signal(syscall.SIGHUP, h)
	l.AwaitOutput(primary, 0, text, "status", "-o", "json")
	l.Expect(primary, 0, text, "switchover", h.Name, "--dry-run", "-o", "json")
	l.Configure(h, file)
	l.Signal(syscall.SIGHUP, h)
	l.replicating(l.Hosts...)
}

// repairCrashLoop gives a standby a limit that is too low for the WAL, so that it crashes after each start.
func (l *lab) repairCrashLoop() {
	const prepared = 15
	primary := l.awaitFullRedundancy()
	h, other := l.Others(primary)[0], l.Others(primary)[1]
	file := h.Data + "/postgresql.conf"
	l.WriteFile(file, l.ReadFile(file)+"max_prepared_transactions = 10\n", 0o600)
	l.Expect(primary, 0, "", "restart", h.Name, "--yes")
	l.Table(l.serverOf(primary), "prepared")
	for i := range prepared {
		l.execOnce(l.serverOf(primary), fmt.Sprintf("START TRANSACTION; INSERT INTO prepared VALUES (%d); PREPARE TRANSACTION 't%[1]d'", i))
	}
	l.AwaitOutput(primary, 0, "starts: FATAL: maximum number of prepared transactions reached", "status", "-o", "json")
	l.Expect(primary, 0, other.Name+" receives the change first", "edit-config", "-p", "shared_buffers=200MB", "--restart", "--dry-run")
	l.Expect(primary, 0, "", "edit-config", "-p", "max_prepared_transactions=200", "--restart", "--yes")
	l.awaitFullRedundancy()
	l.expectSetting("max_prepared_transactions", "200")
	for i := range prepared {
		l.execOnce(l.serverOf(l.primary()), fmt.Sprintf("COMMIT PREPARED 't%d'", i))
	}
	l.awaitTrue(l.serverOf(h), fmt.Sprintf("count(*) = %d FROM prepared", prepared))
}
