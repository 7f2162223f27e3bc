// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
)

// listedPackage is the output of go list for one package.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }
	Error           *struct{ Err string }
}

// TypeErrors type-checks the packages in dirs and their dependencies for an operating system, without
// cgo and without tests. It compiles nothing and skips the function bodies of other modules, so it
// takes seconds where a cross build takes minutes.
func TypeErrors(ctx context.Context, root, goos string, dirs []string) ([]error, error) {
	listed, err := listPackages(ctx, root, goos, dirs)
	if err != nil {
		return nil, err
	}
	var found []error
	fset := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for _, p := range listed {
		if p.Error != nil {
			found = append(found, fmt.Errorf("%s: %s", p.ImportPath, p.Error.Err))
		}
		if checked[p.ImportPath] != nil {
			continue
		}
		files, err := p.parse(fset)
		if err != nil {
			return nil, err
		}
		config := types.Config{
			IgnoreFuncBodies: !p.Module.Main,
			Importer:         checkedImporter{checked, p.ImportMap},
			Error:            func(err error) { found = append(found, err) },
		}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, fset, files, nil) // Error has received the errors
	}
	return found, nil
}

// listPackages returns each package after its dependencies.
func listPackages(ctx context.Context, root, goos string, dirs []string) ([]listedPackage, error) {
	args := []string{"list", "-e", "-deps", "-buildvcs=false", "-json=ImportPath,Dir,GoFiles,ImportMap,Module,Error"}
	for _, dir := range dirs {
		args = append(args, "./"+dir)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr = root, &stderr
	cmd.Env = append(os.Environ(), "GOOS="+goos, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("layout: go list for %s: %w: %s", goos, err, &stderr)
	}
	var listed []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("layout: output of go list for %s: %w", goos, err)
		}
		listed = append(listed, p)
	}
	return listed, nil
}

func (p listedPackage) parse(fset *token.FileSet) ([]*ast.File, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// checkedImporter imports the packages that have been checked.
type checkedImporter struct {
	checked  map[string]*types.Package
	vendored map[string]string // the standard library vendors some of its imports
}

// Import implements [types.Importer].
func (i checkedImporter) Import(path string) (*types.Package, error) {
	if actual, ok := i.vendored[path]; ok {
		path = actual
	}
	if i.checked[path] == nil {
		return nil, fmt.Errorf("go list has not listed %s", path)
	}
	return i.checked[path], nil
}
