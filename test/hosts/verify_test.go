// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/test/fixture"
)

// emptyTable truncates a table's file on one host. Without an index or statistics, only the comparison
// with other members shows the loss.
func (l *lab) emptyTable(h *host, file string) {
	l.onSocket(h, "CHECKPOINT") // otherwise the server could write the pages again
	l.Must(os.Truncate(filepath.Join(h.Data, file), 0))
}

// TestVerifyAndReinit follows docs/operate/verify.md with a writer.
func TestVerifyAndReinit(t *testing.T) {
	fixture.EachEngine(t, newLabOn, func(l *lab) {
		l.create()
		if l.IsOpenGauss() { // it compares each table as a whole, and therefore only without writes
			l.app.Stop()
		}
		l.findLostRows()
		if !l.IsOpenGauss() { // it has no amcheck
			l.findIncompleteIndex()
		}
		l.keepIntactCopies()
	})
}

// commit checks that the cluster accepts writes, and has the earlier ones.
func (l *lab) commit(after string) {
	l.Helper()
	if !l.IsOpenGauss() {
		l.verify(after)
	}
	l.ChangeTables()
}

// oddTable needs quotes.
const oddTable = `public."Old Orders; 100%"`

// findLostRows empties a table first on a standby, and then on the primary.
func (l *lab) findLostRows() {
	primary := l.awaitFullRedundancy()
	damaged, intact := l.Others(primary)[0], l.Others(primary)[1]
	const name = oddTable
	l.onSocket(primary, "CREATE TABLE "+name+" WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) n")
	file := l.onSocket(primary, "SELECT count(*) FROM "+name+"; CHECKPOINT; SELECT pg_relation_filepath('"+name+"')")
	check := fixture.ForEngine(l.Engine, []string{"verify"}, []string{"verify", "--database", "orders"}) // its catalogs are large
	l.Expect(intact, 0, damaged.Name+" passed", check...)
	l.Expect(intact, 2, "does not exist", "verify", "--table", "Old Orders")
	l.Expect(intact, 2, "has no member", "verify", "--member", "m9")

	l.emptyTable(damaged, file)
	out, code := l.Gausskit(intact, "verify", "-o", "json") // only a check of all databases advises a reinit
	var result verify.Result
	l.Must(json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&result))
	if code != 7 || len(result.Findings) != 1 {
		l.Fatalf("exit code %d, want 7 and one finding:\n%s", code, out)
	}
	if f := result.Findings[0]; f.Member != damaged.Name || f.Relation != name || !strings.Contains(f.Fix, "reinitialize "+damaged.Name) {
		l.Fatalf("the finding is %+v, want the table %s on %s, and its reinit", f, name, damaged.Name)
	}
	l.AwaitOutput(intact, 7, "confirms no commits", "status", "--check")
	l.AwaitOutput(intact, 0, "gausskit reinit "+damaged.Name, "status")
	l.Expect(intact, 3, "its data is damaged", "switchover", damaged.Name, "-y")
	l.Expect(intact, 0, "keeps the alarm", "verify", "--quick")
	l.PowerOff(intact)
	l.AwaitOutput(primary, 7, "[writes-blocked", "status", "--check")
	if names := l.onSocket(primary, "SHOW synchronous_standby_names"); strings.Contains(names, damaged.Name) {
		l.Fatalf("synchronous_standby_names is %q, want it without the damaged %s", names, damaged.Name)
	}
	l.Boot(intact)
	l.commit("the intact standby returned")
	l.AwaitOutput(primary, 0, "done", "reinit", damaged.Name, "-y")
	l.replicating(l.Hosts...)

	l.emptyTable(primary, file)
	l.Expect(intact, 7, primary.Name+" failed", "verify", "--table", name)
	l.Expect(intact, 0, "keeps the alarm", append(check, "--member", primary.Name)...)
	l.AwaitOutput(intact, 7, "[data-damaged", "status", "--check")
	l.AwaitOutput(intact, 0, intact.Name+" is the primary", "switchover", intact.Name, "-y")
	l.AwaitOutput(intact, 0, "done", "reinit", primary.Name, "-y")
	l.replicating(l.Hosts...)
	l.commit("the former primary was copied")
	if i := slices.IndexFunc(l.Hosts, func(h *host) bool { return l.onSocket(h, "SELECT count(*) FROM "+name) != "1000" }); i >= 0 {
		l.Errorf("%s does not have the 1000 rows", l.Hosts[i].Name)
	}
}

// findIncompleteIndex checks that an index that lacks rows is found only with --heapallindexed, and that REINDEX ends the alarm.
func (l *lab) findIncompleteIndex() {
	const name = oddTable
	intact := l.awaitFullRedundancy()
	l.onSocket(intact, "CREATE INDEX partial ON "+name+" (n) WHERE n < 10")
	l.onSocket(intact, "UPDATE pg_index SET indpred = NULL WHERE indexrelid = 'partial'::regclass")
	l.Expect(intact, 7, "REINDEX INDEX public.partial", "verify", "--table", name, "--heapallindexed")
	l.Expect(intact, 0, "keeps the alarm", "verify", "--table", name)
	l.AwaitOutput(intact, 7, "Run REINDEX INDEX", "status", "--check")
	l.onSocket(intact, "REINDEX INDEX public.partial")
	l.AwaitOutput(intact, 0, "", "status", "--check")
	l.replicating(l.Hosts...)
}

// keepIntactCopies cuts a table of the primary between two pages, which only a comparison shows. No reinit may spread that.
func (l *lab) keepIntactCopies() {
	primary := l.awaitFullRedundancy()
	l.onSocket(primary, "CREATE TABLE items WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 20000) n")
	file := l.onSocket(primary, "SELECT pg_relation_filepath('items')")
	l.commit("the table was created")
	l.Expect(primary, 0, "the cluster is stopped", "stop", "-y")
	l.Must(os.Truncate(filepath.Join(primary.Data, file), 50*8192))
	l.AwaitOutput(primary, 0, primary.Name+" is the primary", "start", "-y")
	l.replicating(l.Hosts...)

	standbys := l.Others(primary)
	l.Expect(primary, 4, "was not replaced", "reinit", standbys[0].Name, "--force", "-y") // the plan could not show the damage
	l.AwaitOutput(primary, 7, "public.items", "status", "--check")
	l.AwaitOutput(primary, 3, "only intact copy", "reinit", standbys[1].Name, "-y")
	l.wholeAmong(l.Hosts)
	for _, h := range standbys {
		if rows := l.onSocket(h, "SELECT count(*) FROM items"); rows != "20000" {
			l.Errorf("%s has %s rows, want 20000", h.Name, rows)
		}
	}
}
