// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"strings"
)

// Exposed finds types of internal packages in a package's public API: in function and method
// signatures, fields and type definitions. Users can neither name such a type nor read its
// documentation. An exported alias solves this, provided that its comment describes the type's
// content.
func Exposed(f *File) []Finding {
	if f.IsTest() || f.IsMain() || strings.Contains("/"+f.Path, "/internal/") {
		return nil
	}
	internal := map[string]bool{} // keyed by the name under which this file imports the package
	for p := range f.imports() {
		if strings.Contains("/"+p+"/", "/internal/") {
			internal[f.localName(p)] = true
		}
	}
	var found []Finding
	look := func(what string, t ast.Node) {
		ast.Inspect(t, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.StructType:
				// Only exported fields are visible.
				for _, x := range n.Fields.List {
					for _, name := range x.Names {
						if name.IsExported() {
							found = append(found, exposedIn(f, what+"."+name.Name, x.Type, internal)...)
						}
					}
				}
				return false
			case *ast.SelectorExpr:
				found = append(found, exposedIn(f, what, n, internal)...)
				return false
			}
			return true
		})
	}
	for _, d := range f.AST.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Name.IsExported() && receiverExported(d) {
				look("func "+d.Name.Name, d.Type)
			}
		case *ast.GenDecl:
			for _, s := range d.Specs {
				if s, ok := s.(*ast.TypeSpec); ok && s.Name.IsExported() && !s.Assign.IsValid() {
					look("type "+s.Name.Name, s.Type)
				}
			}
		}
	}
	return found
}

func exposedIn(f *File, what string, t ast.Node, internal map[string]bool) []Finding {
	var found []Finding
	ast.Inspect(t, func(n ast.Node) bool {
		if e, ok := n.(*ast.SelectorExpr); ok {
			if id, ok := e.X.(*ast.Ident); ok && internal[id.Name] {
				found = append(found, Finding{f.pos(e.Pos()), "exposed", what + " shows " + id.Name + "." + e.Sel.Name,
					"use a type of this package, or one that users can name"})
			}
		}
		return true
	})
	return found
}
