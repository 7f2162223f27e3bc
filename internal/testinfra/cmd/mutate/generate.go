// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
)

// switches is the code that the rewritten files call.
//
//go:embed switches.go.txt
var switches string // read-only

// generate rewrites each package in its own directory below work, and returns the mutants.
func generate(ctx context.Context, root, work string, scope []target) (all []mutant, err error) {
	for _, t := range scope {
		p, err := load(ctx, root, t.dir)
		if err != nil {
			return nil, err
		}
		sources := map[string]string{}
		found, err := p.mutate(t, len(all), sources)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
		sources[filepath.Join(p.Dir, "mutant_switches.go")] = fmt.Sprintf("package %s\n%s\nconst mutantCount = %d\n", p.Name, switches, len(all))
		if err := writeOverlay(filepath.Join(work, t.dir), sources); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// overlayFile is the argument of the go command's flag -overlay.
const overlayFile = "overlay.json"

func writeOverlay(dir string, sources map[string]string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	replace := map[string]string{}
	for name, text := range sources {
		replace[name] = filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, overlayFile), text, 0o600)
}

// goPackage is a package as "go list" describes it, with its syntax and types.
type goPackage struct {
	Dir, ImportPath, Name, Export string
	GoFiles                       []string

	positions *token.FileSet
	files     []*ast.File
	info      types.Info
}

func load(ctx context.Context, root, dir string) (*goPackage, error) {
	list, err := goCommand(ctx, root, "list", "-export", "-deps", "-json=Dir,ImportPath,Name,Export,GoFiles", "./"+dir)
	if err != nil {
		return nil, err
	}
	p, exports := &goPackage{positions: token.NewFileSet()}, map[string]string{}
	for d := json.NewDecoder(strings.NewReader(list)); d.More(); { // the package itself comes last
		if err := d.Decode(p); err != nil {
			return nil, fmt.Errorf("list %s: %w", dir, err)
		}
		exports[p.ImportPath] = p.Export
	}
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(p.positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		p.files = append(p.files, f)
	}
	p.info.Types = map[ast.Expr]types.TypeAndValue{}
	config := types.Config{Importer: importer.ForCompiler(p.positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	_, err = config.Check(p.ImportPath, p.positions, p.files, &p.info)
	return p, err
}

// mutate adds the package's rewritten files to sources. The IDs of its mutants follow lastID.
func (p *goPackage) mutate(t target, lastID int, sources map[string]string) (found []mutant, err error) {
	used := map[string]bool{}
	for i, f := range p.files {
		name, file := p.GoFiles[i], p.positions.File(f.Pos())
		source, err := os.ReadFile(file.Name())
		if err != nil {
			return nil, err
		}
		r := rewriter{file: file, path: path.Join(t.dir, name), source: string(source), info: &p.info, lastID: lastID + len(found), seen: map[string]int{}}
		for _, d := range f.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Body == nil {
				continue
			}
			whole := false
			for _, pattern := range t.code {
				if matches(pattern, name) || matches(pattern, name+":"+fn.Name.Name) {
					whole, used[pattern] = true, true
				}
			}
			r.rewrite(fn, whole)
		}
		found, sources[file.Name()] = append(found, r.mutants...), r.result()
	}
	for _, pattern := range t.code {
		if !used[pattern] {
			return nil, fmt.Errorf("%s has no function that matches %s; update scope.go", t.dir, pattern)
		}
	}
	return found, nil
}

func matches(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return ok && err == nil
}

func goCommand(ctx context.Context, dir string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return string(out), nil
}
