// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	debianPackage = flag.String("deb", "", "the Debian package that TestJourney installs")                        // read-only
	journeyScale  = flag.Int("scale", 1, "pgbench's scale factor for the data of TestJourney; 70 is about 1 GiB") // read-only
)

// TestJourney installs the Debian package on three hosts and maintains a cluster with the manual's
// commands, while an application and the untidy workload write. It prints how long each step blocks writes.
func TestJourney(t *testing.T) {
	if *debianPackage == "" {
		t.Skip("maintains a cluster installed from the Debian package; needs the flag -deb")
	}
	r := findReleases(t)
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	first := n.Hosts[0]
	n.installPackage()
	n.oldNew = []string{"gausskit upgrade", n.Program + " upgrade --yes", "gausskit edit-config", n.Program + " edit-config --yes",
		"$(date +%F)", "2026-03-14", "/usr/lib/postgresql/18/bin", r.newest}
	n.writeFiles("")
	n.addKeys("server: {programs: " + r.older + "}")
	for _, h := range n.Hosts {
		n.enter(h, "echo "+appPassword+" > /etc/gausskit/secrets/app-password")
		n.enter(h, n.example(initPage, "--check"))
	}
	n.healthy(n.Hosts...)
	n.enter(n.awaitFullRedundancy(), fmt.Sprintf(`pgbench -q -i -I dtGvp -s %d "$(gausskit dsn --local -d orders)"`, *journeyScale))
	t.Logf("RESULT install: the database has %s", n.query("SELECT pg_size_pretty(pg_database_size('orders'))"))
	n.enter(first, "gausskit edit-config --restart -p "+strings.NewReplacer(", ", " -p ", ": ", "=").Replace(untidy.Parameters))
	n.healthy(n.Hosts...)
	n.createUntidy(untidy.Config{Collation: untidy.CollationFor(r.older)}) // no tablespace, because a second cluster is restored on one of the hosts
	n.startWriter(n.Hosts...)
	n.healthy(n.Hosts...)

	n.timeStep("change shared_buffers", func() { n.enter(first, n.example("operate/parameters.md", "-p shared_buffers")) })
	n.timeStep("turn archiving on", func() {
		n.enter(first, "install -d -o postgres /mnt/backup /mnt/backup/wal")
		n.addKeys(n.example(backupManual, "pg_basebackup"))
		n.Signal(syscall.SIGHUP, n.Hosts...)
		n.enter(first, `timeout 120 sh -c 'until [ $(gausskit status -o json | grep -c "pendingRestart.: true") = 3 ]; do sleep 1; done'`)
		n.enter(first, "gausskit restart --pending --primary")
	})
	n.timeStep("back up", func() { n.enter(n.awaitFullRedundancy(), "gausskit backup") })
	n.timeStep("restore into a second cluster", func() { n.restoreToNow("before") })
	n.timeStep("minor upgrade", func() {
		n.reconfigure("server: {programs: " + r.installed + "}")
		n.sees(first, n.example(upgradePage, minorCommand), "3. switch over")
	})
	resume, err := n.db.FinishPrepared(t.Context(), untidyServer(n.awaitFullRedundancy()))
	n.Must(err)
	n.timeStep("check the major upgrade", func() {
		n.reconfigure(n.example(upgradePage, "upgradePrograms"))
		n.sees(first, n.example(upgradePage, checkCommand), "take a full backup")
	})
	n.timeStep("major upgrade", func() {
		n.sees(first, n.example(upgradePage, majorCommand), ": done")
		n.rebuildIndexes(n.awaitFullRedundancy())
	})
	resume()
	n.timeStep("back up, switch over and restore on version 18", func() {
		n.enter(n.awaitFullRedundancy(), "rm -r /mnt/backup/base-*; gausskit backup; gausskit switchover")
		n.restoreToNow("after")
	})
	for _, h := range n.Hosts {
		const query = "SELECT count(*), current_setting('shared_buffers'), version() FROM pgbench_accounts"
		n.sees(h, `gausskit sql -d orders "`+query+`" -- -At`, fmt.Sprintf("%d00000|256MB|PostgreSQL 18", *journeyScale))
	}
	t.Logf("RESULT none of %d acknowledged writes was lost", len(n.app.Ledger.Snapshot()))
}

// installPackage installs the package with dpkg, below a separate root directory for each host.
func (n *newcomer) installPackage() {
	for _, h := range n.Hosts {
		cmd := h.Command(n.Context(), "sh", "-ec", `mkdir -p root/var/lib/dpkg
			dpkg --root="$PWD/root" --log=dpkg.log --force-script-chrootless -i "$0"
			rmdir etc; ln -s root/etc/gausskit etc; ln -s root/var/lib/gausskit lib`, *debianPackage)
		cmd.Dir = h.Dir
		n.MustRun(cmd)
	}
	n.Program = filepath.Join(n.Hosts[0].Dir, "root/usr/bin/gausskit")
}

// timeStep runs a step, checks that no write was lost and no alarm is left, and prints the longest gap
// between acknowledged writes.
func (n *newcomer) timeStep(name string, step func()) {
	n.app.Gaps.Mark()
	began := time.Now()
	step()
	took := time.Since(began)
	n.verify(name)
	n.healthy(n.Hosts...)
	blocked, _ := n.app.Blocked()
	n.Logf("RESULT %s: took %.0f s, writes blocked for %.1f s", name, took.Seconds(), blocked.Seconds())
	n.checkUntidy(name, n.Hosts...)
}

// reconfigure adds keys to the member files, and restarts the managers one at a time.
func (n *newcomer) reconfigure(keys string) {
	n.addKeys(keys)
	for _, h := range n.Hosts {
		n.Restart(h)
		n.healthy(n.Hosts...)
	}
}

// restoreToNow restores the current point in time into a second cluster, whose only member runs on the
// last host. That cluster must have every row that was acknowledged before, and no later change.
func (n *newcomer) restoreToNow(cluster string) {
	n.awaitWrites(n.app)
	rows := fmt.Sprintf("SELECT count(*), sum(n), to_regclass('mistake') IS NULL FROM %s WHERE n <= %d", table, n.app.Newest())
	resume := n.db.Pause()
	want, target, mark := n.query(rows), n.query("SELECT now()"), n.db.Mark()
	n.query("CREATE TABLE mistake ()")
	resume()
	n.archiveAll("wal")

	source := n.Hosts[2]
	h := &host{Machine: source.Machine, Name: cluster, Dir: source.Dir, File: source.Dir + "/etc/second.yaml", Log: source.Log}
	file := fmt.Sprintf(`cluster: %s
name: r1
address: %s:5433
dataDir: /var/lib/gausskit/%[1]s
store: {embedded: {peers: ["r1=%[2]s:7479"]}}
http: {listen: "off"}
replication: {password: {file: /etc/gausskit/secrets/replication-password}}
server: {programs: %s, parameters: {%s}}
`, cluster, h.Addr, n.query("SELECT setting FROM pg_config WHERE name = 'BINDIR'"), untidy.Parameters)
	file += strings.Replace(n.example(backupManual, "walCommand"), "name: before-migration-42", "time: "+target, 1)
	n.WriteFile(h.File, n.localize(h, file), 0o644)
	n.Boot(h)
	n.AwaitOutput(h, 0, `"writable": true`, "status", "-o", "json")
	n.sees(h, `gausskit sql -d orders "`+rows+`" -- -At`, want)
	restored := untidy.Server{Name: cluster, DSN: "host=" + h.Dir + "/lib/" + cluster + ".run port=5433 user=postgres dbname=orders"}
	n.Must(n.db.CheckRestored(n.Context(), restored, mark))
	n.Stop(syscall.SIGTERM, h)
	n.enter(h, "rm -r /var/lib/gausskit/"+cluster+"*")
	n.query("DROP TABLE mistake")
}
