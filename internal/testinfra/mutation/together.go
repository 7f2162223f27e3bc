// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import (
	"bytes"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Planted is the environment variable that activates a bug in a program from [BuildTogether]. Its
// value is the bug's position in the list, starting at 1.
const Planted = "GAUSSKIT_PLANTED"

// BuildTogether is like [Mutation.Build], but compiles all bugs into a single executable. Each
// function that a bug changes is included in its original form and in each faulty form, and
// [Planted] selects which one runs. With no active bug, the program behaves like the original.
//
// Bugs that change more than function bodies cannot be combined with others. Their positions in the
// list are returned, and each needs its own program ([Mutation.Build]). dir is an empty working
// directory.
func BuildTogether(ctx context.Context, root, dir, pkg, out string, bugs []Mutation) (alone []int, err error) {
	files := map[string]*sideBySide{}
	for i := range bugs {
		changed, err := bugs[i].changes(root)
		if err != nil {
			return nil, err
		}
		if !apart(changed) {
			alone = append(alone, i)
			continue
		}
		for _, c := range changed {
			if files[c.file] == nil {
				files[c.file] = &sideBySide{source: c.before}
			}
			files[c.file].add(i+1, c)
		}
	}
	replace := map[string]string{}
	write := func(name string, text []byte) error {
		real, err := filepath.Abs(filepath.Join(root, name))
		if err == nil {
			replace[real] = filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
			err = os.WriteFile(replace[real], text, 0o600)
		}
		return err
	}
	for name, f := range files {
		if err := write(name, f.text()); err != nil {
			return nil, fmt.Errorf("mutation: %w", err)
		}
		if err := write(path.Join(path.Dir(name), "planted_bugs.go"), switchOf(f.source)); err != nil {
			return nil, fmt.Errorf("mutation: %w", err)
		}
	}
	return alone, compile(ctx, root, dir, pkg, out, replace)
}

// switchOf generates a Go file that selects the active bug. The file belongs to the same package as
// the given source file.
func switchOf(source parsed) []byte {
	return fmt.Appendf(nil, `package %s

import (
	"os"
	"strconv"
)

var plantedBug, _ = strconv.Atoi(os.Getenv(%q))
`, source.file.Name.Name, Planted)
}

// parsed is a source file.
type parsed struct {
	text []byte
	set  *token.FileSet
	file *ast.File
}

func parse(name string, text []byte) (parsed, error) {
	p := parsed{text: text, set: token.NewFileSet()}
	var err error
	p.file, err = parser.ParseFile(p.set, name, text, parser.SkipObjectResolution)
	return p, err
}

func (p parsed) at(pos token.Pos) int { return p.set.File(pos).Offset(pos) }

func (p parsed) between(from, to token.Pos) string { return string(p.text[p.at(from):p.at(to)]) }

// change is a bug's effect on one file.
type change struct {
	file          string // path from the root of the repository
	before, after parsed
	functions     []int // the changed functions; nil if other declarations changed
}

// changes returns a bug's effect on each file.
func (m Mutation) changes(root string) ([]change, error) {
	var out []change
	for _, e := range m.Edits {
		i := slices.IndexFunc(out, func(c change) bool { return c.file == e.File })
		if i < 0 {
			text, err := os.ReadFile(filepath.Join(root, e.File))
			if err != nil {
				return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
			}
			source, err := parse(e.File, text)
			if err != nil {
				return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
			}
			i, out = len(out), append(out, change{file: e.File, before: source, after: source})
		}
		text, err := e.Apply(string(out[i].after.text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		out[i].after.text = []byte(text)
	}
	for i := range out {
		c := &out[i]
		var err error
		if c.after, err = parse(c.file, c.after.text); err != nil {
			return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
		}
		c.functions = c.differing()
	}
	return out, nil
}

// differing returns the indexes of the functions that the bug changes, or nil if it also changes
// other declarations.
func (c *change) differing() []int {
	was, is := c.before.file.Decls, c.after.file.Decls
	if len(was) != len(is) {
		return nil
	}
	var found []int
	for i := range was {
		old, ok := was[i].(*ast.FuncDecl)
		switch {
		case c.before.between(was[i].Pos(), was[i].End()) == c.after.between(is[i].Pos(), is[i].End()):
		case !ok || !forwards(old) || c.before.head(old) != c.after.head(is[i]):
			return nil
		default:
			found = append(found, i)
		}
	}
	return found
}

// head returns the text of a function before its body, or "" for other declarations.
func (p parsed) head(d ast.Decl) string {
	if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
		return p.between(f.Pos(), f.Body.Pos())
	}
	return ""
}

// forwards reports whether a function can forward its arguments to another: it has a body, no type
// parameters and only named parameters.
func forwards(f *ast.FuncDecl) bool {
	if f.Body == nil || f.Type.TypeParams != nil || (f.Recv != nil && !named(f.Recv)) {
		return false
	}
	return named(f.Type.Params)
}

func named(l *ast.FieldList) bool {
	for _, field := range l.List {
		if len(field.Names) == 0 || slices.ContainsFunc(field.Names, func(n *ast.Ident) bool { return n.Name == "_" }) {
			return false
		}
	}
	return true
}

// apart reports whether a bug changes only functions.
func apart(changed []change) bool {
	return !slices.ContainsFunc(changed, func(c change) bool { return len(c.functions) == 0 })
}

// sideBySide is a source file that contains both the original functions and their faulty variants.
type sideBySide struct {
	source parsed
	cases  map[int]string // the dispatch code to insert at the start of each function body
	copies bytes.Buffer   // functions with a bug
}

// add adds a bug's variants of the functions.
func (s *sideBySide) add(number int, c change) {
	if s.cases == nil {
		s.cases = map[int]string{}
	}
	for _, i := range c.functions {
		f, bad := c.before.file.Decls[i].(*ast.FuncDecl), c.after.file.Decls[i].(*ast.FuncDecl)
		name := fmt.Sprintf("%sPlanted%d", f.Name.Name, number)
		call := name + "(" + strings.Join(arguments(f.Type), ", ") + ")"
		if f.Recv != nil {
			call = f.Recv.List[0].Names[0].Name + "." + call
		}
		if f.Type.Results != nil {
			call = "return " + call
		} else {
			call += "; return"
		}
		s.cases[i] += " if plantedBug == " + strconv.Itoa(number) + " { " + call + " };"
		fmt.Fprintf(&s.copies, "\n%s%s%s\n", c.after.between(bad.Pos(), bad.Name.Pos()), name, c.after.between(bad.Name.End(), bad.End()))
	}
}

// arguments returns a function's parameter names, formatted for a call.
func arguments(t *ast.FuncType) []string {
	var out []string
	for _, field := range t.Params.List {
		dots := ""
		if _, ok := field.Type.(*ast.Ellipsis); ok {
			dots = "..."
		}
		for _, n := range field.Names {
			out = append(out, n.Name+dots)
		}
	}
	return out
}

// text returns the file with all bugs. The original lines keep their numbers.
func (s *sideBySide) text() []byte {
	var b bytes.Buffer
	from := 0
	for i, d := range s.source.file.Decls {
		if first := s.cases[i]; first != "" {
			at := s.source.at(d.(*ast.FuncDecl).Body.Lbrace) + 1
			b.Write(s.source.text[from:at])
			b.WriteString(first)
			from = at
		}
	}
	b.Write(s.source.text[from:])
	b.Write(s.copies.Bytes())
	return b.Bytes()
}
