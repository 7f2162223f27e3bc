// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/command"
)

// catalogs is a stand-in for a server. TestUpgradeOpenGaussCatalogs in test/hosts runs the SQL on real releases.
type catalogs struct {
	databases []string
	comments  map[string]string
	ran       []string
	rebuilt   []string
	dolphin   string // the database that has the extension
	during    func(database string) error
}

func (c *catalogs) query(_ context.Context, database, sql string) (rows [][]string, err error) {
	switch {
	case sql == commentQuery:
		rows = [][]string{{c.comments[database]}}
	case sql == dependentsQuery && database == "orders":
		rows = [][]string{{"information_schema.tables", "view app.report"}, {"pg_catalog.pg_tables", "view app.sizes"}}
	case sql == dolphinQuery && database == c.dolphin:
		rows = [][]string{{"2.0"}}
	case sql == filesQuery:
		rows = [][]string{{"lib/postgresql/postgis*"}}
	case strings.Contains(sql, "FROM pg_database"):
		for _, name := range c.databases {
			rows = append(rows, []string{name, name})
		}
	case c.comments[database] == patchSpan().comment(converted): // a landmark
		rows = [][]string{{"1"}}
	}
	return rows, nil
}

func (c *catalogs) gsql(_ context.Context, database string, working int, input []byte) (command.Output, error) {
	if string(input) == rebuildIndex {
		c.rebuilt = append(c.rebuilt, database)
		return command.Output{}, nil
	}
	if c.during != nil {
		if err := c.during(database); err != nil {
			return command.Output{Stdout: []byte("gausskit:a.sql\ngausskit:b.sql\n"), Stderr: []byte("gsql:<stdin>:9: ERROR:  Lock wait timeout\n")}, err
		}
	}
	c.ran = append(c.ran, fmt.Sprint(database, "@", working))
	c.comments[database] = string(regexp.MustCompile(`pg_class IS '(.*)'`).FindSubmatch(input)[1])
	return command.Output{}, nil
}

func newCatalogs() (*catalogs, Server) {
	c := &catalogs{databases: []string{"postgres", "orders"}, comments: map[string]string{}}
	return c, Server{Query: c.query, Gsql: c.gsql, Log: zap.NewNop()}
}

func TestEachDatabaseRunsItsScriptsOnce(t *testing.T) {
	c, v := newCatalogs()
	home := install(t, release(852, 856, 862))
	run := func(a Action, span Span, want string) {
		t.Helper()
		c.ran = nil
		err := v.Run(t.Context(), permit(), Request{Action: a, Span: span}, home)
		if got := fmt.Sprint(c.ran, err); got != want {
			t.Errorf("%s gives %s, want %s", a, got, want)
		}
	}
	run(Prepare, patchSpan(), "[postgres@92848 orders@92848] <nil>")
	if got := fmt.Sprint(c.rebuilt); got != "[postgres orders]" {
		t.Errorf("the index was rebuilt in %s, want both databases", got)
	}
	c.during = func(database string) error { return map[string]error{"orders": errors.New("exit 3")}[database] }
	run(Convert, patchSpan(), `[postgres@92848] database "orders": Lock wait timeout (exit 3, at or after b.sql)`)
	run(Prepare, patchSpan(), "[] <nil>")
	run(Unconvert, patchSpan(), "[postgres@92848] <nil>")
	c.during = func(string) error { c.databases = []string{"postgres", "orders", "late"}; return nil }
	run(Convert, patchSpan(), "[postgres@92848 orders@92848 late@92848] <nil>")
	run(Convert, patchSpan(), "[] <nil>")

	c.comments["orders"] = ""
	current := Span{92862, 92862}
	if got, err := v.Outdated(t.Context(), current, home); fmt.Sprint(got) != "[orders]" || !strings.Contains(fmt.Sprint(err), "app.report") {
		t.Errorf("Outdated = %v, %v; want orders, and the view that blocks its repair", got, err)
	}
	run(Repair, current, "[orders@92848] <nil>")
	run(Repair, current, "[] <nil>")
}

func TestSuccessOfGsqlIsNotTrusted(t *testing.T) {
	_, v := newCatalogs()
	v.Gsql = func(context.Context, string, int, []byte) (command.Output, error) { return command.Output{}, nil }
	if err := v.Run(t.Context(), permit(), Request{Action: Prepare, Span: patchSpan()}, install(t, release(852, 856, 862))); err == nil {
		t.Error("Run succeeded although no transaction was committed")
	}
}

func TestPreflight(t *testing.T) {
	_, v := newCatalogs()
	next := install(t, release(852, 856, 862))
	scripts, err := Load(next, patchSpan())
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(v.CheckObjects(t.Context(), scripts)); !strings.Contains(got, "app.report") || strings.Contains(got, "app.sizes") {
		t.Errorf("CheckObjects = %s, want only app.report", got)
	}
	old := install(t, fstest.MapFS{"bin/subscription.key.rand": {}, "lib/postgresql/postgis.so": {}, "lib/postgresql/unused.so": {}})
	const want = "lacks bin/subscription.key.rand, lib/postgresql/postgis.so;"
	if err := v.CheckFiles(t.Context(), old, next); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("CheckFiles = %v, want an error with %q", err, want)
	}
}

func TestKeysAreComparedByContent(t *testing.T) {
	_, v := newCatalogs()
	withKey := func(text string) string {
		return install(t, fstest.MapFS{"bin/subscription.key.rand": {Data: []byte(text)}})
	}
	if err := v.CheckFiles(t.Context(), withKey("old"), withKey("new")); !strings.Contains(fmt.Sprint(err), "cannot decrypt") {
		t.Errorf("CheckFiles with another key = %v, want a refusal", err)
	}
	if err := v.CheckFiles(t.Context(), withKey("old"), withKey("old")); err != nil {
		t.Errorf("CheckFiles with the same key: %v", err)
	}
}

func TestUpdateOfDolphinIsRefused(t *testing.T) {
	c, v := newCatalogs()
	c.databases, c.dolphin = []string{"postgres", "shop"}, "shop"
	check := func(text string) error {
		scripts := &Scripts{Span: patchSpan(), list: []script{{text: text}}}
		return v.CheckObjects(t.Context(), scripts)
	}
	const update = "ALTER EXTENSION dolphin UPDATE TO '3.0';"
	if err := check(update); !strings.Contains(fmt.Sprint(err), `"shop": the scripts would update the extension dolphin 2.0`) {
		t.Errorf("CheckObjects = %v, want a refusal for shop", err)
	}
	if err := check("SELECT 1"); err != nil {
		t.Errorf("CheckObjects with scripts that leave dolphin alone: %v", err)
	}
	c.comments["shop"] = patchSpan().comment(prepared)
	if err := check(update); err != nil {
		t.Errorf("CheckObjects in an upgrade that has begun: %v", err)
	}
}

func TestConversionTo70IsChecked(t *testing.T) {
	_, v := newCatalogs()
	err := v.Run(t.Context(), permit(), Request{Action: Convert, Span: Span{92974, 93042}}, install(t, release(1042)))
	if !strings.Contains(fmt.Sprint(err), "did not create the objects") {
		t.Errorf("Run with scripts that create nothing = %v, want an error", err)
	}
}

func permit() custody.Permit {
	return custody.Judge(custody.Upgrade, custody.Facts{Consent: true}).Permit
}

func TestScriptsNeedAPermit(t *testing.T) {
	v := Server{Query: func(_ context.Context, _, sql string) ([][]string, error) {
		t.Errorf("%q was run without a permit", sql)
		return nil, io.EOF
	}}
	if v.Run(t.Context(), custody.Permit{}, Request{Action: Convert}, "") == nil {
		t.Error("Run succeeded without a permit")
	}
}
