// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

const gaussUpgradePage = "opengauss/upgrade.md"

// TestUpgradeOpenGaussCatalogs takes a cluster through the releases in GAUSSHOMES under a writer. Each upgrade
// is undone once, and then loses its primary while the scripts run.
func TestUpgradeOpenGaussCatalogs(t *testing.T) {
	homes := filepath.SplitList(os.Getenv("GAUSSHOMES"))
	if len(homes) < 2 {
		t.Skip("runs real openGauss servers; needs several releases in GAUSSHOMES")
	}
	l := newLab(t)
	if l == nil {
		return
	}
	l.Timeout = 5 * time.Minute
	l.Must(os.Setenv("GAUSSHOME", homes[0])) // the test has its own process
	reference, fresh := l.upgradeByHand("reference", homes), l.upgradeByHand("fresh", homes[len(homes)-1:])
	l.Use(fixture.OpenGauss)
	l.startMembers()
	l.startProxy()
	sql := func(text, want string) {
		l.Helper()
		l.Expect(l.primary(), 0, want, "sql", "-d", "orders", text)
	}
	sql("CREATE TABLESPACE other RELATIVE LOCATION 'other'", "")
	sql(`CREATE TABLE kept (n int PRIMARY KEY) WITH (storage_type = ustore) TABLESPACE other;
		CREATE TABLE split (n int PRIMARY KEY) PARTITION BY HASH (n) (PARTITION a, PARTITION b);
		CREATE TABLE columns (n int) WITH (orientation = column);
		CREATE VIEW total AS SELECT 'total ' || count(*) FROM kept JOIN split USING (n) JOIN columns USING (n)`, "")
	app := l.startApplication("proxy", proxyAddress, nil)
	rows := 0
	run := func(command, want string) {
		l.Helper()
		app.Gaps.Mark()
		l.Expect(l.Hosts[0], 0, want, l.documentedOn(gaussUpgradePage, command)...)
		blocked, _ := app.Blocked()
		l.Logf("RESULT %s blocked writes for %v", command, blocked.Round(10*time.Millisecond))
		l.replicating(l.Hosts...)
		app.Verify(command)
		rows += 500
		sql(fmt.Sprintf(`INSERT INTO kept SELECT generate_series(%d - 499, %[1]d); INSERT INTO split SELECT generate_series(%[1]d - 499, %[1]d);
			INSERT INTO columns SELECT generate_series(%[1]d - 499, %[1]d); SELECT sum(length(definition)) FROM pg_views; SELECT * FROM total`, rows), fmt.Sprint("total ", rows))
	}
	programs := "programs: " + homes[0] + ","
	for i, next := range homes[1:] {
		both := fmt.Sprintf("programs: %s, upgradePrograms: %s,", homes[i], next)
		for _, h := range l.Hosts {
			l.Configure(h, l.Replace(l.ReadFile(h.File), programs, both))
			l.Restart(h)
			l.healthy(l.Hosts...)
		}
		programs = both
		run("gausskit upgrade --reason", ": uncommitted")
		run("gausskit upgrade --undo", ": undone")
		l.losePrimaryDuringScripts()
		run("gausskit upgrade --reason", ": uncommitted")
		run("gausskit upgrade --commit", ": done")
		l.Expect(l.Hosts[0], 3, "cannot be undone", "upgrade", "--undo", "--yes")
		l.Expect(l.Hosts[0], 0, "already runs", "upgrade", "--yes")
	}
	app.Stop()
	app.CheckRows("the last commit")
	l.AwaitOutput(l.awaitFullRedundancy(), 0, "", "verify", "--database", "orders")
	l.compareCatalogs(homes[len(homes)-1], fresh, reference)
}

// losePrimaryDuringScripts starts an upgrade, and cuts the primary's power after the first database has been converted.
func (l *lab) losePrimaryDuringScripts() {
	conversions := func() (n int) {
		for _, h := range l.Hosts {
			n += strings.Count(l.ReadFile(h.Log), `"upgrade-post"`)
		}
		return n
	}
	before, former := conversions(), l.awaitFullRedundancy()
	stop := l.Go(func(context.Context) {
		out, code := l.Gausskit(former, "upgrade", "--yes")
		if l.Note("%s", out); code != 4 {
			l.Errorf("the upgrade that lost its primary exited with %d, want 4", code)
		}
	})
	l.Until("the scripts of the second database", func() bool { return conversions() >= before+2 })
	lost := l.primary()
	l.PowerOff(lost)
	l.wholeAmong(l.Others(lost))
	stop()
	l.Boot(lost)
	l.healthy(l.Hosts...)
}

// upgradeByHand returns the sorted system objects of a database that has passed through the installations without gausskit.
func (l *lab) upgradeByHand(dir string, homes []string) []string {
	l.WriteFile(l.Path("catalogs.sql"), l.ReadFile("testdata/opengauss_catalogs.sql"), 0o644)
	l.WriteFile(l.Path("by-hand.sh"), l.ReadFile("testdata/opengauss_upgrade_by_hand.sh"), 0o644)
	const byHand = `install -d -o omm "$0"; cd "$0"; runuser -u omm -- bash ../by-hand.sh "$@" 2>errors || { cat errors; tail *.log; exit 1; }`
	return slices.Sorted(strings.SplitSeq(l.shell(byHand, append([]string{dir}, homes...)...), "\n"))
}

// compareCatalogs checks that the cluster differs from a new database of the last release only where a
// database that was upgraded by hand differs too.
func (l *lab) compareCatalogs(home string, fresh, reference []string) {
	const list = `for d in postgres template1; do runuser -u omm -- env LD_LIBRARY_PATH="$0"/lib "$0"/bin/gsql -At -h "$1".run -p 5432 -d $d <catalogs.sql 2>>errors | sed "s/^/$d /"; done`
	got := slices.Sorted(strings.SplitSeq(l.shell(list, home, l.primary().Data), "\n"))
	has := func(list []string, line string) bool { _, found := slices.BinarySearch(list, line); return found }
	var differences []string
	for _, line := range slices.Concat(got, fresh) {
		switch present := has(got, line); present {
		case has(fresh, line):
		case has(reference, line):
			differences = append(differences, fmt.Sprint(present, " ", line))
		default:
			l.Errorf("the presence of %q is %v, unlike in a new database and in one that was upgraded by hand", line, present)
		}
	}
	if len(fresh) < 10000 {
		l.Errorf("a new database has only %d definitions: %.500s", len(fresh), strings.Join(fresh, "\n"))
	}
	l.Logf("RESULT a new database has %d definitions; the release's scripts leave %d differing lines:\n%s", len(fresh), len(differences), strings.Join(differences, "\n"))
}
