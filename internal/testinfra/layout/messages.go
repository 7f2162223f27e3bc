// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	formatVerb = regexp.MustCompile(`%[-+# 0-9.*\[\]]*[a-zA-Z%]`) // read-only
	twoLetters = regexp.MustCompile(`\pL{2}`)                     // read-only
)

// FailureMessages finds calls to Error, Errorf, Fatal and Fatalf in tests and test helpers whose
// message contains no word, such as t.Errorf("%v, %v", got, err). A single error, as in
// t.Fatal(err), is allowed, because it has its own text. So is a format that is not a literal.
func FailureMessages(f *File) []Finding {
	if !f.IsTest() && f.localName("testing") == "" {
		return nil
	}
	var packages []string
	for path := range f.imports() {
		packages = append(packages, f.localName(path))
	}
	var found []Finding
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if call, method := failureCall(n, packages); call != nil && isWordless(method, call.Args) {
			found = append(found, Finding{f.pos(call.Pos()), "failure-message", method + " without a word",
				`say what was checked, found and wanted, as in "F(x) = got, want y"`})
		}
		return true
	})
	return found
}

// failureCall returns the call and its method if n is a statement that fails a test. It ignores
// functions of the given packages, such as http.Error.
func failureCall(n ast.Node, packages []string) (*ast.CallExpr, string) {
	statement, ok := n.(*ast.ExprStmt)
	if !ok {
		return nil, ""
	}
	call, ok := statement.X.(*ast.CallExpr)
	if !ok {
		return nil, ""
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains([]string{"Error", "Errorf", "Fatal", "Fatalf"}, method.Sel.Name) {
		return nil, ""
	}
	if receiver, ok := method.X.(*ast.Ident); ok && slices.Contains(packages, receiver.Name) {
		return nil, ""
	}
	return call, method.Sel.Name
}

func isWordless(method string, args []ast.Expr) bool {
	switch {
	case len(args) == 0:
		return true
	case strings.HasSuffix(method, "f"):
		_, literal := args[0].(*ast.BasicLit)
		return literal && !hasWord(args[0])
	case len(args) == 1 && isNamedError(args[0]):
		return false
	}
	return !slices.ContainsFunc(args, hasWord)
}

// hasWord reports whether e is, or concatenates, a string literal with a word outside its verbs.
func hasWord(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return hasWord(e.X) || hasWord(e.Y)
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return e.Kind == token.STRING && err == nil && twoLetters.MatchString(formatVerb.ReplaceAllString(text, " "))
	}
	return false
}

// isNamedError reports whether e is named like an error: err, s.closeErr or ctx.Err().
func isNamedError(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CallExpr:
		return isNamedError(e.Fun)
	case *ast.SelectorExpr:
		return isNamedError(e.Sel)
	case *ast.Ident:
		return strings.Contains(strings.ToLower(e.Name), "err")
	}
	return false
}
