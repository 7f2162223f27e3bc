// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/token"
)

// maxOperands is the number of operands that a condition may have.
const maxOperands = 4

// LongConditions finds expressions that join more than four operands with && and ||. Operands in
// parentheses or under a negation count too. Test files are not checked.
func LongConditions(f *File) []Finding {
	var found []Finding
	for _, cond := range conditions(f) {
		if n := len(operands(cond)); n > maxOperands {
			found = append(found, Finding{f.pos(cond.Pos()), "operands", fmt.Sprintf("condition with %d operands", n),
				"name its parts with variables or methods, or use early returns"})
		}
	}
	return found
}

// MixedConditions finds conditions in which an && is an operand of || without parentheses. Test
// files are not checked.
func MixedConditions(f *File) []Finding {
	var found []Finding
	for _, cond := range conditions(f) {
		if mixed(cond) {
			found = append(found, Finding{f.pos(cond.Pos()), "parentheses", "&& and || without parentheses", "write (a && b) || c"})
		}
	}
	return found
}

// conditions returns the outermost && and || expressions of f. An expression nested in an operand,
// such as in a call argument, counts as a separate condition.
func conditions(f *File) []*ast.BinaryExpr {
	if f.IsTest() {
		return nil
	}
	var all []*ast.BinaryExpr
	var visit func(ast.Node) bool
	visit = func(n ast.Node) bool {
		cond, ok := n.(*ast.BinaryExpr)
		if !ok || !isLogical(cond) {
			return true
		}
		all = append(all, cond)
		for _, operand := range operands(cond) {
			ast.Inspect(operand, visit)
		}
		return false
	}
	ast.Inspect(f.AST, visit)
	return all
}

func isLogical(e *ast.BinaryExpr) bool { return e.Op == token.LAND || e.Op == token.LOR }

// logical returns e as an && or || expression, ignoring parentheses and negations. It returns nil
// for any other expression.
func logical(e ast.Expr) *ast.BinaryExpr {
	switch e := ast.Unparen(e).(type) {
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return logical(e.X)
		}
	case *ast.BinaryExpr:
		if isLogical(e) {
			return e
		}
	}
	return nil
}

func operands(e ast.Expr) []ast.Expr {
	if cond := logical(e); cond != nil {
		return append(operands(cond.X), operands(cond.Y)...)
	}
	return []ast.Expr{e}
}

func mixed(e ast.Expr) bool {
	cond := logical(e)
	if cond == nil {
		return false
	}
	for _, side := range []ast.Expr{cond.X, cond.Y} {
		if inner, ok := side.(*ast.BinaryExpr); ok && cond.Op == token.LOR && inner.Op == token.LAND {
			return true
		}
	}
	return mixed(cond.X) || mixed(cond.Y)
}
