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
)

// emptyTable truncates a table's file on one host. Without an index or statistics, only the comparison
// with other members shows the loss.
func (l *lab) emptyTable(h *host, file string) {
	l.Must(os.Truncate(filepath.Join(h.Data, file), 0))
}

// TestVerifyCommand follows docs/operate/verify.md with a writer: first a standby loses rows, and then the primary.
func TestVerifyCommand(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	primary := l.awaitFullRedundancy()
	damaged, intact := l.Others(primary)[0], l.Others(primary)[1]
	const name = `public."Old Orders; 100%"`
	l.onSocket(primary, "CREATE TABLE "+name+" WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) n")
	file := l.onSocket(primary, "SELECT count(*) FROM "+name+"; CHECKPOINT; SELECT pg_relation_filepath('"+name+"')")
	l.Expect(intact, 0, damaged.Name+" passed", "verify")
	l.Expect(intact, 2, "does not exist", "verify", "--table", "Old Orders")
	l.Expect(intact, 2, "has no member", "verify", "--member", "m9")

	l.emptyTable(damaged, file)
	out, code := l.Gausskit(intact, "verify", "-o", "json")
	var result verify.Result
	l.Must(json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&result))
	if code != 7 || len(result.Findings) != 1 {
		t.Fatalf("exit code %d, want 7 and one finding:\n%s", code, out)
	}
	if f := result.Findings[0]; f.Member != damaged.Name || f.Relation != name || !strings.Contains(f.Fix, "gausskit reinit "+damaged.Name) {
		t.Fatalf("the finding is %+v, want the table %s on %s, and its reinit", f, name, damaged.Name)
	}
	l.AwaitOutput(intact, 7, "confirms no commits", "status", "--check")
	l.Expect(intact, 3, "its data is damaged", "switchover", damaged.Name, "-y")
	l.Expect(intact, 0, "keeps the alarm", "verify", "--quick")
	l.PowerOff(intact)
	l.AwaitOutput(primary, 7, "[writes-blocked", "status", "--check")
	if names := l.onSocket(primary, "SHOW synchronous_standby_names"); strings.Contains(names, damaged.Name) {
		t.Fatalf("synchronous_standby_names is %q, want it without the damaged %s", names, damaged.Name)
	}
	l.Boot(intact)
	l.verify("the intact standby returned")
	l.AwaitOutput(primary, 0, "done", "reinit", damaged.Name, "-y")
	l.replicating(l.Hosts...)

	l.emptyTable(primary, file)
	l.Expect(intact, 7, primary.Name+" failed", "verify", "--table", name)
	l.Expect(intact, 0, "keeps the alarm", "verify", "--member", primary.Name)
	l.AwaitOutput(intact, 7, "[data-damaged", "status", "--check")
	l.AwaitOutput(intact, 0, intact.Name+" is the primary", "switchover", intact.Name, "-y")
	l.AwaitOutput(intact, 0, "done", "reinit", primary.Name, "-y")
	l.replicating(l.Hosts...)
	l.verify("the former primary was copied")
	if i := slices.IndexFunc(l.Hosts, func(h *host) bool { return l.onSocket(h, "SELECT count(*) FROM "+name) != "1000" }); i >= 0 {
		t.Errorf("%s does not have the 1000 rows", l.Hosts[i].Name)
	}

	// An index that lacks rows is found only with --heapallindexed, and REINDEX ends the alarm.
	l.onSocket(intact, "CREATE INDEX partial ON "+name+" (n) WHERE n < 10")
	l.onSocket(intact, "UPDATE pg_index SET indpred = NULL WHERE indexrelid = 'partial'::regclass")
	l.Expect(intact, 7, "REINDEX INDEX public.partial", "verify", "--table", name, "--heapallindexed")
	l.Expect(intact, 0, "keeps the alarm", "verify", "--table", name)
	l.AwaitOutput(intact, 7, "run REINDEX INDEX public.partial", "status", "--check")
	l.onSocket(intact, "REINDEX INDEX public.partial")
	l.AwaitOutput(intact, 0, "", "status", "--check")
	l.replicating(l.Hosts...)
}
