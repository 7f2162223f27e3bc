// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"path"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// References finds broken references. In Markdown pages, it checks that the tests, examples and Go
// files mentioned exist, and that links point to existing files and headings. In comments, it
// checks references to pages and headings, such as "docs/internals/safety.md#assumptions". The changelog is
// skipped, because it also describes removed features.
func References(files []*File, texts []Text) []Finding {
	exists, functions := map[string]bool{}, map[string]bool{}
	add := func(name string) {
		for ; name != "." && !exists[name]; name = path.Dir(name) {
			exists[name] = true
		}
	}
	for _, f := range files {
		add(f.Path)
		for _, d := range f.AST.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				functions[fn.Name.Name] = true
			}
		}
	}
	headings := map[string]map[string]bool{}
	for _, t := range texts {
		add(t.Path)
		if path.Ext(t.Path) == ".md" {
			headings[t.Path] = headingsOf(t.Src)
		}
	}
	var found []Finding
	for _, t := range texts {
		if path.Ext(t.Path) != ".md" || path.Base(t.Path) == "CHANGELOG.md" {
			continue
		}
		tell := func(at int, what string) {
			line := 1 + strings.Count(string(t.Src[:at]), "\n")
			found = append(found, Finding{t.Path + ":" + strconv.Itoa(line), "references", what + " does not exist", "name what is there"})
		}
		for _, m := range testName.FindAllSubmatchIndex(t.Src, -1) {
			if name := string(t.Src[m[0]:m[1]]); !functions[name] {
				tell(m[0], name)
			}
		}
		for _, m := range goFile.FindAllIndex(t.Src, -1) {
			if name := string(t.Src[m[0]:m[1]]); !hasFile(files, path.Dir(t.Path), name) {
				tell(m[0], name)
			}
		}
		for _, m := range link.FindAllSubmatchIndex(t.Src, -1) {
			to, heading := string(t.Src[m[2]:m[3]]), ""
			if m[4] >= 0 {
				heading = string(t.Src[m[4]:m[5]])
			}
			target := path.Join(path.Dir(t.Path), to)
			if to == "" {
				target = t.Path
			}
			switch {
			case strings.Contains(to, ":") || target == ".":
			case !exists[target]:
				tell(m[2], to)
			case heading != "" && headings[target] != nil && !headings[target][heading]:
				tell(m[2], to+"#"+heading)
			}
		}
	}
	for _, f := range files {
		for _, g := range f.AST.Comments {
			for _, m := range page.FindAllStringSubmatch(g.Text(), -1) {
				if !exists[m[1]] || (m[2] != "" && !headings[m[1]][m[2]]) {
					found = append(found, Finding{f.pos(g.Pos()), "references", m[0] + " does not exist", "name what is there"})
				}
			}
		}
	}
	return found
}

var (
	testName = regexp.MustCompile(`\b(Test|Example|Benchmark|Fuzz)[A-Z][A-Za-z0-9_]+\b`) // read-only
	goFile   = regexp.MustCompile(`[A-Za-z0-9_./-]*[A-Za-z0-9_]\.go\b`)                  // read-only
	link     = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)]*))?\)`)                       // read-only
	page     = regexp.MustCompile(`\b(docs/[a-z/-]+\.md)(?:#([a-z0-9_-]+))?`)            // read-only, in comments
	title    = regexp.MustCompile(`(?m)^#+ +(.+)$`)                                      // read-only
	anchorID = regexp.MustCompile(`<a id="([^"]+)"></a>`)                                // read-only
	fenced   = regexp.MustCompile("(?ms)^ *```.*?^ *```")                                // read-only
)

// hasFile reports whether name matches one of the files, either as a path suffix or as a path
// relative to dir.
func hasFile(files []*File, dir, name string) bool {
	from := path.Join(dir, name)
	for _, f := range files {
		if f.Path == from || f.Path == name || strings.HasSuffix(f.Path, "/"+name) {
			return true
		}
	}
	return false
}

// headingsOf returns the anchors of a page's headings: "## What is it?" becomes "what-is-it".
// It includes the explicit anchors that moved sections have left.
func headingsOf(src []byte) map[string]bool {
	out := map[string]bool{}
	for _, m := range anchorID.FindAllSubmatch(src, -1) {
		out[string(m[1])] = true
	}
	for _, m := range title.FindAllSubmatch(fenced.ReplaceAll(src, nil), -1) {
		out[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
				return unicode.ToLower(r)
			}
			return -1
		}, strings.TrimSpace(string(m[1])))] = true
	}
	return out
}
