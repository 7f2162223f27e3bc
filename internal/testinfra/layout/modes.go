// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"maps"
	"path"
	"slices"
	"strings"
)

// Mode is one way to choose the primary, with the identifiers that only its own files may use.
type Mode struct {
	Names []string // identifiers, and names of methods that are called without arguments, as "name()"
	Files []string // path.Match patterns for the base names of its files
}

// ModeLeaks finds the identifiers of a mode outside the mode's own files. It checks the non-test files of
// the package in dir, except those that match a pattern in dispatch. It also reports an identifier that
// occurs nowhere, so that a renaming cannot switch the rule off.
func ModeLeaks(dir string, modes []Mode, dispatch []string, files []*File) []Finding {
	owner, used := map[string]*Mode{}, map[string]bool{}
	for i := range modes {
		for _, name := range modes[i].Names {
			owner[name] = &modes[i]
		}
	}
	var found []Finding
	for _, f := range files {
		if f.Dir() != dir || f.IsTest() {
			continue
		}
		matches := func(pattern string) bool {
			ok, err := path.Match(pattern, path.Base(f.Path))
			return ok && err == nil
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			name := nameOrCall(n)
			m := owner[name]
			used[name] = true
			if m != nil && !slices.ContainsFunc(m.Files, matches) && !slices.ContainsFunc(dispatch, matches) {
				found = append(found, Finding{f.pos(n.Pos()), "modes", name + " outside " + strings.Join(m.Files, ", "),
					"move the code there, or add a question that every mode answers to " + strings.Join(dispatch, " or ")})
			}
			return true
		})
	}
	for _, name := range slices.Sorted(maps.Keys(owner)) {
		if !used[name] {
			found = append(found, Finding{dir, "modes", "no identifier " + name, "correct the name in the test"})
		}
	}
	return found
}

// nameOrCall returns the name of an identifier, "name()" for a method call without arguments, or "".
func nameOrCall(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.CallExpr:
		if method, ok := n.Fun.(*ast.SelectorExpr); ok && len(n.Args) == 0 {
			return method.Sel.Name + "()"
		}
	}
	return ""
}
