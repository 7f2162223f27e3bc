// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// passes repeats the test behind a finding as a manager does.
func passes(t *testing.T, s *pgtest.Server, f *datacheck.Finding) bool {
	t.Helper()
	r := verify.Repeater{Connect: connector(s)}
	files, err := r.Files(t.Context(), *f)
	if testkit.Must(t, err); f.Files == "" {
		f.Files = files
	}
	report, err := r.Repeat(t.Context(), *f)
	return err == nil && len(report.Findings)+len(report.Skipped) == 0
}

func TestRepeatedTestPassesOnlyAfterARepair(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off")
	p := c.Primary
	all := []damage{{"changed", "", verify.RowsDiffer, changeValue}, {"disordered", "_pkey", verify.CorruptIndex, func(t testing.TB, path string) {
		editBlock(t, path, 5, func(page []byte) { binary.NativeEndian.PutUint32(tuple(page, 50)[8:], 1) })
	}}}
	all = append(all, physicalDamage()[:6]...)
	for _, d := range all {
		p.SQL(filledTable(d.table), "SELECT count(v) FROM "+d.table)
	}
	a := c.Standby("a", p)
	settle(c)
	plant(t, a, all)
	o := serve(t, c)
	o.Databases = []string{"postgres"}
	var records []datacheck.Finding
	found := check(t, o).Damage()
	wantDamage(t, found, "a", all)
	for _, f := range found {
		older := f.Record(false)
		if older.Files = ""; f.Part == "" { // the agent recognizes lost rows that an index has shown
			older.Evidence = datacheck.Stable
		}
		records = append(records, f.Record(false), older)
	}
	want := func(when string, repaired func(datacheck.Finding) bool) {
		settle(c)
		for i, f := range records {
			if got := passes(t, a, &records[i]); got != repaired(f) {
				t.Errorf("%s: the test passes: %t, for %s", when, got, f)
			}
		}
	}
	want("before a repair", func(datacheck.Finding) bool { return false })
	for _, d := range all {
		p.SQL("REINDEX TABLE "+d.table, "ALTER TABLE "+d.table+" RENAME TO "+d.table+"_renamed")
	}
	want("after REINDEX and a new name", func(f datacheck.Finding) bool { return f.Rebuildable })
	for _, d := range all {
		p.SQL("ALTER TABLE "+d.table+"_renamed RENAME TO "+d.table, "VACUUM FULL "+d.table)
	}
	p.SQL("DROP TABLE changed")
	want("after a rewrite", func(datacheck.Finding) bool { return true })
}

func TestMissingLibraryIsNoDamage(t *testing.T) {
	c := pgtest.New(t)
	p := c.Primary
	library := filepath.Join(p.DataDir, "late.so")
	p.SQL("CREATE EXTENSION seg", "CREATE TABLE ranges (s seg PRIMARY KEY); INSERT INTO ranges VALUES ('1 .. 2'), ('3 .. 4')",
		"UPDATE pg_proc SET probin = '"+library+"' WHERE probin LIKE '%seg'")
	o := serve(t, c)
	o.Databases = []string{"postgres"}
	records := []datacheck.Finding{{Object: datacheck.Object{Database: "postgres", Relation: "public.ranges"}}} // as an older release reports it
	for _, o.Quick = range []bool{true, false} {
		result := check(t, o)
		v := result.Verdict(o, result.Members[0], nil)
		if len(v.Findings) > 0 || len(v.Pending) != 1 || !strings.Contains(v.Pending[0].Cause, library) {
			t.Fatalf("quick %t: verdict %+v, want no damage and the missing library", o.Quick, v)
		}
		records = append(records, v.Pending...)
	}
	for _, installed := range []bool{false, true} {
		if installed {
			testkit.Must(t, os.Symlink(p.SQL("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")+"/seg.so", library))
		}
		for _, f := range records {
			if got := passes(t, p, &f); got != installed {
				t.Errorf("library installed: %t, but the test passes: %t, for %s", installed, got, f)
			}
		}
	}
}
