// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// damagePage overwrites the first page of a relation's file.
func (l *lab) damagePage(h *host, file string) {
	f, err := os.OpenFile(filepath.Join(h.Data, file), os.O_WRONLY, 0)
	l.Must(err)
	defer f.Close()
	_, err = f.Write(bytes.Repeat([]byte("damaged."), 1024))
	l.Must(err)
}

// awaitWritten waits until a standby has written the first page of a new relation, which would otherwise replace the
// damage. A checkpoint on a standby of openGauss does not guarantee that.
func (l *lab) awaitWritten(h *host, file string) {
	l.Until("the first page of "+file+" on "+h.Name, func() bool {
		l.onSocket(h, "CHECKPOINT")
		pages := l.ReadFile(filepath.Join(h.Data, file))
		return strings.Trim(pages[:min(len(pages), 8192)], "\x00") != ""
	})
}

// TestOperationsCheckTheirResult follows docs/operate/verify.md: first a rewound member is damaged, and
// then the primary from which a member is copied.
func TestOperationsCheckTheirResult(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).checkRewindAndCopy)
}

func (l *lab) checkRewindAndCopy() {
	l.create()
	old := l.awaitFullRedundancy()
	l.onSocket(old, `CREATE TABLE "Old Orders" AS SELECT generate_series(1, 1000) n`)
	l.onSocket(old, `VACUUM FREEZE "Old Orders"`)
	file := l.onSocket(old, `CHECKPOINT; SELECT pg_relation_filepath('"Old Orders"')`)
	l.onSocket(old, "CHECKPOINT") // so that neither recovery nor pg_rewind rewrites the table
	l.verify("the table was created")

	old.Unplug(l.T)
	l.onSocket(old, "SET synchronous_commit = local; CREATE TABLE diverged (n int)")
	l.PowerOff(old)
	l.damagePage(old, file)
	l.verify("a failover")
	l.Boot(old)
	other := l.Others(old)[0]
	l.AwaitOutput(other, 7, "confirms no commits", "status", "--check")
	l.Expect(other, 7, `"Old Orders"`, "status", "--check")
	l.Expect(other, 3, "could not become primary", "switchover", old.Name, "-y")
	l.Restart(old)

	primary := l.awaitFullRedundancy()
	standby := l.Others(old)[0]
	if standby == primary {
		standby = l.Others(old)[1]
	}
	l.PowerOff(standby)
	l.AwaitOutput(primary, 7, "[writes-blocked", "status", "--check")
	if names := l.onSocket(primary, "SHOW synchronous_standby_names"); strings.Contains(names, old.Name) {
		l.Fatalf("synchronous_standby_names is %q, want it without the damaged %s", names, old.Name)
	}
	l.Expect(primary, 7, "[data-damaged", "status", "--check")
	l.Boot(standby)
	l.verify("the intact standby returned")
	l.AwaitOutput(primary, 0, "done", "reinit", old.Name, "-y")
	l.replicating(l.Hosts...)

	l.damagePage(primary, file)
	l.Expect(primary, 4, "was not replaced", "reinit", old.Name, "-y")
	l.AwaitOutput(primary, 3, "only intact copy", "reinit", old.Name, "-y")
	if !l.IsOpenGauss() { // its server refuses to send a page with a wrong checksum
		l.forceCopyOfDamage(primary, old, standby)
	}
	l.AwaitOutput(primary, 0, standby.Name+" is the primary", "switchover", standby.Name, "-y")
	l.AwaitOutput(primary, 0, "done", "reinit", primary.Name, "-y", "--force")
	l.AwaitOutput(primary, 0, "done", "reinit", old.Name, "-y")
	l.replicating(l.Hosts...)
	l.verify("the damaged members were copied from the intact one")
	for _, h := range l.Hosts {
		if rows := l.onSocket(h, `SELECT count(*) FROM "Old Orders"`); rows != "1000" {
			l.Errorf("%s has %s rows, want 1000", h.Name, rows)
		}
	}
}

func (l *lab) forceCopyOfDamage(primary, old, standby *host) {
	l.Expect(primary, 4, "the data was copied, but its data is damaged", "reinit", old.Name, "--force", "-y")
	l.AwaitOutput(primary, 7, "the primary has the same damage", "status", "--check")
	l.Expect(primary, 3, "only intact copy", "reinit", standby.Name, "-y")
	l.PowerOff(standby)
	l.verify("only members with the same damage are left")
	l.Boot(standby)
}

func TestDamagedIndexesDoNotPreventAFailover(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).failOverWithDamagedIndexes)
}

func (l *lab) failOverWithDamagedIndexes() {
	l.create()
	old := l.awaitFullRedundancy()
	l.onSocket(old, "CREATE TABLE items AS SELECT generate_series(1, 1000) n; CREATE INDEX items_n ON items (n)")
	file := l.onSocket(old, "CHECKPOINT; SELECT pg_relation_filepath('items_n')")
	l.Expect(old, 0, "passed", "verify", "--table", "items") // waits for the replay
	standbys := l.Others(old)
	for _, h := range standbys {
		l.awaitWritten(h, file)
		l.damagePage(h, file)
	}
	l.Expect(old, 7, "REINDEX INDEX public.items_n", "verify", "--quick")
	l.AwaitOutput(old, 7, "promoted only if no other member is", "status", "--check")
	l.PowerOff(old)
	l.verify("a failover to a member with a damaged index")
	for _, h := range standbys {
		if l.onSocket(h, "SELECT pg_is_in_recovery()::int") == "0" {
			l.onSocket(h, "REINDEX INDEX items_n")
		}
	}
	l.Boot(old)
	l.AwaitOutput(standbys[0], 0, "", "status", "--check")
}

// TestUpgradeAndRestoreAreChecked damages a stopped database. The damage must be found when the
// database starts with a newer minor release, and when a copy of it is restored.
func TestUpgradeAndRestoreAreChecked(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).checkUpgradeAndRestore)
}

// minorReleases returns the key of the member file that selects an older and a newer minor release. For openGauss, the
// newer one is a copy of the programs with another version number.
func (l *lab) minorReleases() (older, newer string) {
	if l.IsOpenGauss() {
		home := fixture.GaussHome(l)
		l.shell(`mkdir home; ln -s "$0"/* home; rm home/bin; cp -rL "$0"/bin home`, home)
		l.shell(`perl -0777 -pi -e '($series, $patch) = /\(openGauss (\d\.\d\.)(\d) build/; s/\Q$series$patch\E(?=\0| build)/${series}9/g' home/bin/gaussdb`)
		return "programs: " + home + ", ", "programs: " + l.Path("home") + ", "
	}
	if os.Getenv("OLDPGBIN") == "" {
		l.Skip("OLDPGBIN is not set to an older minor release")
	}
	return "programs: " + os.Getenv("OLDPGBIN") + ", ", ""
}

func (l *lab) checkUpgradeAndRestore() {
	older, newer := l.minorReleases()
	h, backup := l.Hosts[0], l.Path("backup")
	configure := func(programs string, oldNew ...string) {
		l.write(h, l.memberFile(), append(oldNew, l.storeLine(), "store: {embedded: {}}", "{k: 1, quorum: true}", "{k: 0}",
			"server: {", "engine: "+l.Engine.String()+"\nserver: {"+programs, "scram-sha-256", l.Engine.PasswordMethod())...)
	}
	configure(older)
	l.Boot(h)
	l.AwaitOutput(h, 0, `"serverVersion"`, "status", "--check", "-o", "json")
	l.onSocket(h, "CREATE TABLE items AS SELECT generate_series(1, 1000) n")
	file := l.onSocket(h, "SELECT pg_relation_filepath('items')")
	l.Expect(h, 0, "the cluster is stopped", "stop", "-y")
	l.Stop(syscall.SIGTERM, h)
	l.damagePage(h, file)
	l.Must(exec.Command("cp", "-a", filepath.Join(h.Dir, "data"), backup).Run())

	configure(newer)
	l.Boot(h)
	l.AwaitOutput(h, 0, "m1 is the primary", "start", "-y")
	l.AwaitOutput(h, 7, "public.items", "status", "--check")
	l.Expect(h, 0, "the cluster is stopped", "stop", "-y")
	l.Expect(h, 0, "m1 is the primary", "start", "-y") // damage does not keep the last primary from resuming
	l.Expect(h, 7, "[data-damaged", "status", "--check")

	l.PowerOff(h)
	l.replaceDisk(h)
	if l.IsOpenGauss() {
		l.FormatVolumes(h)
	}
	configure(newer, "setup:\n", "setup:\n  restore: {run: [/bin/cp, -a, "+backup+"/., .], walCommand: none}\n",
		"  roles: [", "  #roles: [", "  databases: [", "  #databases: [")
	l.Boot(h)
	l.AwaitOutput(h, 7, "public.items", "status", "--check")
	l.Until("the end of a restore that replayed no record", func() bool { return l.clusterStatus(h).Backups.Restored.LSN != 0 })
}
