// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
)

// maxWriters is the number of files that may assign one field.
const maxWriters = 2

// FieldWriters finds the fields of a struct that are assigned in more than two files of the package
// in dir. Taking a field's address counts as an assignment, unless the field is a struct or an
// array. Such fields only group state, and their elements are not checked. The findings are keyed
// by field name.
func FieldWriters(module, dir, typeName string, files []*File) map[string][]Finding {
	p := analyse(module, files, dir)
	fields := p.structOf(dir, typeName)
	if fields == nil {
		return map[string][]Finding{typeName: {{dir, "writers", "no struct " + typeName, "correct the name in the test"}}}
	}
	writers := map[types.Object][]string{}
	for _, f := range p.dirs[dir] {
		ast.Inspect(f.AST, func(n ast.Node) bool {
			for _, target := range p.assigned(n) {
				if sel, ok := ast.Unparen(target).(*ast.SelectorExpr); ok {
					field := p.info.Uses[sel.Sel]
					writers[field] = append(writers[field], path.Base(f.Path))
				}
			}
			return true
		})
	}
	found := map[string][]Finding{}
	for field := range fields.Fields() {
		names := slices.Compact(slices.Sorted(slices.Values(writers[field])))
		for _, name := range names[min(maxWriters, len(names)):] {
			found[field.Name()] = append(found[field.Name()], Finding{path.Join(dir, name), "writers",
				fmt.Sprintf("%s.%s is assigned in %s", typeName, field.Name(), strings.Join(names, ", ")),
				"change the field through a named method in the file that owns it"})
		}
	}
	return found
}

// structOf returns the named struct type of the package in dir, or nil.
func (p *program) structOf(dir, typeName string) *types.Struct {
	if p.done[dir] == nil {
		return nil
	}
	obj := p.done[dir].Scope().Lookup(typeName)
	if obj == nil {
		return nil
	}
	s, _ := obj.Type().Underlying().(*types.Struct)
	return s
}

// assigned returns the expressions that n assigns to, or exposes to assignment by taking their
// address.
func (p *program) assigned(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		return n.Lhs
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.AND && !p.isA(n.X, isGroup) {
			return []ast.Expr{n.X}
		}
	}
	return nil
}

func isGroup(t types.Type) bool {
	switch t.(type) {
	case *types.Struct, *types.Array:
		return true
	}
	return false
}
