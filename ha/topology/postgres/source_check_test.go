// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The new primary has lost files that only the old primary still has.
func TestIncompleteSourceIsNotCopied(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT generate_series(1, 1000) AS n", `CREATE DATABASE "odd 'name"`, "CREATE DATABASE closed",
		"CREATE UNLOGGED TABLE scratch ()", "CREATE TABLE parted (n int) PARTITION BY RANGE (n)")
	s1 := l.Standby("s1", p)
	testkit.Must(l.t, os.WriteFile(s1.DataDir+"/pg_hba.conf", []byte("host closed all all reject\nhost all,replication all all scram-sha-256\n"), 0o600))
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_reload_conf()", "SELECT pg_promote()", "CHECKPOINT")
	p.SQL("INSERT INTO t VALUES (1)")
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))

	directoryOf := func(database string) string {
		return s1.DataDir + "/base/" + s1.SQL("SELECT oid FROM pg_database WHERE datname = $$"+database+"$$")
	}
	losses := map[string]string{ // the path of each object
		"the tablespace space":                       s1.TablespaceDir() + "/" + l.onlyEntry(s1.TablespaceDir()),
		"the database closed":                        directoryOf("closed"),
		"public.spaced in the database postgres":     s1.DataDir + "/" + s1.SQL("SELECT pg_relation_filepath('spaced')"),
		`pg_largeobject in the database "odd 'name"`: directoryOf("odd 'name") + "/2613",
	}
	operations := map[string]func(context.Context, topology.Member, topology.Member) error{"rejoin": l.driver.Rejoin, "rebuild": l.driver.Rebuild}
	refused := func(member *pgtest.Server, object, path string) {
		t.Helper()
		testkit.Must(l.t, os.Rename(path, s1.DataDir+"-lost"))
		for name, operation := range operations {
			if err := operation(l.ctx(), l.member(member), l.member(s1)); err == nil || errors.Is(err, topology.ErrNeedsRebuild) || !strings.Contains(err.Error(), object) {
				t.Fatalf("without %s, the %s returned %v, want a refusal that names %s", path, name, err, object)
			}
		}
		testkit.Must(l.t, os.Rename(s1.DataDir+"-lost", path))
	}
	for object, path := range losses {
		refused(p, object, path)
		l.wantSQL(p, "SELECT count(*) FROM spaced", "1000")
	}
	p.Kill()
	refused(p, "the tablespace space", losses["the tablespace space"])

	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	p.Await("SELECT count(*) FROM t", "0")
	l.wantSQL(p, "SELECT count(*) FROM spaced", "1000")
}

func (l *lab) onlyEntry(dir string) string {
	l.t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 {
		l.t.Fatalf("%s holds %v (%v), want one entry", dir, entries, err)
	}
	return entries[0].Name()
}
