// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hosts

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var changes = flag.Int("changes", 6, "number of operations in TestPlannedChanges") // read-only

// These applications never retry, and exit at the first error. Each transaction inserts a row, and stays open for
// a moment. At the end of their input they print the number of commits, as pgbench does.
const (
	pgbenchScript = "BEGIN;\nINSERT INTO TABLE VALUES (1);\n\\sleep 10 ms\nEND;\n"

	psycopgClient = `import psycopg, select, sys, time
conn, n = psycopg.connect(sys.argv[1], prepare_threshold=int(sys.argv[3]) or None), 0
while not select.select([sys.stdin], [], [], 0.03)[0]:
    conn.execute("INSERT INTO " + sys.argv[2] + " VALUES (%s)", [n])
    time.sleep(0.01)
    conn.commit()
    n += 1
print("processed:", n)`

	hikariClient = `class Pool { static volatile boolean done; public static void main(String[] args) throws Exception {
	var pool = new com.zaxxer.hikari.HikariDataSource();
	pool.setJdbcUrl(args[0]); pool.setUsername("app"); pool.setPassword(System.getenv("PGPASSWORD")); pool.setAutoCommit(false);
	var n = new java.util.concurrent.atomic.AtomicInteger();
	var threads = new Thread[2];
	for (int i = 0; i < threads.length; i++) (threads[i] = new Thread(() -> { try {
		for (; !done; Thread.sleep(50)) try (var c = pool.getConnection(); var s = c.prepareStatement("INSERT INTO " + args[1] + " VALUES (?)")) {
			s.setInt(1, n.get()); s.execute(); Thread.sleep(10); c.commit(); n.incrementAndGet();
		}
	} catch (Exception e) { e.printStackTrace(); System.exit(1); } })).start();
	System.in.read(); done = true;
	for (var t : threads) t.join();
	System.out.println("processed: " + n); } }`

	javaLibraries = "/usr/share/java/postgresql.jar:/usr/share/java/HikariCP.jar:/usr/share/java/slf4j-api.jar:/usr/share/java/slf4j-nop.jar"
	python        = "/usr/bin/python3"
)

// strictClient is a running application that writes to its own table.
type strictClient struct {
	table   string
	running func() bool
	stop    func() (commits int)
}

// startStrictClients starts pgbench, a JDBC pool and psycopg on an application host.
func (l *lab) startStrictClients(p *pooler) (clients []strictClient) {
	mode, threshold := "extended", "0"
	if l.pgBouncerPrepares() {
		mode, threshold = "prepared", "1"
	}
	start := func(name string, command func(table string) []string) {
		table := p.createTable(name)
		clients = append(clients, l.startStrictClient(table, command(table)))
	}
	for name, option := range map[string]string{"simple": "-Msimple", mode: "-M" + mode, "connecting": "-C"} {
		clients = append(clients, l.startPgbench(p, name, option))
	}
	start("psycopg", func(table string) []string { return []string{python, "-c", psycopgClient, p.url(), table, threshold} })
	start("jdbc", func(table string) []string {
		source := l.Path(table + ".java")
		l.WriteFile(source, hikariClient, 0o600)
		return []string{"java", "-XX:TieredStopAtLevel=1", "-cp", javaLibraries, source, "jdbc:postgresql://" + p.address() + "/orders?prepareThreshold=" + threshold, table}
	})
	return clients
}

func (l *lab) startPgbench(p *pooler, name, option string) strictClient {
	table := p.createTable("pgbench_" + name)
	l.WriteFile(l.Path(table), l.Replace(pgbenchScript, "TABLE", table), 0o600)
	return l.startStrictClient(table, []string{"pgbench", "-n", "-c2", "-j2", "-R8", "-T36000", option, "-f", l.Path(table), p.url()})
}

func (p *pooler) url() string { return "postgresql://app@" + p.address() + "/orders" }

// createTable creates the table of one of the pooler's clients, and returns its name.
func (p *pooler) createTable(client string) string {
	table := client + "_" + p.port
	p.lab.Exec(p.config(), "CREATE TABLE IF NOT EXISTS "+table+" (n int)")
	return table
}

func (l *lab) startStrictClient(table string, args []string) strictClient {
	cmd, log := exec.Command(args[0], args[1:]...), l.Path(table+".log")
	input, err := cmd.StdinPipe()
	l.Must(err)
	process := l.Spawn(cmd, log)
	return strictClient{table, process.IsRunning, func() int {
		if l.Must(input.Close()); args[0] == "pgbench" {
			l.Must(cmd.Process.Signal(syscall.SIGALRM)) // its time is up
		}
		l.Must(process.Wait())
		n, err := strconv.Atoi(regexp.MustCompile(`processed: (\d+)`).FindStringSubmatch(l.ReadFile(log))[1])
		l.Must(err)
		return n
	}}
}

// startStrictPool writes through the Go client's pool. InTx would hide errors.
func (l *lab) startStrictPool() strictClient {
	pool, commits := l.openPool().Primary(), 0
	_, err := pool.Exec(l.Context(), "CREATE TABLE go_pool (n int)")
	l.Must(err)
	stop := l.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; commits++ {
			testbed.Wait(ctx, 20*time.Millisecond)
			if _, err := pool.Exec(context.WithoutCancel(ctx), "INSERT INTO go_pool SELECT 1 FROM pg_sleep(0.02)"); err != nil {
				l.Errorf("the Go client's pool: %v", err)
				return
			}
		}
	})
	return strictClient{"go_pool", func() bool { return !l.Failed() }, func() int { stop(); return commits }}
}

// awaitCommits waits for a new row from each client.
func (l *lab) awaitCommits(after string, clients []strictClient, rows func(table string) int) {
	l.Helper()
	before := map[string]int{}
	for _, c := range clients {
		before[c.table] = rows(c.table)
	}
	for _, c := range clients {
		if l.Until("a commit of "+c.table, func() bool { return !c.running() || rows(c.table) > before[c.table] }); !c.running() {
			l.Fatalf("%s: %s has failed", after, c.table)
		}
	}
}

func (l *lab) checkCommits(clients []strictClient, rows func(table string) int) (total int) {
	for _, c := range clients {
		commits := c.stop()
		if total += commits; rows(c.table) != commits {
			l.Errorf("%s has %d rows after %d commits", c.table, rows(c.table), commits)
		}
	}
	return total
}

// routineChange performs one of the operations that can be repeated, and returns its name.
func (l *lab) routineChange(i int) string {
	primary := l.awaitFullRedundancy()
	others := l.Others(primary)
	switch i % 4 {
	case 0:
		l.Expect(primary, 0, "is the primary", "switchover", "--yes")
		return "switchover"
	case 1:
		l.Expect(primary, 0, "", "restart", others[0].Name, others[1].Name, primary.Name, "--primary", "--yes")
		return "rolling restart"
	case 2:
		l.Stop(syscall.SIGTERM, primary)
		l.Start(primary)
		return "stopped service"
	}
	l.AwaitOutput(primary, 0, "", "switchover", "--at", "2s", "--yes")
	l.Until("the scheduled switchover", func() bool { return l.primaryAmong(others) != nil })
	return "scheduled switchover"
}

// TestPlannedChanges runs unmodified applications through PgBouncer, during every kind of planned change.
func TestPlannedChanges(t *testing.T) {
	t.Setenv("PGPASSWORD", appPassword)
	fixture.EachEngine(t, newLabOn, (*lab).makePlannedChanges)
}

func (l *lab) makePlannedChanges() {
	fixture.Programs(l, *pgBouncerProgram)
	pooler, clients, upgrades := fixture.ForEngine(l.Engine, l.startPooledPostgres, l.startPooledOpenGauss)()
	clients = append(clients, l.startStrictPool())
	rows := func(table string) int { return int(l.number(pooler.config(), "SELECT count(*) FROM "+table)) }
	l.awaitCommits("the start", clients, rows)
	for i, routine := 0, 0; i < *changes; i++ {
		l.healthy(l.Hosts...)
		name := "upgrade"
		if upgrade, ok := upgrades[i]; ok {
			upgrade()
		} else {
			name = l.routineChange(routine)
			routine++
		}
		l.awaitCommits(name, clients, rows)
		l.Note("%d: %s", i+1, name)
	}
	l.Logf("RESULT | %d changes | %d applications | %d transactions |", *changes, len(clients), l.checkCommits(clients, rows))
}

// patientDrain is for a machine that other tests share, where a transaction can take longer than the default.
const patientDrain = "drainTimeout: 10s\n"

// startPooledPostgres starts the cluster, and applications behind two poolers. It returns upgrades by their position
// among the changes.
func (l *lab) startPooledPostgres() (first *pooler, clients []strictClient, upgrades map[int]func()) {
	fixture.Programs(l, "java", "javac")
	check := `ls "$@" && "$0" -c "import psycopg"`
	if out, err := exec.Command("sh", append([]string{"-c", check, python}, strings.Split(javaLibraries, ":")...)...).CombinedOutput(); err != nil {
		longtest.Missing(l, "HikariCP or psycopg 3: %s", out)
	}
	r := findReleases(l.T)
	l.writeMembers("server: {", patientDrain+fmt.Sprintf("server: {programs: %s, upgradePrograms: %s, ", r.older, r.newest))
	l.addTLS()
	l.Boot(l.Hosts...)
	l.healthy(l.Hosts...)
	first = l.startPooler(0)
	return first, append(l.startStrictClients(first), l.startStrictClients(l.startPooler(1))...), map[int]func(){
		*changes / 3: func() { l.upgradeTo(r.older, r.installed) },
		*changes - 1: func() {
			l.Expect(l.Hosts[0], 0, "", l.documented(majorCommand)...)
			l.runsRelease(r.newest, l.Hosts...)
		},
	}
}

// startPooledOpenGauss is like startPooledPostgres, with one application. TestUpgradeOpenGaussCatalogs has the upgrades.
func (l *lab) startPooledOpenGauss() (*pooler, []strictClient, map[int]func()) {
	l.startPooledMembers(patientDrain)
	p := l.startPoolerForAnyDatabase()
	clients := []strictClient{l.startPgbench(p, "simple", "-Msimple")}
	l.changeWithLongTransaction(p)
	return p, clients, nil
}

func (l *lab) upgradeTo(from, to string) {
	for _, h := range l.Hosts {
		l.Configure(h, l.Replace(l.ReadFile(h.File), from, to))
		l.Restart(h)
		l.replicating(l.Hosts...)
	}
	l.Expect(l.Hosts[0], 0, "switch over", l.documented(minorCommand)...)
	l.runsRelease(to, l.Hosts...)
}
