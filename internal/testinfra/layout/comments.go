// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/token"
	"strings"
	"unicode"
)

// Comments finds editing leftovers in comments: repeated lines, and doc comments that start with
// the name of another function, type, constant, variable or field.
func Comments(f *File) []Finding {
	var found []Finding
	for _, g := range f.AST.Comments {
		for i := 1; i < len(g.List); i++ {
			if text := g.List[i].Text; text == g.List[i-1].Text && strings.ContainsFunc(text, unicode.IsLetter) {
				found = append(found, Finding{f.pos(g.List[i].Pos()), "comments", "a line that repeats the one above", "remove it"})
			}
		}
	}
	above := func(doc *ast.CommentGroup, names []*ast.Ident, others map[string]bool) {
		word, verb := firstWords(doc)
		if word == "" || len(names) == 0 {
			return
		}
		for _, n := range names {
			if n.Name == word || (f.IsTest() && strings.HasPrefix(n.Name, word)) {
				return
			}
		}
		if others[word] || isCode(word) || (verb && unicode.IsLower(rune(word[0]))) {
			found = append(found, Finding{f.pos(names[0].Pos()), "comments", "the comment above " + names[0].Name + " begins with " + word,
				"begin with the name that it has now, or put it where it belongs"})
		}
	}
	known := declared(f)
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			above(n.Doc, []*ast.Ident{n.Name}, known)
			return false
		case *ast.GenDecl:
			if len(n.Specs) == 1 && n.Tok != token.IMPORT {
				above(n.Doc, specNames(n.Specs[0]), known)
			}
		case *ast.TypeSpec:
			above(n.Doc, []*ast.Ident{n.Name}, known)
		case *ast.ValueSpec:
			above(n.Doc, n.Names, known)
		case *ast.StructType:
			fields := map[string]bool{}
			for _, x := range n.Fields.List {
				for _, name := range x.Names {
					fields[name.Name] = true
				}
			}
			for i, x := range n.Fields.List {
				// A comment may cover a block of consecutive fields.
				names := x.Names
				for _, next := range n.Fields.List[i+1:] {
					if next.Doc != nil {
						break
					}
					names = append(names[:len(names):len(names)], next.Names...)
				}
				above(x.Doc, names, fields)
			}
		}
		return true
	})
	return found
}

func specNames(s ast.Spec) []*ast.Ident {
	switch s := s.(type) {
	case *ast.TypeSpec:
		return []*ast.Ident{s.Name}
	case *ast.ValueSpec:
		return s.Names
	}
	return nil
}

// declared returns the names of the file's declarations.
func declared(f *File) map[string]bool {
	names := map[string]bool{}
	for _, d := range f.AST.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			names[d.Name.Name] = true
		case *ast.GenDecl:
			for _, s := range d.Specs {
				for _, n := range specNames(s) {
					names[n.Name] = true
				}
			}
		}
	}
	return names
}

// firstWords returns the first word of a comment, or "" if that word is not a name. It also reports
// whether the second word is a verb, as in "close ends the session".
func firstWords(doc *ast.CommentGroup) (word string, verb bool) {
	words := strings.Fields(doc.Text())
	odd := func(r rune) bool { return !unicode.IsLetter(r) }
	if len(words) < 2 || len(words[0]) < 2 || strings.ContainsFunc(words[0], odd) {
		return "", false
	}
	return words[0], strings.HasSuffix(words[1], "s") && !strings.ContainsFunc(words[1], odd)
}

// isCode reports whether a word looks like an identifier, that is, whether it has a lower-case
// letter followed by an upper-case letter.
func isCode(word string) bool {
	small := false
	for _, r := range word {
		if small && unicode.IsUpper(r) {
			return true
		}
		small = unicode.IsLower(r)
	}
	return false
}
