// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hosts

import (
	"cmp"
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

const pgBouncerPage = "deploy/pgbouncer.md"

var pgBouncerProgram = flag.String("pgbouncer", "pgbouncer", "PgBouncer's program") // read-only

// pooler is an application host's PgBouncer and proxy, as in the manual.
type pooler struct {
	lab            *lab
	port, upstream string
	socketDir      string // empty for no Unix socket
	bouncer, proxy *fixture.Process
}

// newPoolerLab is like newLabOn, for a test that needs PgBouncer.
func newPoolerLab(t *testing.T, e fixture.Engine) *lab {
	l := recipeLab(t, *pgBouncerProgram, "psql")
	if l != nil {
		l.Use(e)
	}
	return l
}

// startPooledMembers starts a cluster that PgBouncer can log in to, with further keys.
func (l *lab) startPooledMembers(keys string) {
	if l.IsOpenGauss() {
		l.startMembers("access: [", "parameters: {password_encryption_type: 1}, access: [", "settings:\n", keys+patientSettings)
		return
	}
	l.startMembers("settings:\n", keys+"settings:\n")
}

// startPooler starts the pair with the number n. For oldNew, see startBouncer.
func (l *lab) startPooler(n int, oldNew ...string) *pooler {
	p := &pooler{lab: l, port: fmt.Sprint(6432 + n), upstream: fmt.Sprint(5010 + n)}
	p.startBouncer(oldNew...)
	p.startProxy()
	return p
}

// startPoolerForAnyDatabase starts the pair with the number 0, and the entry "*".
func (l *lab) startPoolerForAnyDatabase() *pooler {
	return l.startPooler(0, "[pgbouncer]\n", "* = host=127.0.0.1 port=5010 dbname=orders\n[pgbouncer]\n")
}

func (p *pooler) address() string { return "127.0.0.1:" + p.port }

// startBouncer applies the replacements in oldNew to the manual's configuration.
func (p *pooler) startBouncer(oldNew ...string) {
	l := p.lab
	text := l.Replace(fixture.Example(l, pgBouncerPage, "[databases]\n"), "5000", p.upstream, "6432", p.port, "/etc/pgbouncer", l.Dir, "/etc/gausskit", l.Dir)
	if l.rootCert == "" {
		text, _, _ = strings.Cut(text, "server_tls")
	} else {
		l.WriteFile(l.Path("cluster-ca.crt"), l.ReadFile(l.rootCert), 0o644)
	}
	file := p.file()
	l.WriteFile(file, l.Replace(text, oldNew...)+"unix_socket_dir = "+p.socketDir+"\nlog_connections = 0\nlog_disconnections = 0\n", 0o644)
	l.WriteFile(l.Path("userlist.txt"), fmt.Sprintf("\"app\" %q\n\"pgbouncer\" %[1]q\n", appPassword), 0o644)
	p.bouncer = l.Spawn(exec.Command(*pgBouncerProgram, "-u", "nobody", file), file+".log")
	p.paused() // waits for the admin console
}

func (p *pooler) file() string {
	return cmp.Or(p.socketDir, p.lab.Dir) + "/pgbouncer-" + p.port + ".ini"
}

// startProxy applies the replacements in oldNew to the manual's command.
func (p *pooler) startProxy(oldNew ...string) {
	p.spawnProxy(oldNew...)
	p.awaitProxyLog("connected to PgBouncer")
	p.awaitProxyLog("forwarding writes")
}

func (p *pooler) spawnProxy(oldNew ...string) {
	l := p.lab
	line := l.Replace(l.Replace(fixture.Example(l, pgBouncerPage, "gausskit proxy "), "6432", p.port), oldNew...)
	cmd := exec.Command(l.Program, append(strings.Fields(line)[1:], "--read=off", "--write=127.0.0.1:"+p.upstream)...)
	cmd.Env = append(cmd.Environ(), "PGPASSWORD="+appPassword)
	l.WriteFile(p.proxyLog(), "", 0o644)
	p.proxy = l.Spawn(cmd, p.proxyLog())
}

func (p *pooler) proxyLog() string { return p.lab.Path("proxy-" + p.port + ".log") }

func (p *pooler) awaitProxyLog(text string) {
	p.lab.Helper()
	p.lab.Until("the proxy to log "+text, func() bool { return strings.Contains(p.lab.ReadFile(p.proxyLog()), text) })
}

func (p *pooler) config() *pgx.ConnConfig {
	cfg, err := pgx.ParseConfig(appURL(p.address()) + "&default_query_exec_mode=simple_protocol")
	p.lab.Must(err)
	return cfg
}

// show returns the result of a SHOW command of the admin console.
func (p *pooler) show(what string) (result []map[string]any) {
	admin := p.config()
	if p.socketDir != "" {
		admin.Host, admin.TLSConfig = p.socketDir, nil
	}
	admin.User, admin.Database = "pgbouncer", "pgbouncer"
	p.lab.InSession(admin, func(conn *pgx.Conn) (err error) {
		rows, _ := conn.Query(p.lab.Context(), "SHOW "+what) // CollectRows returns the error
		result, err = pgx.CollectRows(rows, pgx.RowToMap)
		return err
	})
	return result
}

func (p *pooler) paused() bool {
	return slices.ContainsFunc(p.show("DATABASES"), func(d map[string]any) bool { return fmt.Sprint(d["paused"]) == "1" })
}

func (p *pooler) startWriter() *fixture.Writer {
	l := p.lab
	return l.StartWriter("PgBouncer "+p.port, l.Table(p.config(), "by_"+p.port), pace(10*time.Millisecond), l.Timeout)
}

// begin leaves a transaction open. The result commits it.
func (p *pooler) begin() (commit func() error) {
	l := p.lab
	conn, err := pgx.ConnectConfig(l.Context(), p.config())
	l.Must(err)
	_, err = conn.Exec(l.Context(), "BEGIN; SET LOCAL application_name = 'report'; SELECT txid_current()")
	l.Must(err)
	return func() error {
		defer conn.Close(l.Context())
		_, err := conn.Exec(l.Context(), "COMMIT")
		return err
	}
}

// visit leaves a database of the entry "*" with a server connection and no client. PgBouncer stops listing it during a pause.
func (p *pooler) visit(database string) {
	cfg := p.config()
	cfg.Database = database
	p.lab.number(cfg, "SELECT 1")
}

// pgBouncerPrepares reports whether PgBouncer supports prepared statements by default, as it does from 1.24 on.
func (l *lab) pgBouncerPrepares() bool {
	return !regexp.MustCompile(`^PgBouncer 1\.(1\d|2[0-3])\.`).MatchString(l.MustRun(exec.Command(*pgBouncerProgram, "--version")))
}

// TestPgBouncerRecipe covers long transactions, and the failures that the manual lists. The second
// application host has no faults of its own.
func TestPgBouncerRecipe(t *testing.T) {
	fixture.EachEngine(t, newPoolerLab, (*lab).followPgBouncerRecipe)
}

func (l *lab) followPgBouncerRecipe() {
	l.startPooledMembers("drainTimeout: 6s\n")
	faulty := l.startPoolerForAnyDatabase()
	sound := l.startPooler(1)
	affected, bystander := faulty.startWriter(), sound.startWriter()
	verify := func(after string, spared ...*fixture.Writer) {
		affected.Verify(after)
		bystander.Verify(after)
		for _, w := range spared {
			if n := w.Outages.Load(); n != 0 {
				l.Fatalf("%s: %d errors through %s", after, n, w.Name)
			}
		}
	}
	l.pauseByScript(faulty)
	verify("gausskit-paused", affected, bystander)
	l.changeWithLongTransaction(faulty)
	verify("a long transaction", affected, bystander)

	// An open transaction keeps the change in its second stage until the fault has happened.
	midway := func(fault func(primary *host)) *fixture.Process {
		l.replicating(l.Hosts...)
		primary, commit := l.awaitFullRedundancy(), sound.begin()
		command := l.Spawn(l.Command(l.Others(primary)[0], "switchover", "--yes"), l.Path("switchover.log"))
		l.Until("the pause", faulty.paused)
		fault(primary)
		l.Note("the open transaction's commit: %v", commit())
		return command
	}
	resumed := func() bool { return !faulty.paused() }
	l.Must(midway(func(*host) { faulty.proxy.Kill(); l.Until("the guard to resume PgBouncer", resumed) }).Wait())
	faulty.startProxy()
	verify("a killed proxy", bystander)
	l.Must(midway(func(*host) { l.Must(syscall.Kill(-faulty.proxy.Process.Pid, syscall.SIGKILL)) }).Wait())
	faulty.startProxy()
	verify("a killed proxy and guard", bystander)
	l.Must(midway(func(*host) { faulty.bouncer.Kill() }).Wait())
	faulty.startBouncer()
	verify("a killed PgBouncer", bystander)
	midway(func(primary *host) {
		l.Kill(primary)
		verify("a killed manager", bystander)
		l.Start(primary)
	}).Kill()

	l.settled()
	// A killed openGauss server still accepts connections while its memory is freed, so it interrupts a login.
	sound.writeDuring(l.IsOpenGauss(), func() { l.SignalServer(syscall.SIGKILL, l.awaitFullRedundancy()) })
	verify("a killed server")
	sound.writeDuring(false, func() { l.PowerOff(l.awaitFullRedundancy()) })
	verify("a power failure")
}

// writeDuring begins transactions throughout an outage. Only those on existing server connections may fail, and
// those that PgBouncer rejects if the fault interrupts one of its logins.
func (p *pooler) writeDuring(interruptsLogin bool, fault func()) {
	const clients = 50
	l := p.lab
	l.replicating(l.Hosts...)
	var conns []*pgx.Conn
	for range clients {
		conn, err := pgx.ConnectConfig(l.Context(), p.config())
		l.Must(err)
		defer conn.Close(l.Context())
		conns = append(conns, conn)
	}
	exposed := int64(l.number(p.config(), "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'"))
	fault()
	var all sync.WaitGroup
	var failed atomic.Int64
	for _, conn := range conns {
		all.Go(func() {
			_, err := conn.Exec(l.Context(), "SELECT txid_current()")
			if err != nil && !(interruptsLogin && strings.Contains(err.Error(), "server_login_retry")) {
				l.Note("failure %d: %v", failed.Add(1), err)
			}
		})
		testbed.Wait(l.Context(), 30*time.Millisecond)
	}
	if all.Wait(); failed.Load() > exposed {
		l.Errorf("%d of %d transactions failed, although the server had only %d sessions", failed.Load(), clients, exposed)
	}
}

// changeWithLongTransaction needs the pooler from startPoolerForAnyDatabase.
func (l *lab) changeWithLongTransaction(p *pooler) {
	l.replicating(l.Hosts...)
	primary, spared, ended := l.awaitFullRedundancy(), p.begin(), p.begin()
	p.visit("seldom")
	l.Expect(primary, 3, "postponed", "switchover", "--yes", "--postpone") // while clients are held
	l.Expect(primary, 3, "postponed", "restart", primary.Name, "--primary", "--yes", "--postpone")
	l.Must(spared())
	l.AwaitOutput(primary, 0, `"report"`, "switchover", "--dry-run")
	l.Expect(primary, 0, "rolled back", "switchover", "--yes")
	if log := l.ReadFile(primary.Log); ended() == nil || !strings.Contains(log, "ending long transactions") || strings.Contains(log, "within drainTimeout") {
		l.Fatal("the long transaction was not ended before the other clients were held")
	}
}

func (l *lab) pauseByScript(p *pooler) {
	run := func(variables, command string) error {
		line := l.Replace(fixture.Example(l, pgBouncerPage, "PGHOST="), "gausskit switchover --yes", command, "/usr/share/gausskit", "../../contrib/pgbouncer")
		out, err := exec.Command("sh", "-c", variables+" "+line).CombinedOutput()
		l.Note("gausskit-paused: %v\n%s", err, out)
		l.Until("the end of the script's pause", func() bool { return !p.paused() })
		return err
	}
	commit := p.begin()
	if run("PAUSE_TIMEOUT=2", "true") == nil {
		l.Error("the command ran although a transaction was open")
	}
	l.Must(commit())
	if run("RESUME_AFTER=3", `sh -c 'kill -9 $PPID'`) == nil {
		l.Error("the script was not killed")
	}
	l.Must(run("", l.Program+" switchover --yes -c "+l.Hosts[0].File))
}
