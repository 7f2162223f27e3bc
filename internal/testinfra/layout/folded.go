// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
)

// FoldedStatements finds statements with several effects: an if or switch that begins with a side
// effect, and an assignment of three or more separate values. Test files are not checked.
func FoldedStatements(f *File) []Finding {
	if f.IsTest() || ast.IsGenerated(f.AST) {
		return nil
	}
	var found []Finding
	checkHeader := func(keyword string, init ast.Stmt, user ast.Node) {
		if init != nil && !onlyProvides(init, user) {
			found = append(found, Finding{f.pos(init.Pos()), "folded", keyword + " begins with a side effect", "move that statement to a line of its own"})
		}
	}
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			checkHeader("if", n.Init, n.Cond)
		case *ast.SwitchStmt:
			checkHeader("switch", n.Init, n)
		case *ast.AssignStmt:
			if len(n.Rhs) >= 3 {
				found = append(found, Finding{f.pos(n.Pos()), "folded", fmt.Sprintf("assignment of %d values", len(n.Rhs)), "assign one on each line"})
			}
		}
		return true
	})
	return found
}

// onlyProvides reports whether a statement declares variables, or assigns one result that user tests, as in "err = f(); err != nil".
func onlyProvides(init ast.Stmt, user ast.Node) bool {
	assign, ok := init.(*ast.AssignStmt)
	switch {
	case !ok:
		return false
	case assign.Tok == token.DEFINE:
		return true
	case assign.Tok != token.ASSIGN || len(assign.Rhs) > 1:
		return false
	}
	for n := range ast.Preorder(user) {
		used, ok := n.(*ast.Ident)
		if !ok || used.Pos() < init.End() {
			continue
		}
		isUsed := func(target ast.Expr) bool {
			variable, ok := target.(*ast.Ident)
			return ok && variable.Name == used.Name
		}
		if slices.ContainsFunc(assign.Lhs, isUsed) {
			return true
		}
	}
	return false
}
