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

// Wording configures [WordingAsData].
type Wording struct {
	Module string   // the import path of the directory that the files' paths are relative to
	Fields []string // names of the fields that hold messages, such as "Why"
	// Closed lists the directories that never read the output of another program, so that every text
	// that they search is a message.
	Closed []string
	// Frozen is the directory of the package whose texts are stored data. Code may search for them.
	Frozen string
}

var (
	searches = []string{"Contains", "HasPrefix", "HasSuffix", "Cut", "CutPrefix", "CutSuffix", "Index", "EqualFold"} // read-only
	phrase   = regexp.MustCompile(`[a-z] [a-z]`)                                                                     // read-only
)

// comparison is a search for, or a comparison with, the wanted expression in a text.
type comparison struct{ text, wanted ast.Expr }

// WordingAsData finds code that depends on the wording of a message in the given files. It reports
// two things: a search for the text of a sentinel error, and a comparison of a message with a phrase
// that the files also contain elsewhere. A message is the result of an Error method, one of w.Fields,
// or any text that is searched in w.Closed. A constant of a named type is a code, not a phrase.
func WordingAsData(w Wording, files []*File) []Finding {
	var written strings.Builder
	var found []Finding
	type candidate struct{ pos, phrase string }
	var candidates []candidate
	constants := stringConstants(files)
	for _, f := range files {
		wanted := map[ast.Expr]bool{}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if lit, ok := n.(*ast.BasicLit); ok && !wanted[lit] {
				written.WriteString(literalText(lit) + "\n")
			}
			c, search := comparisonOf(f, n)
			if c.wanted == nil {
				return true
			}
			wanted[c.wanted] = true
			text := w.textOf(f, c.wanted, constants)
			message := w.isMessage(c.text) || (search && slices.Contains(w.Closed, f.Dir()))
			if isSentinelText(c.wanted) {
				found = append(found, Finding{f.pos(n.Pos()), "wording", "depends on the text of a sentinel error", "use errors.Is, and store a code beside the text"})
			} else if message && phrase.MatchString(text) {
				candidates = append(candidates, candidate{f.pos(n.Pos()), text})
			}
			return true
		})
	}
	for _, c := range candidates {
		if strings.Contains(written.String(), c.phrase) {
			found = append(found, Finding{c.pos, "wording", "depends on the wording " + strconv.Quote(c.phrase),
				"give the message a code or a sentinel error, and test that"})
		}
	}
	return found
}

// textOf returns the value of a string literal, or of a constant from outside w.Frozen.
func (w Wording) textOf(f *File, e ast.Expr, constants map[string]string) string {
	switch e := e.(type) {
	case *ast.Ident:
		return constants[f.Dir()+"."+e.Name]
	case *ast.SelectorExpr:
		for _, spec := range f.AST.Imports {
			path := literalText(spec.Path)
			if _, ok := isSelector(e, f.localName(path), e.Sel.Name); ok && !strings.HasSuffix(path, "/"+w.Frozen) {
				return constants[strings.TrimPrefix(path, w.Module+"/")+"."+e.Sel.Name]
			}
		}
	}
	return literalText(e)
}

// comparisonOf returns the operands if n searches or compares text.
func comparisonOf(f *File, n ast.Node) (c comparison, search bool) {
	switch n := n.(type) {
	case *ast.CallExpr:
		if _, ok := isSelector(n.Fun, f.localName("strings"), searches...); ok && len(n.Args) == 2 {
			return comparison{n.Args[0], n.Args[1]}, true
		}
	case *ast.BinaryExpr:
		if n.Op == token.EQL || n.Op == token.NEQ {
			return comparison{n.X, n.Y}, false
		}
	}
	return comparison{}, false
}

func (w Wording) isMessage(e ast.Expr) bool {
	sel, ok := e.(*ast.SelectorExpr)
	return errorOf(e) != nil || (ok && slices.Contains(w.Fields, sel.Sel.Name))
}

// errorOf returns x if e is x.Error(), and nil otherwise.
func errorOf(e ast.Expr) ast.Expr {
	if call, ok := e.(*ast.CallExpr); ok {
		if sel, ok := call.Fun.(*ast.SelectorExpr); ok && sel.Sel.Name == "Error" {
			return sel.X
		}
	}
	return nil
}

// isSentinelText reports whether e has the form ErrName.Error() or pkg.ErrName.Error().
func isSentinelText(e ast.Expr) bool {
	x := errorOf(e)
	if sel, ok := x.(*ast.SelectorExpr); ok {
		x = sel.Sel
	}
	id, ok := x.(*ast.Ident)
	return ok && len(id.Name) > len("Err") && strings.EqualFold(id.Name[:len("Err")], "Err") && ast.IsExported(id.Name[len("Err"):])
}

// literalText returns the value of a string literal, or "".
func literalText(e ast.Expr) string {
	lit, ok := e.(*ast.BasicLit)
	if !ok || lit.Kind != token.STRING {
		return ""
	}
	text, _ := strconv.Unquote(lit.Value) // the parser has accepted it
	return text
}

// stringConstants returns the plain string constants of the files, at any level, by directory and name.
func stringConstants(files []*File) map[string]string {
	values := map[string]string{}
	for _, f := range files {
		ast.Inspect(f.AST, func(n ast.Node) bool {
			decl, ok := n.(*ast.GenDecl)
			if !ok || decl.Tok != token.CONST {
				return true
			}
			for _, s := range decl.Specs {
				spec := s.(*ast.ValueSpec)
				if id, ok := spec.Type.(*ast.Ident); spec.Type != nil && (!ok || id.Name != "string") {
					continue
				}
				for i, value := range spec.Values {
					values[f.Dir()+"."+spec.Names[i].Name] = literalText(value)
				}
			}
			return true
		})
	}
	return values
}
