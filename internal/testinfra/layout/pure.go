// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// impureImports lists the packages that pure code must not import, with the reason for each. An
// entry also covers subpackages unless it ends in "$".
var impureImports = map[string]string{
	"C":             "C code",
	"bufio":         "I/O",
	"context":       "waiting",
	"crypto/rand":   "randomness",
	"database/sql":  "I/O",
	"embed":         "I/O",
	"expvar":        "state",
	"flag":          "state",
	"io/fs":         "I/O",
	"io/ioutil":     "I/O",
	"log":           "a log",
	"math/rand":     "randomness",
	"net$":          "I/O",
	"net/http":      "I/O",
	"net/rpc":       "I/O",
	"net/smtp":      "I/O",
	"net/textproto": "I/O",
	"os":            "I/O",
	"path/filepath": "the file system of this machine",
	"plugin":        "I/O",
	"runtime":       "the running program",
	"sync":          "goroutines",
	"syscall":       "I/O",
	"testing":       "test code",
	"unsafe":        "unchecked memory",
}

// clockNames are the functions of package time that read or use a clock.
var clockNames = []string{"Now", "Since", "Until", "After", "AfterFunc", "Sleep", "NewTimer", "NewTicker", "Tick"}

// printNames are the functions of package fmt that write to or read from the terminal.
var printNames = []string{"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"}

// hostNames are the functions of package net that only parse or format text.
var hostNames = []string{"SplitHostPort", "JoinHostPort", "ParseIP", "ParseCIDR"}

const pureAdvice = "hand the fact in as a value and give the deed back as a value; the shell around the pure files acts"

// Pure finds constructs that a pure file must not contain: clocks, goroutines, channels, select
// statements, printing, and imports for I/O, randomness or logging. Imports from outside the
// standard library are allowed only if they are listed in the values argument. From package sync,
// only OnceValue and its variants are allowed, for lazily built tables.
func Pure(f *File, values ...string) []Finding {
	var found []Finding
	add := func(pos token.Pos, what string) {
		found = append(found, Finding{f.pos(pos), "pure", what, pureAdvice})
	}
	for p, spec := range f.imports() {
		if what, bad := impure(p); bad && !(p == "sync" && onlyOnce(f)) {
			add(spec.Pos(), "import of "+p+": "+what)
		} else if !isStandard(p) && !slices.Contains(values, p) {
			add(spec.Pos(), "import of "+p+": not in the standard library")
		}
		if spec.Name != nil && spec.Name.Name == "." {
			add(spec.Pos(), "dot import of "+p)
		}
	}
	timeName, fmtName := f.localName("time"), f.localName("fmt")
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if e, ok := n.(*ast.SelectorExpr); ok {
			if name, ok := isSelector(e, timeName, clockNames...); ok {
				add(n.Pos(), "time."+name)
			}
			if name, ok := isSelector(e, fmtName, printNames...); ok {
				add(n.Pos(), "fmt."+name)
			}
		}
		if what := impureNode(n); what != "" {
			add(n.Pos(), what)
		}
		return true
	})
	return found
}

// PureFrom applies the checks of [Pure] to everything reachable from the named root functions of
// the package in dir, in any file or package of the module.
func PureFrom(module, dir string, files []*File, roots ...string) []Finding {
	p := analyse(module, files, dir)
	var found []Finding
	all, way := p.reached(dir, roots)
	for _, f := range all {
		for _, x := range p.impurities(f) {
			x.What += ", reached by " + way[f]
			found = append(found, x)
		}
	}
	return found
}

// impurities returns the constructs in the body of f that read external state or have side effects.
// It does not follow calls.
func (p *program) impurities(f *function) []Finding {
	var found []Finding
	add := func(n ast.Node, what string) {
		found = append(found, Finding{f.file.pos(n.Pos()), "pure", what, pureAdvice})
	}
	ast.Inspect(f.decl.Body, func(n ast.Node) bool {
		if what := impureNode(n); what != "" {
			add(n, what)
		}
		sel, ok := n.(*ast.SelectorExpr)
		if !ok || !p.isPackage(sel.X) {
			return true
		}
		name := sel.Sel.Name
		switch from := p.info.Uses[sel.X.(*ast.Ident)].(*types.PkgName).Imported().Path(); {
		case from == "time" && slices.Contains(clockNames, name), from == "fmt" && slices.Contains(printNames, name):
			add(n, from+"."+name)
		case from == "net" && slices.Contains(hostNames, name), from == "sync" &&
			strings.HasPrefix(name, "Once") && name != "Once", strings.HasPrefix(from, p.module+"/"):
		default:
			if what, bad := impure(from); bad {
				add(n, from+"."+name+": "+what)
			} else if !isStandard(from) {
				add(n, from+"."+name+": not in the standard library")
			}
		}
		return true
	})
	return found
}

// impureNode describes why a syntax node is impure, or returns "".
func impureNode(n ast.Node) string {
	switch n := n.(type) {
	case *ast.CallExpr:
		if id, ok := n.Fun.(*ast.Ident); ok && (id.Name == "print" || id.Name == "println") {
			return id.Name
		}
	case *ast.GoStmt:
		return "go statement"
	case *ast.ChanType:
		return "channel"
	case *ast.SendStmt:
		return "channel send"
	case *ast.SelectStmt:
		return "select statement"
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return "channel receive"
		}
	}
	return ""
}

// onlyOnce reports whether f uses only OnceValue, OnceValues and OnceFunc from package sync.
func onlyOnce(f *File) bool {
	name, only := f.localName("sync"), true
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if e, ok := n.(*ast.SelectorExpr); ok {
			if used, ok := isSelector(e, name); (ok && !strings.HasPrefix(used, "Once")) || used == "Once" {
				only = false
			}
		}
		return true
	})
	return only
}

// impure looks importPath up in impureImports.
func impure(importPath string) (string, bool) {
	if what, ok := impureImports[importPath+"$"]; ok {
		return what, true
	}
	for p := importPath; p != ""; {
		if what, ok := impureImports[p]; ok {
			return what, true
		}
		i := strings.LastIndexByte(p, '/')
		if i < 0 {
			break
		}
		p = p[:i]
	}
	return "", false
}

// isStandard reports whether the import path belongs to the standard library:
// its first element has no dot.
func isStandard(importPath string) bool {
	first, _, _ := strings.Cut(importPath, "/")
	return !strings.Contains(first, ".")
}
