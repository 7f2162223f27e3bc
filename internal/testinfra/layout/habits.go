// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/token"
	"strings"
)

// MaxFile is the most lines that a file may have, including comments.
const MaxFile = 600

// Sizes finds files that are too long. A long table can be exempted with the comment "// long: reason"
// above the first declaration. A generated file cannot be split, so its length is not limited.
// Functions have no limit, because a limit leads to folded lines.
func Sizes(f *File) []Finding {
	lines := f.Fset.File(f.AST.FileStart).LineCount()
	if lines <= MaxFile || ast.IsGenerated(f.AST) || hasMark("long:", false, above(f)...) {
		return nil
	}
	return []Finding{{f.Path + ":1", "size", fmt.Sprintf("file of %d lines", lines),
		fmt.Sprintf("split it by idea; at most %d, unless it is a table and says \"// long: reason\" at its top", MaxFile)}}
}

// above returns the comments before the first declaration other than an import.
func above(f *File) []*ast.CommentGroup {
	end := f.AST.FileEnd
	for _, d := range f.AST.Decls {
		if gen, ok := d.(*ast.GenDecl); ok && gen.Tok == token.IMPORT {
			continue
		}
		end = d.Pos()
		break
	}
	var groups []*ast.CommentGroup
	for _, g := range f.AST.Comments {
		if g.Pos() < end {
			groups = append(groups, g)
		}
	}
	return groups
}

// within returns the comments on and inside a function.
func within(f *File, fn *ast.FuncDecl) []*ast.CommentGroup {
	groups := []*ast.CommentGroup{fn.Doc}
	for _, g := range f.AST.Comments {
		if g.Pos() >= fn.Pos() && g.End() <= fn.End() {
			groups = append(groups, g)
		}
	}
	return groups
}

// NoPanic finds calls to panic outside tests. Functions whose name starts with Must may panic.
func NoPanic(f *File) []Finding {
	if f.IsTest() {
		return nil
	}
	var found []Finding
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if fn, ok := n.(*ast.FuncDecl); ok && strings.HasPrefix(fn.Name.Name, "Must") {
			return false
		}
		if call, ok := n.(*ast.CallExpr); ok {
			if id, ok := call.Fun.(*ast.Ident); ok && id.Name == "panic" {
				found = append(found, Finding{f.pos(call.Pos()), "no-panic", "panic", "return an error that names the operation and the object"})
			}
		}
		return true
	})
	return found
}

// NoExit finds calls that terminate the program, outside main packages and tests. A function that
// serves as the entry point of a dedicated process is exempt if it has the comment "exits: reason".
// Put that comment in the function body, so that it does not appear in the user documentation.
func NoExit(f *File) []Finding {
	if f.IsTest() || f.IsMain() {
		return nil
	}
	var found []Finding
	osName, logName := f.localName("os"), f.localName("log")
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if fn, ok := n.(*ast.FuncDecl); ok && hasMark("exits:", false, within(f, fn)[1:]...) {
			return false
		}
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		if _, ok := isSelector(call.Fun, osName, "Exit"); ok {
			found = append(found, Finding{f.pos(call.Pos()), "no-exit", "os.Exit", "return an error: only the embedding program ends itself"})
		}
		if name, ok := isSelector(call.Fun, logName, "Fatal", "Fatalf", "Fatalln", "Panic", "Panicf", "Panicln"); ok {
			found = append(found, Finding{f.pos(call.Pos()), "no-exit", "log." + name, "return an error: only the embedding program ends itself"})
		}
		return true
	})
	return found
}

// NoSleepInTests finds time.Sleep in tests. It is allowed inside a call to synctest.Test, where
// time is simulated, and in functions whose comment contains "synctest".
func NoSleepInTests(f *File) []Finding {
	if !f.IsTest() {
		return nil
	}
	var found []Finding
	timeName, syncName := f.localName("time"), f.localName("testing/synctest")
	for _, d := range f.AST.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && strings.Contains(fn.Doc.Text(), "synctest") {
			continue
		}
		ast.Inspect(d, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				if _, bubble := isSelector(call.Fun, syncName, "Test"); bubble {
					return false
				}
			}
			if e, ok := n.(*ast.SelectorExpr); ok {
				if _, ok := isSelector(e, timeName, "Sleep"); ok {
					found = append(found, Finding{f.pos(e.Pos()), "no-sleep", "time.Sleep in a test",
						"wait for the condition (a channel, a callback, polling with a deadline) or use testing/synctest"})
				}
			}
			return true
		})
	}
	return found
}

// NoC finds imports of "C" outside the given directory and its subdirectories.
func NoC(f *File, home string) []Finding {
	spec := f.imports()["C"]
	if spec == nil || isBelow(f.Dir(), []string{home}) {
		return nil
	}
	return []Finding{{f.pos(spec.Pos()), "no-cgo", "import \"C\"", "C calls belong to " + home + ", behind a Go function"}}
}
