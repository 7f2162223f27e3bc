// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
)

// mutant is one change of the source.
type mutant struct {
	id   int // from 1
	dir  string
	line int
	name string // file, function, code and change; independent of the line
}

// edit replaces a part of the source, which is usually empty.
type edit struct {
	from, to token.Pos
	text     string
}

// rewriter wraps the code of one file in the functions of switches.go.txt. It keeps the line numbers.
type rewriter struct {
	file         *token.File
	path, source string
	info         *types.Info

	function string
	lastID   int
	seen     map[string]int // how often each name has occurred
	mutants  []mutant
	edits    []edit
}

// rewrite mutates the conditions of a function's transactions, and its logic too if whole is true.
func (r *rewriter) rewrite(fn *ast.FuncDecl, whole bool) {
	r.function = fn.Name.Name
	ast.PreorderStack(fn.Body, []ast.Node{fn}, func(n ast.Node, stack []ast.Node) bool {
		parent := stack[len(stack)-1]
		if d, ok := n.(*ast.GenDecl); ok && d.Tok != token.VAR {
			return false
		}
		e, isExpression := n.(ast.Expr)
		if isExpression {
			r.dropConditions(e)
		}
		switch {
		case !whole:
		case isExpression:
			r.forceBoolean(e, parent)
			r.moveBoundary(e)
			r.swapExtreme(e)
		default:
			r.deleteStatement(n, parent)
		}
		return true
	})
}

// dropConditions removes each dcs.Cond from a list: a literal, or the variadic arguments of a call.
func (r *rewriter) dropConditions(e ast.Expr) {
	isList := func(t types.Type) bool {
		list, ok := t.(*types.Slice)
		return ok && strings.HasSuffix(list.Elem().String(), "/dcs.Cond")
	}
	var elements []ast.Expr
	switch e := e.(type) {
	case *ast.CompositeLit:
		if isList(r.info.TypeOf(e)) {
			elements = e.Elts
		}
	case *ast.CallExpr:
		if f, ok := r.info.TypeOf(e.Fun).(*types.Signature); ok && f.Variadic() && !e.Ellipsis.IsValid() {
			if last := f.Params().Len() - 1; isList(f.Params().At(last).Type()) {
				elements = e.Args[last:]
			}
		}
	default:
		return
	}
	if isList(r.info.TypeOf(e)) {
		r.wrap(e, "mutantList(", ")")
	}
	for _, element := range elements {
		prefix := fmt.Sprintf("mutantElement(%d, ", r.add(element, "dropped"))
		if literal, ok := element.(*ast.CompositeLit); ok && literal.Type == nil {
			prefix += "dcs.Cond"
		}
		r.wrap(element, prefix, ")")
	}
}

// forceBoolean makes each boolean operand always true, and always false.
func (r *rewriter) forceBoolean(e ast.Expr, parent ast.Node) {
	v := r.info.Types[e]
	if t, ok := v.Type.(*types.Basic); !ok || t.Info()&types.IsBoolean == 0 || !v.IsValue() || !isOperand(e, parent) {
		return
	}
	if v.Value != nil {
		r.wrap(e, fmt.Sprintf("mutantBool(%d, %[1]d, ", r.add(e, "negated")), ")")
		return
	}
	r.wrap(e, fmt.Sprintf("mutantBool(%d, %d, ", r.add(e, "true"), r.add(e, "false")), ")")
}

// isOperand reports whether a boolean expression is read, and is not a combination of others.
func isOperand(e ast.Expr, parent ast.Node) bool {
	switch e := e.(type) {
	case *ast.ParenExpr, *ast.UnaryExpr:
		return false
	case *ast.BinaryExpr:
		return e.Op != token.LAND && e.Op != token.LOR
	}
	switch parent := parent.(type) {
	case *ast.AssignStmt:
		return !slices.Contains(parent.Lhs, e)
	case *ast.UnaryExpr:
		return parent.Op != token.AND
	case *ast.ExprStmt, *ast.DeferStmt, *ast.GoStmt:
		return false
	}
	return true
}

// moveBoundary exchanges < with <=, and > with >=. It omits times, where that is one nanosecond.
func (r *rewriter) moveBoundary(e ast.Expr) {
	b, ok := e.(*ast.BinaryExpr)
	if !ok {
		return
	}
	tie := map[token.Token]int{token.LSS: -1, token.LEQ: 1, token.GTR: 1, token.GEQ: -1}[b.Op]
	if kind := r.info.TypeOf(b.X).String(); tie == 0 || kind == "time.Duration" || strings.HasSuffix(kind, ".Instant") {
		return
	}
	r.wrap(b, fmt.Sprintf("mutantCompare(%d, %d, ", r.add(b, "boundary"), tie), fmt.Sprintf(") %s 0", b.Op))
	r.edits = append(r.edits, edit{b.OpPos, b.OpPos + token.Pos(len(b.Op.String())), ","})
}

// swapExtreme exchanges min and max.
func (r *rewriter) swapExtreme(e ast.Expr) {
	call, ok := e.(*ast.CallExpr)
	if !ok || !r.info.Types[call.Fun].IsBuiltin() || r.info.Types[e].Value != nil {
		return
	}
	if other := map[string]string{"min": "max", "max": "min"}[r.text(call.Fun)]; other != "" {
		r.edits = append(r.edits, edit{call.Pos(), call.Lparen + 1, fmt.Sprintf("mutantExtreme(%d, %t, ", r.add(call, other), other == "min")})
	}
}

// deleteStatement removes each call and assignment.
func (r *rewriter) deleteStatement(n, parent ast.Node) {
	switch n := n.(type) {
	case *ast.ExprStmt, *ast.IncDecStmt:
	case *ast.AssignStmt:
		if n.Tok == token.DEFINE {
			return
		}
	default:
		return
	}
	switch parent.(type) {
	case *ast.BlockStmt, *ast.CaseClause:
		r.wrap(n, fmt.Sprintf("if !mutantOn(%d) { ", r.add(n, "deleted")), " }")
	}
}

// add records a mutant, and returns its ID.
func (r *rewriter) add(n ast.Node, change string) int {
	name := fmt.Sprintf("%s %s: %s => %s", r.path, r.function, r.text(n), change)
	r.seen[name]++
	if r.seen[name] > 1 {
		name += fmt.Sprintf(" (%d)", r.seen[name])
	}
	r.lastID++
	r.mutants = append(r.mutants, mutant{id: r.lastID, dir: path.Dir(r.path), line: r.file.Line(n.Pos()), name: name})
	return r.lastID
}

func (r *rewriter) text(n ast.Node) string {
	return strings.Join(strings.Fields(r.source[r.file.Offset(n.Pos()):r.file.Offset(n.End())]), " ")
}

// wrap encloses a node. Outer nodes are wrapped first, so the suffix precedes earlier ones at its position.
func (r *rewriter) wrap(n ast.Node, prefix, suffix string) {
	r.edits = append(slices.Insert(r.edits, 0, edit{n.End(), n.End(), suffix}), edit{n.Pos(), n.Pos(), prefix})
}

func (r *rewriter) result() string {
	slices.SortStableFunc(r.edits, func(a, b edit) int { return int(a.from - b.from) })
	var b strings.Builder
	done := 0
	for _, e := range r.edits {
		b.WriteString(r.source[done:r.file.Offset(e.from)] + e.text)
		done = r.file.Offset(e.to)
	}
	return b.String() + r.source[done:]
}
