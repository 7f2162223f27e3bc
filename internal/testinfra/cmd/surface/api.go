// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/ast"
	"io/fs"
	"slices"
)

// exportedNames lists each exported constant, variable, function, type, field and method of the
// public packages, sorted.
func exportedNames(tree fs.FS) (lines []string, err error) {
	err = eachPublicFile(tree, func(pkg string, file *ast.File) {
		if file.Name.Name == "main" {
			return
		}
		for _, decl := range file.Decls {
			for _, name := range declaredNames(decl) {
				lines = append(lines, pkg+"."+name)
			}
		}
	})
	slices.Sort(lines)
	return slices.Compact(lines), err
}

// declaredNames returns the exported names of a declaration, in the form Name or Type.Member.
func declaredNames(decl ast.Decl) (names []string) {
	add := func(prefix string, idents ...*ast.Ident) {
		for _, ident := range idents {
			if ident.IsExported() {
				names = append(names, prefix+ident.Name)
			}
		}
	}
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		if decl.Recv == nil {
			add("", decl.Name)
		} else if receiver := typeName(decl.Recv.List[0].Type); receiver.IsExported() {
			add(receiver.Name+".", decl.Name)
		}
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.ValueSpec:
				add("", spec.Names...)
			case *ast.TypeSpec:
				if spec.Name.IsExported() {
					add("", spec.Name)
					add(spec.Name.Name+".", members(spec.Type)...)
				}
			}
		}
	}
	return names
}

// members returns the fields of a struct, or the methods of an interface.
func members(typ ast.Expr) (names []*ast.Ident) {
	var list []*ast.Field
	switch typ := typ.(type) {
	case *ast.StructType:
		list = typ.Fields.List
	case *ast.InterfaceType:
		list = typ.Methods.List
	}
	for _, field := range list {
		names = append(names, field.Names...)
		if len(field.Names) == 0 {
			names = append(names, typeName(field.Type))
		}
	}
	return names
}

// typeName returns the name of a receiver or an embedded type.
func typeName(typ ast.Expr) *ast.Ident {
	switch typ := typ.(type) {
	case *ast.Ident:
		return typ
	case *ast.SelectorExpr:
		return typ.Sel
	case *ast.StarExpr:
		return typeName(typ.X)
	case *ast.IndexExpr:
		return typeName(typ.X)
	case *ast.IndexListExpr:
		return typeName(typ.X)
	}
	return ast.NewIdent("_") // a type constraint
}
