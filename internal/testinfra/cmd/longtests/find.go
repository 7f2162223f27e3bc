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

// test is a top-level test.
type test struct {
	*suite
	name string
}

func (t test) String() string { return t.dir + " " + t.name }

// passedLine returns the test's line in the file of -passed.
func (t test) passedLine() string { return path.Join(rootModule, t.dir) + " " + t.name + "\n" }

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
	pkg, err := build.ImportDir(filepath.Join(root, s.dir), 0)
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
		s.hasSeed = s.hasSeed || seedFlag.Match(text)
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Recv == nil && testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
				if t := (test{s, f.Name.Name}); !slices.Contains(tests, t) {
					tests = append(tests, t)
				}
			}
		}
	}
	return tests, nil
}
