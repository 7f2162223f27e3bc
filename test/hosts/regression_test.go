// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/regress"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	suiteFiles = flag.Int("suite-files", 60, "number of files that TestRegressionSuite selects; 0 selects all that can run") // read-only
	suiteSeed  = flag.Uint64("suite-seed", 1, "seed of that selection")                                                      // read-only
	suiteLimit = flag.Duration("suite-limit", 20*time.Second, "time after which that test abandons a file")                  // read-only
)

// suiteRun is a cluster whose workload is openGauss's regression suite.
type suiteRun struct {
	*newcomer
	dir      string         // of the suite
	outcomes map[string]int // number of files
	terms    []string       // the primary of each term that the test has caused
}

// TestRegressionSuite runs a selection of openGauss's own tests during a switchover, a backup, a failover and a rewind. Then all
// members must have the same dump, and a restore must give the dump of its time. The results of the statements do not matter.
func TestRegressionSuite(t *testing.T) {
	suite, dir := regress.Open(t)
	fixture.OnOpenGauss(t, newNewcomer, func(n *newcomer) {
		files := suite.Select(*suiteFiles, *suiteSeed)
		if len(files) < 8 {
			n.Fatalf("the selection has %d files, want at least two for each of four events", len(files))
		}
		quarter := func(i int) []regress.File { return files[i*len(files)/4 : (i+1)*len(files)/4] }
		r := &suiteRun{newcomer: n, dir: dir, outcomes: map[string]int{}}
		r.create()
		r.during(quarter(0), func() { r.switchTo(r.standby()) })
		r.during(quarter(1), r.backUp)
		r.during(quarter(2), r.losePrimary)
		then := r.dump("at the target")
		target := r.query("SELECT now()")
		r.query("CREATE TABLE after_the_target AS SELECT 1 AS n")
		r.during(quarter(3), func() { r.switchTo(r.standby()) })

		out, code := r.Gausskit(r.standby(), "verify")
		if r.Note("gausskit verify\n%s", out); code != 0 {
			r.Errorf("gausskit verify exits with %d, want 0", code)
		}
		r.compareMembers()
		r.wantOnlyOwnTerms()
		r.fromManual(r.Hosts[0], "--to", "2026-12-31 14:10:37+00", target)
		r.wantSame(r.dump("after the restore"), then)
		r.replicating(r.Hosts...)

		r.Logf("RESULT seed %d: of %d files, %d were selected: %v", *suiteSeed, len(suite), len(files), r.outcomes)
		counts := suite.Count()
		for _, obstacle := range slices.Sorted(maps.Keys(counts)) {
			r.Logf("RESULT %4d files: %s", counts[obstacle], cmp.Or(obstacle, "can run"))
		}
	})
}

func (r *suiteRun) create() {
	r.startEmptyWithRepository("", "server: {parameters: {enable_ustore: on, max_prepared_transactions: 20}}")
	for _, h := range r.Hosts {
		r.AddLog(h.Data + ".run/restore.log")
	}
	r.terms = []string{r.awaitFullRedundancy().Name}
	r.query("CREATE DATABASE regression") // usually during the first backup
	r.awaitEndOfBackups(1)
}

// startEmptyWithRepository starts openGauss without the untidy tables, with further options of gausskit init and keys.
func (n *newcomer) startEmptyWithRepository(options, keys string) {
	n.writeFiles(options)
	n.enter(n.Hosts[0], "install -d -o omm /mnt/backup")
	n.addKeys(n.example(gaussBackupManual, "backupRepository"))
	n.addKeys(withoutVerification + keys)
	n.Boot(n.Hosts...)
}

// during runs files one after the other on whichever host is the primary, and causes an event after the first half.
func (r *suiteRun) during(files []regress.File, event func()) {
	var begun, ended atomic.Int64
	stop := r.Go(func(ctx context.Context) {
		for _, f := range files {
			primary := r.primary()
			for ; primary == nil && ctx.Err() == nil; primary = r.primary() {
				wait.For(ctx, r.Pause)
			}
			if ctx.Err() != nil {
				return
			}
			begun.Add(1)
			r.outcomes[r.runFile(ctx, primary, f)]++
			ended.Add(1)
		}
	})
	defer stop()
	reach := func(count *atomic.Int64, want int) { // each file gets the whole timeout of a wait
		for done := count.Load(); done < int64(want); done = count.Load() {
			r.Until("the next file", func() bool { return count.Load() > done })
		}
	}
	reach(&begun, len(files)/2+1)
	event()
	reach(&ended, len(files))
	r.endSessions()
	r.dropUndumpable()
}

// dropUndumpable drops the tables with a range key of several columns, for which gs_dump of 6.0.2 sends an invalid query.
func (r *suiteRun) dropUndumpable() {
	const list = `SELECT string_agg(c.oid::regclass::text, ', ') FROM pg_class c JOIN pg_partition p ON p.parentid = c.oid
		WHERE c.relkind = 'r' AND p.parttype = 'r' AND p.partstrategy <> 'l' AND array_length(p.partkey, 1) > 1`
	sql := r.SQL(r.awaitFullRedundancy())
	tables, err := sql("regression", list)
	r.Must(err)
	if tables != "" {
		r.Note("dropping %s", tables)
		_, err = sql("regression", "DROP TABLE "+tables+" CASCADE")
		r.Must(err)
	}
}

// runFile returns how the file has ended.
func (r *suiteRun) runFile(ctx context.Context, h *host, f regress.File) (outcome string) {
	ctx, cancel := context.WithTimeout(ctx, *suiteLimit)
	defer cancel()
	cmd := r.client(ctx, h, "gsql", "-X", "-q", "-d", "regression", "-o", os.DevNull)
	cmd.Env = append(cmd.Env, "PGAPPNAME=regression_suite", fmt.Sprint("PGOPTIONS=-c statement_timeout=", suiteLimit.Milliseconds()))
	cmd.Stdin = strings.NewReader(f.Script(r.dir))
	began := r.Now()
	out, err := cmd.CombinedOutput()
	switch {
	case err == nil:
		outcome = "complete"
	case ctx.Err() != nil:
		outcome = "abandoned"
	default:
		outcome = "disconnected"
	}
	r.Note("%s on %s: %s after %.1f s, with %d errors", f.Name, h, outcome, (r.Now() - began).Seconds(), strings.Count(string(out), "ERROR: "))
	return outcome
}

// client returns a program of openGauss that connects to a host's server as the superuser.
func (r *suiteRun) client(ctx context.Context, h *host, program string, args ...string) *exec.Cmd {
	home := fixture.GaussHome(r)
	words := []string{"--reuid", "omm", "--regid", "omm", "--init-groups", home + "/bin/" + program, "-h", h.Data + ".run", "-p", fmt.Sprint(h.Port)}
	cmd := h.Command(ctx, "setpriv", append(words, args...)...)
	cmd.Dir = "/"
	cmd.Env = append(os.Environ(), "LD_LIBRARY_PATH="+home+"/lib", "HOME="+h.Dir)
	cmd.WaitDelay = time.Second
	return cmd
}

// endSessions ends the statements and the prepared transactions that interrupted files have left. They would block a dump.
func (r *suiteRun) endSessions() {
	sql := r.SQL(r.awaitFullRedundancy())
	r.Await("the end of the workload's sessions", func() error {
		const end = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'regression_suite'"
		left, err := sql("postgres", end)
		if err == nil && left != "0" {
			err = fmt.Errorf("%s sessions were left", left)
		}
		return err
	})
	prepared, err := sql("postgres", "SELECT database || ' ' || quote_literal(gid) FROM pg_prepared_xacts")
	r.Must(err)
	for line := range strings.Lines(prepared) {
		database, id, _ := strings.Cut(line, " ")
		_, err := sql(database, "ROLLBACK PREPARED "+id)
		r.Must(err)
	}
}

func (r *suiteRun) switchTo(h *host) {
	r.AwaitOutput(h, 0, h.Name, "switchover", h.Name, "--dry-run")
	r.Expect(h, 0, h.Name+" is the primary", "switchover", h.Name, "--yes")
	r.terms = append(r.terms, h.Name)
}

// backUp takes two backups, because the first is a full one if the databases have changed.
func (r *suiteRun) backUp() {
	for range 2 {
		r.AwaitOutput(r.awaitFullRedundancy(), 0, "backed up", "backup") // a scheduled one may be running
	}
	r.awaitEndOfBackups(3)
	r.enter(r.Hosts[0], "gausskit backup list")
}

// losePrimary cuts the primary off, lets it commit alone, and cuts its power. Its return must need a rewind, and no copy.
func (r *suiteRun) losePrimary() {
	old := r.awaitFullRedundancy()
	old.Unplug(r.T)
	r.onSocket(old, "SET synchronous_commit = local; CREATE TABLE diverged AS SELECT 1 AS n")
	r.PowerOff(old)
	r.terms = append(r.terms, r.wholeAmong(r.Others(old)).Name)
	before := len(r.ReadFile(old.Log))
	r.Boot(old)
	r.awaitFullRedundancy()
	if log := r.ReadFile(old.Log)[before:]; !strings.Contains(log, "incremental build") || strings.Contains(log, "copying the data") {
		r.Errorf("%s has not returned by a rewind:\n%s", old, log)
	}
}

// dumpOfAll is the sorted lines of gs_dumpall.
type dumpOfAll struct {
	name  string
	lines []string
}

// sequenceValue matches what depends on the server's cache: after a replay, a sequence continues behind the cached values.
var sequenceValue = regexp.MustCompile(`(?m)^(SELECT pg_catalog\.setval\('.*'), -?\d+, \w+\);$|(AUTO_INCREMENT) = \d+`) // read-only

// dump dumps the primary. A standby cannot read every kind of table.
func (r *suiteRun) dump(when string) dumpOfAll {
	r.Helper()
	h := r.awaitFullRedundancy()
	file := r.Path("volume/dump.sql") // the standard output also has the progress
	if out, err := r.client(r.Context(), h, "gs_dumpall", "--no-unlogged-table-data", "-f", file).CombinedOutput(); err != nil {
		r.Errorf("cannot dump %s %s: %v: %s", h, when, err, out[max(len(out)-2000, 0):])
	}
	out := r.ReadFile(h.Dir + "/volume/dump.sql")
	d := dumpOfAll{h.Name + " " + when, slices.Sorted(strings.Lines(sequenceValue.ReplaceAllString(out, "$1$2")))}
	tables := strings.Count(out, "\nCOPY ")
	if r.Note("the dump of %s has %d tables and %d lines", d.name, tables, len(d.lines)); tables == 0 {
		r.Error("the dump has no table, want those of the workload")
	}
	return d
}

// compareMembers makes each member the primary in turn, and compares their dumps.
func (r *suiteRun) compareMembers() {
	const when = "after the workload"
	first := r.dump(when)
	for _, h := range r.Others(r.awaitFullRedundancy()) {
		r.switchTo(h)
		r.wantSame(r.dump(when), first)
	}
}

func (r *suiteRun) wantSame(got, want dumpOfAll) {
	r.Helper()
	surplus := map[string]int{}
	for _, line := range got.lines {
		surplus[line]++
	}
	for _, line := range want.lines {
		surplus[line]--
	}
	maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 })
	for _, line := range slices.Sorted(maps.Keys(surplus))[:min(len(surplus), 30)] {
		r.Errorf("of %d lines that differ, the dump of %s has this one %+d times more than that of %s: %.300q", len(surplus), got.name, surplus[line], want.name, line)
	}
}

// wantOnlyOwnTerms checks that the managers have replaced no primary on their own.
func (r *suiteRun) wantOnlyOwnTerms() {
	if got := r.primaries(); !slices.Equal(got, r.terms) {
		r.Errorf("the terms have the primaries %q, want %q:\n%s", got, r.terms, r.enter(r.Hosts[0], "gausskit history"))
	}
}

// primaries returns the primary of each term.
func (l *lab) primaries() (names []string) {
	var terms []ha.TermEntry
	out, err := l.Command(l.Hosts[0], "history", "-o", "json").Output()
	l.Must(err)
	l.Must(json.Unmarshal(out, &terms))
	for _, term := range terms {
		names = append(names, string(term.Holder))
	}
	return names
}
