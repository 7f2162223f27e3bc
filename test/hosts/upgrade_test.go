// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

const (
	upgradePage  = "operate/upgrade-database.md"
	minorCommand = "gausskit upgrade --reason"
	checkCommand = "gausskit upgrade --to 18 --dry-run"
	majorCommand = "gausskit upgrade --to 18 --reason"
	undoCommand  = "gausskit upgrade --undo"
)

// releases holds the directories of three releases of PostgreSQL: an older minor release of the
// installed version, the installed version, and version 18.
type releases struct{ older, installed, newest string }

func findReleases(t *testing.T) releases {
	bin, err := postgres.FindBinaries(t.Context())
	r := releases{os.Getenv("OLDPGBIN"), bin.Dir, os.Getenv("PGBIN")}
	if err != nil || bin.Major > 15 || r.older == "" || r.newest == "" {
		t.Skip("upgrades between releases; needs PostgreSQL 15, an older minor release of it in OLDPGBIN, and version 18 in PGBIN")
	}
	return r
}

// newUpgradeLab returns a lab whose hosts each have their own tablespace directory under the same path.
func newUpgradeLab(t *testing.T) *lab {
	r := findReleases(t)
	l := newLab(t)
	if l == nil {
		return nil
	}
	l.releases = r
	l.Explain = func() string {
		status, _ := l.Gausskit(l.Hosts[0], "status")
		upgrade, _ := l.Gausskit(l.Hosts[0], "upgrade", "--status")
		return status + upgrade
	}
	l.Launch = func(h *host) *exec.Cmd {
		const script = `install -d -o postgres "$0" "$1" && mount --bind "$0" "$1" && exec "$2" member -c "$3"`
		return h.Command(l.Context(), "unshare", "-m", "sh", "-c", script, h.Dir+"/space", l.Dir+"/space", l.Program, h.File)
	}
	// Version 18 gets a pg_upgrade that ends by running the script "afterwards".
	l.shell(`mkdir bin && ln -s "$0"/* bin && rm bin/pg_upgrade && touch afterwards`, r.newest)
	script := fmt.Sprintf("#!/bin/sh\n%s/pg_upgrade \"$@\" || exit\n[ \"$1\" = --check ] || . %s/afterwards\n", r.newest, l.Dir)
	l.WriteFile(l.Dir+"/bin/pg_upgrade", script, 0o755)
	return l
}

func (l *lab) shell(script string, args ...string) string {
	l.Helper()
	cmd := exec.Command("sh", append([]string{"-ec", script}, args...)...)
	cmd.Dir = l.Dir
	return strings.TrimSpace(l.MustRun(cmd))
}

func (l *lab) psql(h *host, statements string) string {
	l.Helper()
	return l.shell(`echo "$1" | psql -XqAt -v ON_ERROR_STOP=1 -h "$0" -U postgres orders`, h.Data+".run", statements)
}

// untidySection begins the server section of a member file for the untidy database.
const untidySection = "server: {parameters: {" + untidy.Parameters + "}, "

// finishPrepared ends the workload's use of prepared transactions, which prevent a major upgrade.
func (l *lab) finishPrepared() {
	l.Helper()
	resume, err := l.db.FinishPrepared(l.Context(), untidyServer(l.awaitFullRedundancy()))
	l.Cleanup(resume)
	l.Must(err)
}

// rebuildIndexes follows the manual for programs with other collation rules, as version 18 usually has.
func (l *lab) rebuildIndexes(primary *host) {
	l.Helper()
	l.psql(primary, l.Replace(fixture.Example(l, upgradePage, "REINDEX DATABASE"), "phonebook", "untidy.phonebook"))
}

// compare checks the application's rows, and the untidy database on each of the hosts.
func (l *lab) compare(after string, hosts ...*host) {
	l.Helper()
	l.verify(after)
	l.checkUntidy(after, hosts...)
}

// documented returns the arguments of the page's command that starts with begin.
func (l *lab) documented(begin string) []string { return l.documentedOn(upgradePage, begin) }

func (l *lab) documentedOn(page, begin string) []string {
	line := fixture.Example(l, page, begin)
	return append(strings.Split(l.shell(`printf '%s\n' `+line), "\n")[1:], "--yes")
}

func (l *lab) awaitFile(path string) {
	l.Helper()
	l.Await("a file of the upgrade", func() error { _, err := os.Stat(path); return err })
}

// beginMajor starts an upgrade whose pg_upgrade does not exit until the file "afterwards" is removed. It
// kills the command as soon as the primary's server has stopped.
func (l *lab) beginMajor(primary *host) {
	l.Helper()
	l.shell(`echo "touch linked; while [ -e $PWD/afterwards ]; do sleep 0.2; done" > afterwards`)
	command := l.Spawn(l.Command(primary, l.documented(majorCommand)...), l.Path("upgrade.log"))
	l.awaitFile(primary.Dir + "/data/pgsql_tmp.conversion.json")
	command.Kill()
}

const upgradeDir = "/data/pgsql_tmp.upgrade"

// runsRelease checks that the hosts' servers run the programs in dir.
func (l *lab) runsRelease(dir string, hosts ...*host) {
	l.Helper()
	want := l.shell(`"$0"/postgres --version`, dir)
	for _, h := range hosts {
		if got := l.psql(h, "SHOW server_version"); !strings.HasSuffix(want, ") "+got) {
			l.Fatalf("%s runs %s, want %s", h.Name, got, want)
		}
	}
}

// TestUpgrade runs the commands of docs/operate/upgrade-database.md in quorum mode, with a writer, and with the
// failures that the page lists.
func TestUpgrade(t *testing.T) {
	l := newUpgradeLab(t)
	if l == nil {
		return
	}
	l.create("server: {", untidySection+"programs: "+l.older+", ")
	l.minorUpgrade()
	l.createUntidy(untidy.Config{Tablespace: l.Path("space")}) // not earlier, because the older release may lack ICU
	l.psql(l.awaitFullRedundancy(), `CREATE TABLE spaced TABLESPACE untidy AS SELECT generate_series(1, 50000) n; CREATE INDEX ON spaced (n); VACUUM spaced;
		CREATE UNLOGGED TABLE scratch AS SELECT 1 n; SELECT lo_from_bytea(77, 'large'); CREATE EXTENSION IF NOT EXISTS amcheck`)
	l.refusedUpgrades()
	l.undoneUpgrades()

	lost := l.awaitFullRedundancy()
	rest := l.Others(lost)
	l.beginMajor(lost)
	l.awaitFile(lost.Dir + upgradeDir + "/linked")
	l.PowerOff(lost)
	l.compare("the primary's host failed before the commit", rest...)
	l.runsRelease(l.installed, rest...)

	primary, standby := l.wholeAmong(rest), rest[0]
	if standby == primary {
		standby = rest[1]
	}
	l.psql(standby, "ALTER SYSTEM SET work_mem = '7MB'")
	history, _ := l.Gausskit(primary, "history", "-o", "json")
	settings, _ := l.Gausskit(primary, "show-config")
	const tableFile = `ls -iS "$0"/space/PG_*/*/* | head -1 | cut -d/ -f1`
	inode := l.shell(tableFile, standby.Dir)
	l.beginMajor(primary)
	l.awaitFile(primary.Dir + upgradeDir + "/linked")
	l.Expect(standby, 3, "in progress", l.documented(minorCommand)...)
	l.Expect(standby, 5, "the members continue", append(l.documented(majorCommand), "--timeout=5s")...)
	l.AwaitOutput(standby, 0, "as planned", "status")
	l.Restart(standby)
	l.shell("rm afterwards")
	l.verify("the members finished the upgrade without the command")
	l.Expect(standby, 0, "PostgreSQL", l.documented(majorCommand)...)
	l.compare("the major upgrade", rest...)
	l.Expect(standby, 0, `ALTER EXTENSION "amcheck"`, l.documented("gausskit upgrade --status")...)
	l.Expect(standby, 3, "cannot be undone", l.documented(undoCommand)...)
	l.Expect(standby, 0, settings, "show-config")
	if after, _ := l.Gausskit(primary, "history", "-o", "json"); after != history {
		t.Errorf("history before the upgrade:\n%s\nafter it:\n%s", history, after)
	}
	if got := l.shell(tableFile, standby.Dir); got != inode {
		t.Errorf("the standby copied its table: inode %s, was %s", got, inode)
	}
	l.Expect(standby, 0, "is the primary", "switchover", "--yes")
	l.compare("the upgraded standby took over", rest...)
	if got := l.psql(standby, "SHOW work_mem; SHOW data_checksums; INSERT INTO scratch VALUES (2) RETURNING n"); got != "7MB\non\n2" {
		t.Errorf("the former standby answers %q", got)
	}
	l.shell(`"$0"/pg_amcheck -h "$1" -U postgres --heapallindexed orders`, l.newest, standby.Dir+"/data.run")
	l.rebuildIndexes(standby)

	l.refillFromOldMember(lost)
	l.runsRelease(l.newest, l.Hosts...)
	l.compare("the member that missed the upgrade returned", l.Hosts...)
	for _, h := range l.Hosts {
		if got := l.psql(h, "SELECT sum(n), encode(lo_get(77), 'escape') FROM spaced"); got != "1250025000|large" {
			t.Errorf("%s has %s; want 1250025000|large", h.Name, got)
		}
		l.shell(`test ! -e "$0$1"; test "$(ls "$0"/space | cut -c-5)" = PG_18`, h.Dir, upgradeDir)
	}
}

func (l *lab) minorUpgrade() {
	m1 := l.Hosts[0]
	l.Expect(m1, 0, "already runs", l.documented(minorCommand)...)
	l.Expect(m1, 3, "server.upgradePrograms", l.documented(checkCommand)...)
	for _, h := range l.Hosts {
		l.write(h, l.memberFile(), "server: {", untidySection+"programs: "+l.installed+", upgradePrograms: "+l.Dir+"/bin, ")
		l.Restart(h)
		if l.replicating(l.Hosts...); h == m1 {
			l.Expect(m1, 3, "install the same release", l.documented(minorCommand)...)
		}
	}
	l.runsRelease(l.older, l.Hosts...)
	l.Expect(m1, 0, "3. switch over", l.documented(minorCommand)...)
	l.runsRelease(l.installed, l.Hosts...)
	l.verify("the minor upgrade")
	if history, _ := l.Gausskit(m1, "history", "-o", "json"); strings.Count(history, `"switchover"`) != 1 {
		l.Errorf("want one switchover:\n%s", history)
	}
}

func (l *lab) refusedUpgrades() {
	primary := l.awaitFullRedundancy()
	standby := l.Others(primary)[0]
	l.Expect(standby, 3, "is not newer", "upgrade", "--to", "12")
	l.Expect(standby, 3, "no major upgrade", l.documented(undoCommand)...)
	l.AwaitOutput(standby, 3, "prepared transactions", l.documented(checkCommand)...)
	l.finishPrepared()
	l.psql(primary, "CREATE EXTENSION adminpack")
	l.psql(standby, "ALTER SYSTEM SET vacuum_defer_cleanup_age = 1")
	out, code := l.Gausskit(standby, l.documented(majorCommand)...)
	if l.Log(out); code != 3 || !strings.Contains(out, "extension adminpack") || !strings.Contains(out, "vacuum_defer_cleanup_age") {
		l.Fatalf("exit code %d; want 3, the missing extension and the removed parameter", code)
	}
	l.psql(standby, "ALTER SYSTEM RESET vacuum_defer_cleanup_age")
	l.psql(primary, "DROP EXTENSION adminpack; CREATE TABLE odd (f regproc)")
	l.Expect(standby, 3, "public.odd.f", l.documented(checkCommand)...)
	l.psql(primary, "DROP TABLE odd")
}

func (l *lab) undoneUpgrades() {
	primary := l.awaitFullRedundancy()
	unchanged := func(after string) {
		l.compare(after, l.Hosts...)
		l.replicating(l.Hosts...)
		l.runsRelease(l.installed, l.Hosts...)
		if got := l.psql(primary, "TABLE scratch"); got != "1" { // a failover or a crash empties the table
			l.Fatalf("%s: the unlogged table has %q", after, got)
		}
	}
	l.shell(`echo 'echo the disk is full; exit 1' > afterwards`)
	l.Expect(primary, 4, "the disk is full", l.documented(majorCommand)...)
	unchanged("pg_upgrade failed")

	l.beginMajor(primary)
	l.Expect(primary, 0, "can still be undone", "upgrade", "--status")
	l.Expect(primary, 0, "undone", l.documented(undoCommand)...)
	unchanged("the operator undid the upgrade")

	l.beginMajor(primary)
	l.awaitFile(primary.Dir + upgradeDir + "/new/postmaster.pid")
	l.Kill(primary)
	l.Start(primary)
	l.AwaitOutput(primary, 0, ": undone", "upgrade", "--status")
	unchanged("the manager was killed during pg_upgrade")
}

// refillFromOldMember deletes the store, and lets a member that missed the upgrade refill it first.
func (l *lab) refillFromOldMember(old *host) {
	rest := l.Others(old)
	l.PowerOff(rest...)
	l.shell("rm -r m?/data.store")
	l.Boot(rest...)
	for _, h := range rest {
		testkit.Poll(l.Timeout, func() bool { return l.says(h, "/liveness") })
		l.Signal(syscall.SIGSTOP, h)
	}
	l.Boot(old)
	l.AwaitOutput(old, 0, "refilled by "+old.Name, "status", "-o", "json")
	l.Signal(syscall.SIGCONT, rest...)
	l.verify("a member that missed the upgrade refilled the store")
	l.replicating(l.Hosts...)
}

// losePrimaryAfterCommit starts a major upgrade, and cuts the primary's power just after the commit.
func (l *lab) losePrimaryAfterCommit() (primary *host, rest []*host) {
	l.createUntidy(untidy.Config{Tablespace: l.Path("space")})
	l.finishPrepared()
	primary = l.awaitFullRedundancy()
	rest = l.Others(primary)
	l.beginMajor(primary)
	l.awaitFile(primary.Dir + upgradeDir + "/linked")
	l.shell(`rm afterwards; timeout 240 sh -c 'until grep -qs 18 "$0"; do sleep 0.01; done' "$0"`, primary.Dir+"/data/PG_VERSION")
	l.PowerOff(primary)
	l.AwaitOutput(rest[0], 3, "add --force", l.documented(undoCommand)...)
	l.Expect(rest[0], 0, "writes are blocked", "status")
	l.Expect(rest[0], 3, "refused", "failover", "--force", "--yes")
	return primary, rest
}

// TestUpgradeSurvivesPowerLoss runs in lease mode. No standby may be promoted with the old database. One
// standby has no data checksums.
func TestUpgradeSurvivesPowerLoss(t *testing.T) {
	l := newUpgradeLab(t)
	if l == nil {
		return
	}
	l.create("server: {", untidySection+"upgradePrograms: "+l.Dir+"/bin, ", "k: 1, quorum: true", "k: 1")
	odd := l.Others(l.awaitFullRedundancy())[1]
	l.Stop(syscall.SIGTERM, odd)
	l.shell(`"$0" "$@"`, untidy.ChecksumsCommand(l.installed, odd.Dir+"/data", false)...)
	l.Boot(odd)
	l.AwaitOutput(odd, 0, "checksums-differ", "status")
	l.replicating(l.Hosts...)

	primary, _ := l.losePrimaryAfterCommit()
	l.Boot(primary)
	l.verify("the primary's host returned")
	l.Expect(primary, 0, "PostgreSQL", l.documented(majorCommand)...)
	l.Expect(primary, 0, odd.Name+" has no data checksums", "upgrade", "--status")
	l.rebuildIndexes(primary)
	l.replicating(l.Hosts...)
	l.runsRelease(l.newest, l.Hosts...)
	l.compare("the upgrade continued", l.Hosts...)
}

// TestUpgradeLosesItsPrimary returns to the old version after the primary was lost for good.
func TestUpgradeLosesItsPrimary(t *testing.T) {
	for mode, durability := range map[string]string{"quorum": "k: 1, quorum: true", "lease": "k: 1"} {
		t.Run(mode, func(t *testing.T) {
			l := newUpgradeLab(t)
			if l == nil {
				return
			}
			l.create("server: {", untidySection+"programs: "+l.installed+", upgradePrograms: "+l.Dir+"/bin, ", "k: 1, quorum: true", durability)
			lost, rest := l.losePrimaryAfterCommit()
			l.Expect(rest[0], 0, ": undone", append(l.documentedOn("troubleshoot/upgrade-failures.md", undoCommand+" --force"), "--timeout=1m")...)
			l.compare("the return to the old version", rest...)
			l.runsRelease(l.installed, rest...)

			l.Boot(lost)
			l.AwaitOutput(rest[0], 0, "fenced", "status")
			l.shell(`timeout 240 sh -c 'while [ -e "$0" ]; do sleep 0.1; done' "$0"/data/pgsql_tmp.conversion.json; mv "$0"/space/PG_18_* "$0"`, lost.Dir)
			l.Expect(rest[0], 0, "", "reinit", lost.Name, "--force", "--yes", "--timeout=1m")
			l.compare("the lost host returned", l.Hosts...)
			l.shell("touch afterwards")
			l.Expect(rest[0], 0, ": done", l.documented(majorCommand)...)
			l.runsRelease(l.newest, l.Hosts...)
			l.compare("the second upgrade", l.Hosts...)
		})
	}
}

// TestUpgradeOfAdoptedDatabase upgrades a single server in lease mode. Its database has no checksums,
// another encoding and segment size, group access, and its WAL in a separate directory.
func TestUpgradeOfAdoptedDatabase(t *testing.T) {
	l := newUpgradeLab(t)
	if l == nil {
		return
	}
	h := l.Hosts[0]
	l.shell(`chown postgres m1; runuser -u postgres -- "$0"/initdb -N -g -E LATIN1 --locale=C --wal-segsize=4 -X $PWD/m1/wal m1/data
		printf '%s\n' "CREATE USER app PASSWORD '$1'" "CREATE DATABASE orders OWNER app" | runuser -u postgres -- "$0"/postgres --single -D m1/data`, l.older, appPassword)
	configure := func(programs string) {
		l.write(h, l.memberFile(), l.storeLine(), "store: {embedded: {}}", "k: 1, quorum: true", "k: 0",
			"settings:\n", "settings:\n  ttl: 20s\n", // the manager's restart must fit into the lease on a busy machine
			"server: {", "server: {parameters: {wal_level: logical}, programs: "+programs+", upgradePrograms: "+l.newest+", ")
	}
	configure(l.older)
	l.Boot(h)
	l.AwaitOutput(h, 0, `"writable": true`, "status", "-o", "json")
	l.startWriter(h)
	configure(l.installed)
	l.Restart(h)
	l.AwaitOutput(h, 0, "restarts in place", l.documented(minorCommand)...)
	l.runsRelease(l.installed, h)

	l.psql(h, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')")
	l.Expect(h, 3, "(feed)", l.documented(checkCommand)...)
	l.psql(h, "SELECT pg_drop_replication_slot('feed')")
	l.Expect(h, 0, ": done", l.documented(majorCommand)...)
	l.verify("the major upgrade")
	l.Stop(syscall.SIGTERM, h)
	l.Boot(h)
	l.verify("a restart with the old version still in server.programs")
	l.runsRelease(l.newest, h)
	if got := l.psql(h, "SHOW data_checksums; SHOW server_encoding; SHOW wal_segment_size"); got != "off\nLATIN1\n4MB" {
		t.Errorf("the database has changed: %q", got)
	}
	if got := l.shell("readlink m1/data/pg_wal; stat -c %a m1/data/base"); got != filepath.Join(h.Dir, "wal")+"\n750" {
		t.Errorf("the WAL's location and the mode of the files are %q", got)
	}
}

// TestUpgradeOpenGauss moves a cluster to another build of the programs in GAUSSHOME. That build is a
// copy of gaussdb with a different version banner.
func TestUpgradeOpenGauss(t *testing.T) {
	home := os.Getenv("GAUSSHOME")
	if home == "" {
		t.Skip("runs real openGauss servers; needs an installation in GAUSSHOME")
	}
	l := newLab(t)
	if l == nil {
		return
	}
	l.shell(`mkdir home; ln -s "$0"/* home; rm home/bin; cp -rL "$0"/bin home; echo Between-members-12 > replication-password`, home)
	file := l.block("opengauss/setup.md", "cluster: orders\nname: m1\n")
	for _, h := range l.Hosts {
		text := strings.Replace(file, fmt.Sprintf(`{name: %s, address: "%s:`, h.Name, h.Addr), `{name: m1, address: "10.77.0.1:`, 1)
		l.write(h, text, "/opt/opengauss", l.Dir+"/home")
	}
	l.Boot(l.Hosts...)
	l.replicating(l.Hosts...)
	before := l.awaitFullRedundancy()
	l.Expect(before, 0, "already runs", l.documented(minorCommand)...)
	l.Expect(before, 3, "only for PostgreSQL", l.documented(checkCommand)...)
	const gsql = `runuser -u omm -- env GAUSSHOME=$PWD/home LD_LIBRARY_PATH=$PWD/home/lib home/bin/gsql -At -h "$0"/data.run -p 5432 -d orders -c "$1"`
	l.shell(gsql, before.Dir, "CREATE TABLE kept AS SELECT 42 AS n")
	l.shell(`perl -0777 -pi -e 's/(\(openGauss \S+) build/$1 BUILD/g' home/bin/gaussdb`)
	l.Expect(before, 0, "3. switch over", l.documented(minorCommand)...)
	if l.replicating(l.Hosts...); l.awaitFullRedundancy() == before {
		t.Error("the primary has not changed")
	}
	for _, h := range l.Hosts {
		if got := l.shell(gsql, h.Dir, "SELECT n, version() FROM kept"); !strings.HasPrefix(got, "42|") || !strings.Contains(got, "BUILD") {
			t.Errorf("%s answers %s; want the row 42, from the new build", h.Name, got)
		}
	}
}
