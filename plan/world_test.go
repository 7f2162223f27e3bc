// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
)

const password = "Gauss@1234"

// programs holds the programs of the sample plan. "make-db" must not run twice: like gs_initdb it
// needs an empty directory, and it can leave partial results.
var programs = map[string]string{
	"make-db": `#!/bin/sh
set -eu
[ ! -e "$1" ] || { echo "make-db: $1 exists" >&2; exit 1; }
mkdir "$1"
for o; do case $o in --pwfile=*) sum=$(cksum <"${o#--pwfile=}") ;; esac; done
echo "password $sum" >"$1/secret"
printf '#port = 1\nkeep = me\n' >"$1/conf"
touch "$1/made"
`,
	"serve": `#!/bin/sh
echo "serving $1"
touch "$1/up"
`,
	"ask-state": `#!/bin/sh
[ -e "$1/up" ] || { echo "state: down"; exit 3; }
echo "state: open"
`,
	"count": `#!/bin/sh
echo once >>"$1"
`,
}

// sample returns a plan that works inside dir and uses every kind of operation and check.
func sample(t testing.TB, dir string) plan.Plan {
	t.Helper()
	bin := filepath.Join(dir, "bin")
	if err := os.MkdirAll(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range programs {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return sampleAt(dir)
}

func sampleAt(dir string) plan.Plan {
	env := []string{"PATH=" + filepath.Join(dir, "bin") + ":/usr/bin:/bin", "GREETING=it's $HOME"}
	db := filepath.Join(dir, "data/db")
	isOpen := plan.Prints{Args: []string{"ask-state", db}, Has: []string{"state: open"}, Lacks: []string{"failed"}}
	return plan.Plan{
		Name:  "a sample",
		Notes: []string{"it's for tests"},
		Steps: []plan.Step{
			{Name: "directories", Why: "nothing works without", Do: []plan.Op{
				plan.Dir{Path: filepath.Join(dir, "data"), Perm: 0o700},
				plan.Dir{Path: filepath.Join(dir, "log"), Perm: 0o750},
			}, After: []plan.Check{
				{What: "data is there", Look: plan.Exists{Path: filepath.Join(dir, "data")}},
				{What: "log is there", Look: plan.Exists{Path: filepath.Join(dir, "log")}},
			}, Undo: []plan.Op{plan.Run{Args: []string{"rm", "-rf", filepath.Join(dir, "data"), filepath.Join(dir, "log")}}}},
			{Name: "files", Host: "n1", Env: env, Do: []plan.Op{
				plan.File{Path: filepath.Join(dir, "data/a b's.ini"), Perm: 0o600, Text: "x = 'y'\nTEXT\n$HOME `id` \\\n"},
				plan.File{Path: filepath.Join(dir, "data/empty"), Perm: 0o644},
			}, Undo: []plan.Op{plan.Run{Args: []string{"rm", "-f", filepath.Join(dir, "data/a b's.ini"), filepath.Join(dir, "data/empty")}}}},
			{
				Name: "database", Host: "n1", Env: env,
				Before: []plan.Check{{What: "there is no database", Look: plan.Missing{Path: db}}},
				Do:     []plan.Op{plan.Run{Args: []string{"make-db", db, "--name=it's"}, Secret: "first-password", SecretOption: "--pwfile="}},
				After:  []plan.Check{{What: "it is made", Look: plan.Exists{Path: filepath.Join(db, "made")}}},
				Undo:   []plan.Op{plan.Run{Args: []string{"rm", "-rf", db}}},
				Again:  plan.AgainUndo,
			},
			{Name: "settings", Host: "n1", Env: env, Do: []plan.Op{plan.Edit{
				Path: filepath.Join(db, "conf"), What: "set port",
				Change: func(text string) (string, error) { return strings.Replace(text, "#port = 1\n", "port = 2\n", 1), nil },
				Shell:  `sed 's/^#port = 1$/port = 2/' "$1"`,
			}}},
			{
				Name: "server", Host: "n2", Env: env,
				Before: []plan.Check{{What: "the database is made", Look: plan.Exists{Path: filepath.Join(db, "made")}}},
				Do:     []plan.Op{plan.Start{Args: []string{"serve", db}, Log: filepath.Join(dir, "log/server.log")}},
				After:  []plan.Check{{What: "it is open", Look: isOpen, Within: 3 * time.Second}},
				Undo:   []plan.Op{plan.Run{Args: []string{"rm", "-f", filepath.Join(db, "up")}}},
			},
			{
				Name: "count", Env: env, Again: plan.AgainAsk,
				Do:    []plan.Op{plan.Ask{Question: "is it turned?"}, plan.Run{Args: []string{"count", filepath.Join(dir, "data/count")}, Exit: []int{0, 4}}},
				After: []plan.Check{{What: "it was counted", Look: plan.Exists{Path: filepath.Join(dir, "data/count")}}},
			},
		},
	}
}

// runner returns a runner that confirms every question. It runs steps on this machine unless
// another executor is given.
func runner(p plan.Plan, store plan.Store, other ...plan.Executor) *plan.Runner {
	var exec plan.Executor = plan.Local{AnyHost: true}
	if len(other) > 0 {
		exec = other[0]
	}
	return &plan.Runner{
		Plan: p, Exec: exec, Store: store, Poll: 20 * time.Millisecond,
		Secret:  func(context.Context, string) (string, error) { return password, nil },
		Confirm: func(context.Context, string) (bool, error) { return true, nil },
	}
}

// tree returns every file below dir with its permissions and content.
func tree(t testing.TB, dir string) string {
	t.Helper()
	var b strings.Builder
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if path == filepath.Join(dir, "bin") {
			return fs.SkipDir
		}
		rel, _ := filepath.Rel(dir, path)
		info, err := d.Info()
		if err != nil {
			return err
		}
		b.WriteString(info.Mode().String() + " " + rel)
		if !d.IsDir() {
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			b.WriteString(": " + strings.ReplaceAll(string(text), dir, "DIR"))
		}
		b.WriteString("\n")
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// want returns the tree that the sample plan creates.
func want(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	if err := runner(sample(t, dir), new(plan.MemoryStore)).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return tree(t, dir)
}
