// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// Questions finds predicates with side effects: methods that return a bool and modify what their
// receiver or an argument points to, directly or through calls. Such a method makes the order of
// operands in a condition significant. Questions checks the package in dir. The "free" argument
// lists exempt methods in the form Type.method.
func Questions(module, dir string, files []*File, free ...string) []Finding {
	p := analyse(module, files, dir)
	why := map[*function]string{} // each function's side effect
	for _, f := range p.functions {
		if !slices.Contains(free, f.name()) {
			if what := p.writes(f); what != "" {
				why[f] = "changes " + what
			}
		}
	}
	for again := true; again; {
		again = false
		for _, f := range p.functions {
			if why[f] != "" || slices.Contains(free, f.name()) {
				continue
			}
			for _, o := range f.calls {
				if why[o] != "" {
					why[f], again = "calls "+o.name()+", which "+why[o], true
					break
				}
			}
		}
	}
	var found []Finding
	for _, f := range p.functions {
		if f.file.Dir() == dir && f.decl.Recv != nil && isQuestion(f.decl) && why[f] != "" {
			found = append(found, Finding{f.file.pos(f.decl.Pos()), "questions", f.name() + " is a question and " + why[f],
				"let it only answer, and do what is to be done in a method that has no answer"})
		}
	}
	return found
}

// isQuestion reports whether the first result is a bool.
func isQuestion(d *ast.FuncDecl) bool {
	if d.Type.Results == nil {
		return false
	}
	for _, r := range d.Type.Results.List {
		if id, ok := r.Type.(*ast.Ident); ok && id.Name == "bool" {
			return true
		}
	}
	return false
}

// writes describes how f modifies non-local state. It returns "" if f modifies none.
func (p *program) writes(f *function) string {
	own := p.own(f.decl)
	what := ""
	see := func(e ast.Expr) {
		if what == "" && p.outlives(e, own) {
			what = types.ExprString(e)
		}
	}
	ast.Inspect(f.decl.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if n.Tok != token.DEFINE {
				for _, e := range n.Lhs {
					see(e)
				}
			}
		case *ast.IncDecStmt:
			see(n.X)
		}
		return true
	})
	return what
}

// own returns the variables that point to memory allocated by the function itself.
func (p *program) own(d *ast.FuncDecl) map[types.Object]bool {
	own := map[types.Object]bool{}
	ast.Inspect(d.Body, func(n ast.Node) bool {
		a, ok := n.(*ast.AssignStmt)
		if !ok || a.Tok != token.DEFINE || len(a.Lhs) != len(a.Rhs) {
			return true
		}
		for i, e := range a.Lhs {
			if id, ok := e.(*ast.Ident); ok && p.fresh(a.Rhs[i], own) {
				own[p.info.Defs[id]] = true
			}
		}
		return true
	})
	return own
}

// fresh reports whether an expression allocates a value or points to a new one.
func (p *program) fresh(e ast.Expr, own map[types.Object]bool) bool {
	switch e := e.(type) {
	case *ast.CompositeLit:
		return true
	case *ast.CallExpr:
		id, ok := e.Fun.(*ast.Ident)
		return ok && (id.Name == "new" || id.Name == "make")
	case *ast.UnaryExpr:
		return e.Op == token.AND && !p.outlives(e.X, own)
	}
	return false
}

// outlives reports whether e refers to memory that outlives the function, that is, memory reached
// through a pointer, slice or map that the function did not create.
func (p *program) outlives(e ast.Expr, own map[types.Object]bool) bool {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return p.outlives(e.X, own)
	case *ast.StarExpr:
		return p.shared(e.X, own)
	case *ast.SelectorExpr:
		if p.isA(e.X, func(t types.Type) bool { _, ok := t.(*types.Pointer); return ok }) {
			return p.shared(e.X, own)
		}
		if s := p.info.Selections[e]; s != nil && s.Indirect() {
			return true // the field is reached through an embedded pointer
		}
		return p.outlives(e.X, own)
	case *ast.IndexExpr:
		if p.isA(e.X, func(t types.Type) bool { _, ok := t.(*types.Array); return ok }) {
			return p.outlives(e.X, own)
		}
		return p.shared(e.X, own)
	}
	return false
}

// shared reports whether e is a pointer, slice or map that was created outside the function being
// checked.
func (p *program) shared(e ast.Expr, own map[types.Object]bool) bool {
	if id, ok := e.(*ast.Ident); ok {
		return !own[p.info.Uses[id]]
	}
	return true
}

func (p *program) isA(e ast.Expr, is func(types.Type) bool) bool {
	t := p.info.Types[e].Type
	return t != nil && is(t.Underlying())
}
