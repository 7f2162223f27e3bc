// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"sort"
	"strings"
)

// Arrow lists what a package may import besides the standard library.
type Arrow struct {
	Package string   // directory, relative to the root
	May     []string // allowed imports: directories in this module or external import paths; "/..." includes subpackages
}

// Arrows finds imports in non-test files that are not allowed by the package's [Arrow]. Packages in
// the directories listed in the "free" argument may import anything. Any other package that has no
// Arrow is also reported, so that the list stays complete.
func Arrows(module string, arrows []Arrow, free []string, files []*File) []Finding {
	byDir := make(map[string]Arrow, len(arrows))
	for _, a := range arrows {
		byDir[a.Package] = a
	}
	var found []Finding
	reported := map[string]bool{}
	for _, f := range files {
		if f.IsTest() || isBelow(f.Dir(), free) {
			continue
		}
		arrow, ok := byDir[f.Dir()]
		if !ok {
			if !reported[f.Dir()] {
				found = append(found, Finding{f.pos(f.AST.Package), "arrows", "package " + f.Dir() + " is not in the map of imports",
					"say in internal/testinfra/layout/repository_test.go what it may import, after asking whether it must be a package of its own"})
			}
			reported[f.Dir()] = true
			continue
		}
		for p, spec := range f.imports() {
			if p == "C" || isStandard(p) || allowed(module, arrow.May, p) {
				continue
			}
			found = append(found, Finding{f.pos(spec.Pos()), "arrows", f.Dir() + " imports " + p,
				"dependencies point downwards: define the interface here and implement it over there, or move the code"})
		}
	}
	return found
}

func isBelow(dir string, parents []string) bool {
	for _, p := range parents {
		if dir == p || strings.HasPrefix(dir, p+"/") {
			return true
		}
	}
	return false
}

func allowed(module string, may []string, importPath string) bool {
	own, isOwn := strings.CutPrefix(importPath, module+"/")
	for _, m := range may {
		target := importPath
		if isOwn {
			target = own
		}
		if all, ok := strings.CutSuffix(m, "/..."); ok {
			if target == all || strings.HasPrefix(target, all+"/") {
				return true
			}
		} else if target == m {
			return true
		}
	}
	return false
}

// Deps returns the direct and indirect dependencies of the packages in dir, excluding tests and the
// standard library. It runs "go list -deps" in root.
func Deps(ctx context.Context, root, dir string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", "./"+dir)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("layout: go list -deps ./%s: %w", dir, err)
	}
	deps := strings.Fields(string(out))
	sort.Strings(deps)
	return deps, nil
}

// Modules returns the other modules that the packages in dir depend on, directly or indirectly,
// excluding tests.
func Modules(ctx context.Context, root, dir string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "./"+dir)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("layout: go list -deps ./%s: %w", dir, err)
	}
	modules := strings.Fields(string(out))
	sort.Strings(modules)
	return slices.Compact(modules), nil
}

// Foreign reports the dependencies of the package in dir that are outside allowedDirs. It keeps
// packages that define only value types from forcing extra dependencies on their users.
func Foreign(module, dir string, allowedDirs, deps []string) []Finding {
	var found []Finding
	for _, d := range deps {
		own, isOwn := strings.CutPrefix(d, module+"/")
		if isOwn && (own == dir || isBelow(own, allowedDirs)) {
			continue
		}
		found = append(found, Finding{dir, "deps", "needs " + d,
			"a value package must not make its users compile anything but the standard library: move the user of that import elsewhere"})
	}
	return found
}
