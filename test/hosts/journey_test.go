// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

var (
	debianPackage = flag.String("deb", "", "the Debian package that TestJourney installs")                        // read-only
	journeyScale  = flag.Int("scale", 1, "pgbench's scale factor for the data of TestJourney; 70 is about 1 GiB") // read-only
)

// journey is a newcomer whose cluster holds the untidy database.
type journey struct {
	*newcomer
	db *untidy.Database
}

// TestJourney installs the Debian package on three hosts and maintains a cluster with the manual's
// commands, while an application and the untidy workload write. It prints how long each step blocks writes.
func TestJourney(t *testing.T) {
	if *debianPackage == "" {
		t.Skip("run by make journey; needs the Debian package")
	}
	r := findReleases(t)
	n := &journey{newcomer: newNewcomer(t, "postgres")}
	if n.newcomer == nil {
		return
	}
	first := n.hosts[0]
	n.installPackage()
	n.oldNew = []string{"gausskit upgrade", n.program + " upgrade --yes", "gausskit edit-config", n.program + " edit-config --yes",
		"$(date +%F)", "2026-03-14", "/usr/lib/postgresql/18/bin", r.newest}
	n.writeFiles("")
	n.addKeys("server: {programs: " + r.older + "}")
	for _, h := range n.hosts {
		n.enter(h, "echo "+appPassword+" > /etc/gausskit/secrets/app-password")
		n.enter(h, n.example(firstPage, "--check"))
	}
	n.healthy(n.hosts...)
	n.enter(n.whole(), fmt.Sprintf(`pgbench -q -i -I dtGvp -s %d "$(gausskit dsn --local -d orders)"`, *journeyScale))
	t.Logf("RESULT install: the database has %s", n.query("SELECT pg_size_pretty(pg_database_size('orders'))"))
	n.createUntidy(r.older)
	n.startWriter(n.hosts...)
	n.healthy(n.hosts...)

	n.measure("change shared_buffers", func() { n.enter(first, n.example("operate/parameters.md", "-p shared_buffers")) })
	n.measure("turn archiving on", func() {
		n.enter(first, "install -d -o postgres /mnt/backup /mnt/backup/wal")
		n.addKeys(n.example(backupManual, "pg_basebackup"))
		for _, h := range n.hosts {
			must(t, h.manager.Process.Signal(syscall.SIGHUP))
		}
		n.enter(first, `timeout 120 sh -c 'until [ $(gausskit status -o json | grep -c "pendingRestart.: true") = 3 ]; do sleep 1; done'`)
		n.enter(first, "gausskit restart --pending --primary")
	})
	n.measure("back up", func() { n.enter(n.whole(), "gausskit backup") })
	n.measure("restore into a second cluster", func() { n.restoreToNow("before") })
	n.measure("minor upgrade", func() {
		n.reconfigure("server: {programs: " + r.installed + "}")
		n.sees(first, n.example(upgradePage, minorCommand), "3. switch over")
	})
	resume, err := n.db.FinishPrepared(t.Context(), journeyServer(n.whole()))
	must(t, err)
	n.measure("check the major upgrade", func() {
		n.reconfigure(n.example(upgradePage, "upgradePrograms"))
		n.sees(first, n.example(upgradePage, checkCommand), "take a full backup")
	})
	n.measure("major upgrade", func() { n.sees(first, n.example(upgradePage, majorCommand), ": done") })
	resume()
	n.measure("back up, switch over and restore on version 18", func() {
		n.enter(n.whole(), "rm -r /mnt/backup/base-*; gausskit backup; gausskit switchover")
		n.restoreToNow("after")
	})
	for _, h := range n.hosts {
		const query = "SELECT count(*), current_setting('shared_buffers'), version() FROM pgbench_accounts"
		n.sees(h, `gausskit sql -d orders "`+query+`" -- -At`, fmt.Sprintf("%d00000|256MB|PostgreSQL 18", *journeyScale))
	}
	t.Logf("RESULT none of %d acknowledged writes was lost", len(n.app.Ledger.Snapshot()))
}

func journeyServer(h *host) untidy.Server {
	return untidy.Server{Name: h.name, DSN: "host=" + h.dir + "/lib/data.run user=postgres dbname=orders"}
}

// createUntidy creates the untidy database and starts its workload. It has no tablespace, because the
// journey restores a second cluster on one of the same hosts.
func (n *journey) createUntidy(programs string) {
	options := strings.NewReplacer(", ", " -p ", ": ", "=").Replace(untidy.Parameters)
	n.enter(n.hosts[0], "gausskit edit-config --restart -p "+options)
	n.healthy(n.hosts...)
	cfg := untidy.Config{Publisher: untidy.NewPublisher(n.T, "10.77.0.254"), Collation: untidy.CollationFor(programs)}
	for _, h := range n.hosts {
		cfg.Servers = append(cfg.Servers, journeyServer(h))
	}
	ctx, cancel := context.WithTimeout(n.Context(), patience)
	defer cancel()
	var err error
	n.db, err = untidy.Create(ctx, cfg, journeyServer(n.whole()))
	must(n, err)
	n.Cleanup(n.db.Start(n.Context()))
}

// checkUntidy compares every member with what the workload was told.
func (n *journey) checkUntidy(after string) {
	primary := n.whole()
	var standbys []untidy.Server
	for _, h := range n.hosts {
		if h != primary {
			standbys = append(standbys, journeyServer(h))
		}
	}
	ctx, cancel := context.WithTimeout(n.Context(), patience)
	defer cancel()
	if err := n.db.Check(ctx, journeyServer(primary), standbys...); err != nil {
		n.Fatalf("%s: the check of the untidy database failed: %v", after, err)
	}
}

// installPackage installs the package with dpkg, below a separate root directory for each host.
func (n *newcomer) installPackage() {
	for _, h := range n.hosts {
		cmd := h.Command(n.Context(), "sh", "-ec", `mkdir -p root/var/lib/dpkg
			dpkg --root="$PWD/root" --log=dpkg.log --force-script-chrootless -i "$0"
			rmdir etc; ln -s root/etc/gausskit etc; ln -s root/var/lib/gausskit lib`, *debianPackage)
		cmd.Dir = h.dir
		if out, err := cmd.CombinedOutput(); err != nil {
			n.Fatalf("cannot install the package: %v: %s", err, out)
		}
	}
	n.program = filepath.Join(n.hosts[0].dir, "root/usr/bin/gausskit")
}

// measure runs a step, checks that no write was lost and no alarm is left, and prints the longest gap
// between acknowledged writes.
func (n *journey) measure(name string, step func()) {
	n.app.Gaps.Mark()
	began := time.Now()
	step()
	took := time.Since(began)
	n.verify(name)
	n.healthy(n.hosts...)
	blocked, _ := n.app.Gaps.Measured(time.Since(n.began))
	n.Logf("RESULT %s: took %.0f s, writes blocked for %.1f s", name, took.Seconds(), blocked.Seconds())
	n.checkUntidy(name)
}

// reconfigure adds keys to the member files, and restarts the managers one at a time.
func (n *newcomer) reconfigure(keys string) {
	n.addKeys(keys)
	for _, h := range n.hosts {
		n.restartManager(h)
		n.healthy(n.hosts...)
	}
}

// restoreToNow restores the current point in time into a second cluster, whose only member runs on the
// last host. That cluster must have every row that was acknowledged before, and no later change.
func (n *journey) restoreToNow(cluster string) {
	must(n, n.taken(n.app))
	rows := fmt.Sprintf("SELECT count(*), sum(n), to_regclass('mistake') IS NULL FROM %s WHERE n <= %d", table, n.app.Newest())
	resume := n.db.Pause()
	want, target, mark := n.query(rows), n.query("SELECT now()"), n.db.Mark()
	n.query("CREATE TABLE mistake ()")
	resume()
	n.archiveAll("wal")

	source := n.hosts[2]
	h := &host{Host: source.Host, name: cluster, dir: source.dir, file: source.dir + "/etc/second.yaml", log: source.log}
	file := fmt.Sprintf(`cluster: %s
name: r1
address: %s:5433
dataDir: /var/lib/gausskit/%[1]s
store: {embedded: {peers: ["r1=%[2]s:7479"]}}
http: {listen: "off"}
replication: {password: {file: /etc/gausskit/secrets/replication-password}}
server: {programs: %s, parameters: {%s}}
`, cluster, h.Addr, n.query("SELECT setting FROM pg_config WHERE name = 'BINDIR'"), untidy.Parameters)
	file += strings.Replace(n.example(backupManual, "walCommand"), "name: before-migration", "time: "+target, 1)
	must(n, os.WriteFile(h.file, []byte(n.localize(h, file)), 0o644))
	n.boot(h)
	n.await(h, 0, `"writable": true`, "status", "-o", "json")
	n.sees(h, `gausskit sql -d orders "`+rows+`" -- -At`, want)
	restored := untidy.Server{Name: cluster, DSN: "host=" + h.dir + "/lib/" + cluster + ".run port=5433 user=postgres dbname=orders"}
	must(n, n.db.CheckRestored(n.Context(), restored, mark))
	must(n, h.end(syscall.SIGTERM))
	n.enter(h, "rm -r /var/lib/gausskit/"+cluster+"*")
	n.query("DROP TABLE mistake")
}
