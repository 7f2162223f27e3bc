// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	withdrawnRule = "hostssl all former 192.0.2.0/24 sha256"
	featureKeys   = `
backupRepository: {location: /mnt/backup, retention: 14d, verify: off}
replication: {params: {sslmode: require}}
setup:
  create: true
  program: {run: [/bin/sh, -c, 'gsql -d orders -v ON_ERROR_STOP=1 -c "CREATE TABLE seeded AS SELECT 42 AS n"']}
server:
  copy: {run: [/bin/sh, /etc/gausskit/copy.sh]}
  afterCopy: {run: [/bin/sh, -c, 'test -e "$PGDATA/global/pg_control" && echo "$GAUSSKIT_UPSTREAM" >>/var/lib/gausskit/copies']}
  prewarmRate: 64 MiB
  access: [hostssl all app samenet sha256, ` + withdrawnRule + `]
  parameters: {gs_clean_timeout: 2, wal_keep_segments: 2, incremental_checkpoint_timeout: 1h}
`
)

// TestMemberKeysWithOpenGauss checks the programs and the other keys of a member, and the workarounds for the server's
// faults, on one cluster. The members' names have a hyphen.
func TestMemberKeysWithOpenGauss(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, func(n *newcomer) { (&keysLab{n}).run() })
}

type keysLab struct{ *newcomer }

func (g *keysLab) run() {
	for i, h := range g.Hosts {
		h.Name = fmt.Sprint("db-", i+1)
		g.oldNew = append(g.oldNew, fmt.Sprintf("m%d=", i+1), h.Name+"=")
		g.setCopyProgram(h, "exit 1")
	}
	g.enter(g.Hosts[0], "install -d -o omm /mnt/backup")
	g.writeFiles("")
	g.addKeys(featureKeys)
	g.Boot(g.Hosts...)
	if got := g.query("SELECT n FROM seeded"); got != "42" {
		g.Errorf("the table of setup.program has %q, want 42", got)
	}
	if env := g.ReadFile(fmt.Sprintf("/proc/%d/environ", g.ServerPID(g.standby()))); !strings.Contains(env, "PGSSLMODE=require\x00") {
		g.Error("the standby's environment lacks the sslmode of replication.params")
	}
	g.AwaitOutput(g.Hosts[0], 0, "serverKilledSeconds", "status", "-o", "json")
	g.awaitLog(g.standby(), 0, "loaded the upstream's buffers into the page cache")
	g.awaitBackups(1)
	g.CreateTables()
	g.awaitBackups(2)
	g.losePrimaryWithTemporaryTables()
	g.fillFromBackups()
	g.moveDatabase(g.crashWithLongRecovery())
}

func (g *keysLab) setCopyProgram(h *host, script string) {
	g.WriteFile(h.Dir+"/etc/copy.sh", g.localize(h, script), 0o644)
}

// awaitLog waits for a text in a manager's log, after the given offset.
func (g *keysLab) awaitLog(h *host, from int, text string) {
	g.Helper()
	g.Until(fmt.Sprintf("%q in the log of %s", text, h), func() bool { return strings.Contains(g.ReadFile(h.Log)[from:], text) })
}

// openTemporaryTable connects from an address that only the rule with samenet admits.
func (g *keysLab) openTemporaryTable(h *host) *pgx.Conn {
	password := strings.TrimSpace(g.ReadFile(h.Dir + "/etc/secrets/app-password"))
	cfg, err := gausspgx.ParseConfig(g.withTLS(fixture.AppURL(password, 30, h)))
	g.Must(err)
	conn, err := pgx.ConnectConfig(g.Context(), cfg)
	g.Must(err)
	_, err = conn.Exec(g.Context(), "CREATE TEMPORARY TABLE scratch (n int)")
	g.Must(err)
	return conn
}

func (g *keysLab) awaitTemporarySchemas(h *host, want string) {
	g.Helper()
	g.Await(want+" temporary schemas on "+h.Name, func() error {
		got, err := g.SQL(h)("orders", `SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'pg\_temp\_%'`)
		if err == nil && got != want {
			err = fmt.Errorf("it has %s", got)
		}
		return err
	})
}

// losePrimaryWithTemporaryTables checks that the schemas of a closed and of a lost session are dropped, and that the rewind of
// the former primary does not wait for a regular checkpoint.
func (g *keysLab) losePrimaryWithTemporaryTables() {
	old := g.awaitFullRedundancy()
	closed, lost := g.openTemporaryTable(old), g.openTemporaryTable(old)
	defer lost.PgConn().Conn().Close()
	g.Must(closed.Close(g.Context()))
	g.awaitTemporarySchemas(old, "1")
	g.query("CHECKPOINT")
	offset, before := len(g.ReadFile(old.Log)), g.countCopies(old)
	old.Unplug(g.T)
	next := g.wholeAmong(g.Others(old))
	g.awaitTemporarySchemas(next, "0")
	old.Plug(g.T)
	g.awaitLog(old, offset, "rejoined the cluster")
	log := g.ReadFile(old.Log)[offset:]
	if !strings.Contains(log, "requesting a checkpoint on the upstream") || strings.Contains(log, "copying the data from the upstream") {
		g.Errorf("want a rewind that requests a checkpoint:\n%s", log)
	}
	g.Note("the rewind:\n%s", log)
	if after := g.countCopies(old); after != before+1 {
		g.Errorf("server.afterCopy ran %d times for the rewind, want once", after-before)
	}
}

func (g *keysLab) countCopies(h *host) int {
	text, _ := os.ReadFile(h.Dir + "/lib/copies") // absent before the first copy
	return strings.Count(string(text), "\n")
}

// fillFromBackups replaces the data of standbys with backups that are older than the primary's WAL.
func (g *keysLab) fillFromBackups() {
	primary := g.awaitFullRedundancy()
	g.AwaitOutput(primary, 0, "backed up", "backup")
	tar := g.Dir + "/backup/tar"
	home := os.Getenv("GAUSSHOME")
	g.enter(primary, "install -d -o omm -m 700 "+tar+"; runuser -u omm -- env LD_LIBRARY_PATH="+home+"/lib GAUSSHOME="+home+" "+home+
		"/bin/gs_basebackup -h /var/lib/gausskit/data.run -p 5432 -Ft -X fetch -c fast -D "+tar)
	g.addKeys("server: {access: [hostssl all app samenet sha256]}")
	g.Signal(syscall.SIGHUP, g.Hosts...)
	g.ChangeTables()
	needed := g.query("SELECT pg_xlogfile_name(pg_current_xlog_location())")
	g.Until("the removal of "+needed, func() bool {
		g.query("INSERT INTO seeded VALUES (0)")
		g.archiveAll("xlog")
		g.query("CHECKPOINT")
		_, err := os.Stat(primary.Data + "/pg_xlog/" + needed)
		return err != nil
	})
	catalog := filepath.Join(g.Dir, "backup", "orders")
	restore := g.Replace(g.example(gaussBackupManual, "tablespace_map"),
		"catalog=/mnt/backup/catalog instance=orders", "catalog="+catalog+" instance="+g.awaitBackups(1).Name)
	standbys := g.Others(primary)
	g.refill(standbys[0], restore, false)
	g.refill(standbys[1], `cp `+tar+`/* "$PGDATA"`, false)
	g.refill(standbys[0], "(\n"+restore+")\nexit 1\n", true)
	g.healthy(g.Hosts...)
	g.Expect(primary, 0, "", "switchover", standbys[1].Name, "--yes")
}

// refill deletes a standby's data, and lets a program fill it.
func (g *keysLab) refill(h *host, program string, fails bool) {
	g.Stop(syscall.SIGTERM, h)
	g.Must(os.RemoveAll(h.Data))
	g.FormatVolumes(h)
	g.setCopyProgram(h, program)
	offset, before := len(g.ReadFile(h.Log)), g.countCopies(h)
	g.Start(h)
	g.ChangeTables()
	g.awaitLog(h, offset, "rejoined the cluster")
	g.CheckTables()
	log := g.ReadFile(h.Log)[offset:]
	if !strings.Contains(log, "running the copy program") || strings.Contains(log, "falling back to gs_ctl build") != fails {
		g.Errorf("want the copy program to run, and a build only after a failure (%t):\n%s", fails, log)
	}
	if after := g.countCopies(h); after != before+1 {
		g.Errorf("server.afterCopy ran %d times for the copy, want once", after-before)
	}
	if strings.Contains(g.ReadFile(h.Data+"/pg_hba.conf"), "192.0.2.0") {
		g.Errorf("pg_hba.conf of %s has the withdrawn rule %q", h, withdrawnRule)
	}
	if entries, err := os.ReadDir(h.Dir + "/volume/far"); err != nil || len(entries) != 1 {
		g.Errorf("the absolute tablespace of %s has %v, %v, want only the server's directory", h, entries, err)
	}
}

// crashWithLongRecovery checks that a primary with much WAL after its last checkpoint is replaced instead of restarted. It
// returns that member, whose host is off.
func (g *keysLab) crashWithLongRecovery() (old *host) {
	old = g.awaitFullRedundancy()
	g.Expect(old, 0, "", "edit-config", "-y", "--set", "restartLimit=")
	g.query("CREATE DATABASE moved")
	g.queryMoved(old, "CREATE TABLE kept AS SELECT generate_series(1, 1000) n")
	g.query("CREATE TABLE wide (t text); ALTER TABLE wide ALTER t SET STORAGE EXTERNAL; CHECKPOINT")
	g.Until("the forecast of a failover without a restart", func() bool { // a checkpoint can intervene
		g.query("INSERT INTO wide SELECT repeat('x', 1000000) FROM generate_series(1, 120)")
		outage := g.awaitReplay(old).ExpectedOutage
		return outage != nil && outage.ServerKilledSeconds > 0 && outage.ServerKilledSeconds < 1
	})
	offset := len(g.ReadFile(old.Log))
	g.SignalServer(syscall.SIGKILL, old)
	g.Until("another primary", func() bool { return g.primaryAmong(g.Others(old)) != nil })
	g.PowerOff(old)
	if log := g.ReadFile(old.Log)[offset:]; regexp.MustCompile(`started the server.*primary`).MatchString(log) {
		g.Errorf("want a failover without a restart:\n%s", log)
	}
	return old
}

// awaitReplay returns the first status in which all members report the primary's present WAL. A standby with a backlog
// would favor a restart.
func (g *keysLab) awaitReplay(primary *host) (s ha.ClusterStatus) {
	var end ha.LSN
	g.Must(end.UnmarshalText([]byte(g.query("SELECT pg_current_xlog_location()"))))
	g.Until("the replay on all standbys", func() bool {
		g.awaitFullRedundancy()
		out, _ := g.Gausskit(primary, "status", "-o", "json")
		s = ha.ClusterStatus{}
		g.Must(json.Unmarshal([]byte(out), &s))
		return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool {
			return m.Status.LSN < end || (m.Name != s.Primary && m.Status.Applied < end)
		})
	})
	return s
}

func (g *keysLab) queryMoved(h *host, statement string) string {
	g.Helper()
	out, err := g.SQL(h)("moved", statement)
	g.Must(err)
	return out
}

// moveDatabase checks that a member that must be rewound keeps a database which was moved in its absence.
func (g *keysLab) moveDatabase(absent *host) {
	g.Boot(absent)
	old := g.awaitFullRedundancy()
	old.Unplug(g.T)
	next := g.wholeAmong(g.Others(old))
	g.Await("the move", func() error { // a manager may be connected to the database
		_, err := g.SQL(next)("orders", "ALTER DATABASE moved SET TABLESPACE near")
		return err
	})
	g.queryMoved(next, "INSERT INTO kept VALUES (0)")
	offset := len(g.ReadFile(old.Log))
	old.Plug(g.T)
	g.awaitLog(old, offset, "would lose the database that was moved")
	g.healthy(g.Hosts...)
	g.CheckTables()
	if got := g.queryMoved(old, "SELECT count(*) FROM kept"); got != "1001" {
		g.Errorf("the moved database has %s rows on %s, want 1001", got, old)
	}
}
