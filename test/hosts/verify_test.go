// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/verify"
)

// emptyTable truncates a table's file on one host. Without an index or statistics, only the comparison
// with other members shows the loss.
func (l *lab) emptyTable(h *host, file string) {
	must(l, os.Truncate(filepath.Join(h.dir, "data", file), 0))
}

// TestVerifyCommand follows docs/operate/verify.md with a writer: first a standby loses rows, and then the primary.
func TestVerifyCommand(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	primary := l.whole()
	damaged, intact := l.allBut(primary)[0], l.allBut(primary)[1]
	const name = `public."Old Orders; 100%"`
	l.onSocket(primary, "CREATE TABLE "+name+" WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) n")
	file := l.onSocket(primary, "SELECT count(*) FROM "+name+"; CHECKPOINT; SELECT pg_relation_filepath('"+name+"')")
	l.expect(intact, 0, damaged.name+" passed", "verify")
	l.expect(intact, 2, "does not exist", "verify", "--table", "Old Orders")
	l.expect(intact, 2, "has no member", "verify", "--member", "m9")

	l.emptyTable(damaged, file)
	out, code := l.run(intact, "verify", "--database", "orders", "-o", "json")
	var result verify.Result
	must(t, json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&result))
	if code != 7 || len(result.Findings) != 1 {
		t.Fatalf("exit code %d, want 7 and one finding:\n%s", code, out)
	}
	if f := result.Findings[0]; f.Member != damaged.name || f.Relation != name || !strings.Contains(f.Fix, "gausskit reinit "+damaged.name) {
		t.Fatalf("the finding is %+v, want the table %s on %s, and its reinit", f, name, damaged.name)
	}
	l.await(intact, 7, "confirms no commits", "status", "--check")
	l.expect(intact, 3, "its data is damaged", "switchover", damaged.name, "-y")
	l.expect(intact, 0, "keeps the alarm", "verify", "--quick")
	l.powerOff(intact)
	l.await(primary, 7, "[writes-blocked", "status", "--check")
	if names := l.onSocket(primary, "SHOW synchronous_standby_names"); strings.Contains(names, damaged.name) {
		t.Fatalf("synchronous_standby_names is %q, want it without the damaged %s", names, damaged.name)
	}
	l.boot(intact)
	l.verify("the intact standby returned")
	l.await(primary, 0, "done", "reinit", damaged.name, "-y")
	l.replicating(l.hosts...)

	l.emptyTable(primary, file)
	l.expect(intact, 7, primary.name+" failed", "verify", "--table", name)
	l.expect(intact, 0, "keeps the alarm", "verify", "--member", primary.name)
	l.await(intact, 7, "[data-damaged", "status", "--check")
	l.await(intact, 0, intact.name+" is the primary", "switchover", intact.name, "-y")
	l.await(intact, 0, "done", "reinit", primary.name, "-y")
	l.replicating(l.hosts...)
	l.verify("the former primary was copied")
	if i := slices.IndexFunc(l.hosts, func(h *host) bool { return l.onSocket(h, "SELECT count(*) FROM "+name) != "1000" }); i >= 0 {
		t.Errorf("%s does not have the 1000 rows", l.hosts[i].name)
	}

	// An index that lacks rows is found, and cleared, only with --heapallindexed.
	l.onSocket(intact, "CREATE INDEX partial ON "+name+" (n) WHERE n < 10")
	l.onSocket(intact, "UPDATE pg_index SET indpred = NULL WHERE indexrelid = 'partial'::regclass")
	l.expect(intact, 7, "REINDEX INDEX public.partial", "verify", "--table", name, "--heapallindexed")
	l.expect(intact, 0, "keeps the alarm", "verify", "--table", name)
	l.await(intact, 7, "gausskit verify --heapallindexed", "status", "--check")
	l.onSocket(intact, "REINDEX INDEX public.partial")
	l.expect(intact, 0, "passed", "verify", "--heapallindexed")
	l.replicating(l.hosts...)
}
