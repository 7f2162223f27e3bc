// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package verify_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestOutdatedFileIsNotSentToTheStandbys puts back older files on the primary. Their rows have no hint bits, so
// reading them would log the pages.
func TestOutdatedFileIsNotSentToTheStandbys(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off", "wal_log_hints = on")
	p := c.Primary
	a := c.Standby("a", p, "wal_retrieve_retry_interval = 2s")
	p.SQL("CREATE TABLE small AS SELECT generate_series(1, 50) n", "CREATE TABLE large AS SELECT generate_series(1, 50000) n",
		"CREATE TABLE untouched AS SELECT generate_series(1, 50) n", "CHECKPOINT")
	var all []damage
	for _, table := range []string{"small", "large"} {
		old, err := os.ReadFile(fileOf(p, table))
		testkit.Must(t, err)
		all = append(all, damage{table, "", verify.OutdatedPage, func(t testing.TB, path string) { edit(t, path, func([]byte) []byte { return old }) }})
		p.SQL("INSERT INTO " + table + " SELECT generate_series(1, 50)")
	}
	o := serve(t, c)
	settle(c)
	plant(t, p, all) // the standby has the newer pages only in its cache, and has yet to reconnect

	for _, o.Quick = range []bool{true, false} {
		result := check(t, o)
		wantDamage(t, result.Findings, "p", all)
		if len(result.Findings) == 0 || !strings.Contains(result.Findings[0].Fix, "switchover a") || result.Members[1].Complete {
			t.Errorf("findings %+v and members %v, want a switchover as the fix, and no complete member", result.Findings, result.Members)
		}
		settle(c)
		if rows := a.SQL("SELECT (SELECT count(*) FROM small) || ' ' || (SELECT count(*) FROM large)"); rows != "100 50050" {
			t.Fatalf("rows on the standby after the check = %s, want 100 50050", rows)
		}
	}
	o.Databases, o.Tables = []string{"postgres"}, []string{"untouched"}
	if result := check(t, o); len(result.Findings) > 0 || !result.Members[0].Complete {
		t.Errorf("check of another table: findings %v and members %v, want a complete check without findings", result.Findings, result.Members)
	}
}

// TestShortFileIsFoundByTwoStandbys cuts tables between pages. They have no index and no visibility map, so the
// primary cannot notice that by itself.
func TestShortFileIsFoundByTwoStandbys(t *testing.T) {
	c := pgtest.New(t, "autovacuum = off")
	p := c.Primary
	a, b := c.Standby("a", p), c.Standby("b", p)
	for _, table := range []string{"cut", "emptied", "vacuumed"} {
		p.SQL("CREATE TABLE " + table + " AS SELECT generate_series(1, 20000) n")
	}
	p.SQL("CHECKPOINT")
	o := serve(t, c)
	settle(c)
	cutTo := func(blocks int64) func(testing.TB, string) {
		return func(t testing.TB, path string) { testkit.Must(t, os.Truncate(path, blocks*8192)) }
	}
	all := []damage{{"cut", "", verify.TruncatedFile, cutTo(50)}, {"emptied", "", verify.TruncatedFile, cutTo(0)}}
	plant(t, p, all)
	settle(c)
	for _, o.Quick = range []bool{true, false} {
		o.PagesOnly = !o.Quick
		result := check(t, o)
		wantDamage(t, result.Findings, "p", all)
		if v := result.Verdict(o, result.Members[0], nil); len(v.Findings) != 2 || !v.Findings[0].Needs.Comparison {
			t.Errorf("verdict %+v, want two findings that only a comparison clears", v)
		}
	}

	alone := o
	alone.Standbys = []string{"a"}
	if found := check(t, alone).Damage(); len(found) > 0 {
		t.Errorf("with one standby: found %v, want nothing", found)
	}

	a.SQL("SELECT pg_wal_replay_pause()")
	b.SQL("SELECT pg_wal_replay_pause()")
	p.SQL("DELETE FROM vacuumed WHERE n > 100", "VACUUM vacuumed")
	o.Databases, o.Tables = []string{"postgres"}, []string{"vacuumed"}
	if found := check(t, o).Damage(); len(found) > 0 {
		t.Errorf("with a VACUUM that the standbys have not replayed: found %v, want nothing", found)
	}
}
