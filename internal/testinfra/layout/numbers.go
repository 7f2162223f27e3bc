// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"strings"
)

// Numbers compares numbers in comments with the constants that they refer to. It recognizes two
// forms: "the newest 32 (keptAnswers)", and "Default 10 s." on a field X that has a constant
// DefaultX. The files argument holds all files of one package.
func Numbers(files []*File) []Finding {
	constants := map[string]float64{}
	for _, f := range files {
		for _, d := range f.AST.Decls {
			gen, ok := d.(*ast.GenDecl)
			if !ok || gen.Tok != token.CONST {
				continue
			}
			for _, s := range gen.Specs {
				spec := s.(*ast.ValueSpec)
				for i, name := range spec.Names {
					if i >= len(spec.Values) {
						continue
					}
					if v, ok := worth(spec.Values[i]); ok {
						constants[name.Name] = v
					}
				}
			}
		}
	}
	var found []Finding
	compare := func(f *File, at token.Pos, text, name string) {
		is, known := constants[name]
		if says, ok := amount(text); known && ok && says != is {
			found = append(found, Finding{f.pos(at), "numbers", "the comment says " + text + ", and " + name + " is another number", "say what it is"})
		}
	}
	named := regexp.MustCompile(`(\d+) \(([A-Za-z]\w*)\)`)
	byDefault := regexp.MustCompile(`\b[Dd]efault (\d[\d.]*(?: ?[A-Za-z]+)?)`)
	for _, f := range files {
		if f.IsTest() {
			continue
		}
		for _, g := range f.AST.Comments {
			for _, m := range named.FindAllStringSubmatch(g.Text(), -1) {
				compare(f, g.Pos(), m[1], m[2])
			}
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if x, ok := n.(*ast.Field); ok && len(x.Names) == 1 {
				text := strings.ReplaceAll(x.Doc.Text()+x.Comment.Text(), "\n", " ")
				if m := byDefault.FindStringSubmatch(text); m != nil {
					compare(f, x.Pos(), m[1], "Default"+x.Names[0].Name)
				}
			}
			return true
		})
	}
	return found
}

// units maps the unit names used in comments and constants to their values in seconds or bytes.
var units = map[string]float64{
	"us": 1e-6, "ms": 1e-3, "s": 1, "min": 60, "h": 3600, "B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30,
	"Microsecond": 1e-6, "Millisecond": 1e-3, "Second": 1, "Minute": 60, "Hour": 3600,
}

// amount parses "10 s", "16 MiB" or "3". A word after the number that is not a unit is ignored.
func amount(text string) (float64, bool) {
	number, unit, _ := strings.Cut(text, " ")
	if i := strings.IndexFunc(number, func(r rune) bool { return r != '.' && (r < '0' || r > '9') }); i > 0 {
		number, unit = number[:i], number[i:]
	}
	n, err := strconv.ParseFloat(strings.TrimRight(number, "."), 64)
	if u, ok := units[unit]; ok {
		n *= u
	}
	return n, err == nil
}

// worth evaluates a constant that is a number, or a number times a unit.
func worth(e ast.Expr) (float64, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		n, err := strconv.ParseFloat(strings.ReplaceAll(e.Value, "_", ""), 64)
		return n, err == nil && e.Kind != token.STRING
	case *ast.SelectorExpr:
		n, ok := units[e.Sel.Name]
		return n, ok
	case *ast.Ident:
		n, ok := units[e.Name]
		return n, ok
	case *ast.BinaryExpr:
		a, ok1 := worth(e.X)
		b, ok2 := worth(e.Y)
		return a * b, ok1 && ok2 && e.Op == token.MUL
	}
	return 0, false
}
