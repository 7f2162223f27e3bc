// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// rootModule is the import path of the repository's root directory.
const rootModule = "github.com/gausskit/gausskit"

// suite is the tests of one package. Its directories are relative to the root.
type suite struct {
	dir, module string
	hasSeed     bool // the test program has the flag -seed
}

// test is a top-level test. A list can narrow it to one subtest, and give it flags.
type test struct {
	*suite
	name     string
	subtest  string
	flags    string
	line     string // of the list that names it
	serial   string // its part of the list, if that runs one process at a time
	long     bool   // its file has the build tag
	required bool   // a list names it, so it fails if it is skipped
}

// fullName returns the name of the test or of its subtest, as the test program prints it.
func (t test) fullName() string { return path.Join(t.name, t.subtest) }

func (t test) String() string { return strings.TrimSpace(t.dir + " " + t.fullName() + " " + t.flags) }

// findTests returns the tests of all modules. It reads the sources, so that only the packages with
// selected tests have to be built.
func findTests(root string) (tests []test, err error) {
	modules := map[string]string{".": "."}
	err = fs.WalkDir(os.DirFS(root), ".", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		hidden := dir != "." && strings.ContainsAny(d.Name()[:1], "._")
		if hidden || d.Name() == "testdata" || dir == "dist" {
			return fs.SkipDir
		}
		modules[dir] = modules[path.Dir(dir)]
		if _, err := os.Stat(filepath.Join(root, dir, "go.mod")); err == nil {
			modules[dir] = dir
		}
		found, err := (&suite{dir: dir, module: modules[dir]}).read(root)
		tests = append(tests, found...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("find the tests: %w", err)
	}
	return tests, nil
}

func (s *suite) read(root string) (tests []test, err error) {
	withLong := build.Default
	withLong.BuildTags = []string{"long"}
	pkg, err := withLong.ImportDir(filepath.Join(root, s.dir), 0)
	if _, empty := errors.AsType[*build.NoGoError](err); err != nil && !empty {
		return nil, err
	}
	testName, seedFlag := regexp.MustCompile(`^Test($|\P{Ll})`), regexp.MustCompile(`= flag\.\w+\("seed",`)
	for _, name := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		name = filepath.Join(pkg.Dir, name)
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		short, err := build.Default.MatchFile(pkg.Dir, filepath.Base(name))
		if err != nil {
			return nil, err
		}
		s.hasSeed = s.hasSeed || seedFlag.Match(text)
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Recv == nil && testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
				if t := (test{suite: s, name: f.Name.Name, long: !short}); !slices.Contains(tests, t) {
					tests = append(tests, t)
				}
			}
		}
	}
	return tests, nil
}
