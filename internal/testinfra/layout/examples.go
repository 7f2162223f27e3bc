// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/doc"
	"slices"
	"strings"
)

// Examples finds the packages that users can import but that have no godoc example with checked
// output. The packages in needServer need only an example that compiles. A package that declares no
// function has nothing to demonstrate.
func Examples(files []*File, needServer []string) []Finding {
	has, checked := map[string]bool{}, map[string]bool{}
	for _, f := range files {
		if !f.IsTest() {
			continue
		}
		for _, e := range doc.Examples(f.AST) {
			has[f.Dir()] = true
			checked[f.Dir()] = checked[f.Dir()] || e.Output != ""
		}
	}
	var found []Finding
	seen := map[string]bool{}
	for _, f := range files {
		dir := f.Dir()
		if seen[dir] || !declaresPublicFunction(f) {
			continue
		}
		seen[dir] = true
		switch {
		case !has[dir]:
			found = append(found, Finding{f.pos(f.AST.Package), "example", dir + " has no example", "show the package's main job in example_test.go"})
		case !checked[dir] && !slices.Contains(needServer, dir):
			found = append(found, Finding{f.pos(f.AST.Package), "example", dir + " has no example with checked output",
				"add an Output comment, or list the package as needing a server"})
		}
	}
	return found
}

func declaresPublicFunction(f *File) bool {
	if f.IsTest() || f.IsMain() || slices.Contains(strings.Split(f.Dir(), "/"), "internal") {
		return false
	}
	return slices.ContainsFunc(f.AST.Decls, func(d ast.Decl) bool {
		fn, ok := d.(*ast.FuncDecl)
		return ok && fn.Name.IsExported()
	})
}
