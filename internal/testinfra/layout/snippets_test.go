// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"bytes"
	"encoding/json"
	"errors"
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
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// known declares the variables that the documentation's examples use but do not declare.
const known = `
	ctx context.Context
	err error
	cfg ha.Config
	store dcs.Store
	admin, first, second *ha.Admin
	node *ha.Node
	status ha.ClusterStatus
	answer ha.Answer
	settings ha.Settings
	secondSite ha.Source
	engine *postgres.Engine
	locals []cmagent.Instance
`

// harmless matches the compile errors that occur only because an example is a fragment of a
// program. An undeclared variable has no type, so its uses are not checked.
var harmless = regexp.MustCompile(`^(undefined: [a-z]\w*$|declared and not used|missing return|no new variables|".*" imported and not used|.* is not used|.*\(no value\) used as)`) // read-only

// exports holds the compiled packages of the module and their dependencies.
type exports struct {
	files  map[string]string // by import path
	byName map[string]string // maps the package name used in examples to its import path
}

var exportedPackages = sync.OnceValues(func() (*exports, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Name,Export"}
	for _, f := range parseTree().files { // only packages that lint has already compiled and that users can import
		dir := "./" + f.Dir()
		private := strings.Contains(dir+"/", "/internal/") || strings.HasPrefix(dir, "./test/") || strings.HasPrefix(dir, "./operator/")
		if !f.IsTest() && !f.IsMain() && !private && !slices.Contains(args, dir) {
			args = append(args, dir)
		}
	}
	list := exec.Command("go", args...)
	list.Dir = root
	out, err := list.Output()
	if err != nil {
		return nil, err
	}
	e := &exports{map[string]string{}, map[string]string{}}
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct{ ImportPath, Name, Export string }
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return e, nil
		} else if err != nil {
			return nil, err
		}
		e.files[p.ImportPath] = p.Export
		ours := strings.HasPrefix(p.ImportPath, module+"/")
		if p.Name == "plan" || strings.Contains(p.ImportPath, "internal/") || !ours && strings.Contains(p.ImportPath, ".") {
			continue // in the examples, "plan" is usually a variable, not the package
		}
		// If two packages of the module have the same name, assume that the examples refer to the one
		// with the shorter import path.
		taken := e.byName[p.Name]
		if taken == "" || (ours && (!strings.HasPrefix(taken, module+"/") || len(p.ImportPath) < len(taken))) {
			e.byName[p.Name] = p.ImportPath
		}
	}
})

func (e *exports) importer(fset *token.FileSet) types.Importer {
	return importer.ForCompiler(fset, "gc", func(name string) (io.ReadCloser, error) {
		if e.files[name] == "" {
			return nil, fmt.Errorf("no package %s", name)
		}
		return os.Open(e.files[name])
	})
}

// check returns the compile errors in an example. The example can be a whole program, a list of
// declarations or a list of statements.
func (e *exports) check(example string) []error {
	head, whole := "package main\n", strings.HasPrefix(example, "package ")
	if whole {
		head, example, _ = strings.Cut(example, "\n")
	} else {
		single := regexp.MustCompile(`(?m)^import .*\n`)
		head += strings.Join(single.FindAllString(example, -1), "")
		body := single.ReplaceAllString(example, "")
		if !regexp.MustCompile(`(?m)^(func|type) `).MatchString(example) {
			body = "func _() {\n" + body + "\n}\n"
		}
		example = "var (" + known + ")\n" + body
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "", head+"\n"+example, parser.SkipObjectResolution)
	if err != nil {
		return []error{err}
	}
	var used []string
	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			if x, ok := s.X.(*ast.Ident); ok && e.byName[x.Name] != "" {
				used = append(used, x.Name)
			}
		}
		return true
	})
	slices.Sort(used)
	for _, name := range slices.Compact(used) {
		if !whole && !strings.Contains(head, "/"+name+`"`) && !strings.Contains(head, `"`+name+`"`) {
			head += fmt.Sprintf("\nimport %s %q", name, e.byName[name])
		}
	}
	file, err = parser.ParseFile(fset, "", head+"\n"+example, parser.SkipObjectResolution)
	if err != nil {
		return []error{err}
	}
	var found []error
	conf := types.Config{
		Importer: e.importer(fset),
		Error: func(err error) {
			if te := (types.Error{}); errors.As(err, &te) && !harmless.MatchString(te.Msg) {
				found = append(found, errors.New(te.Msg))
			}
		},
	}
	_, _ = conf.Check("main", fset, []*ast.File{file}, nil) // the Error callback receives every error
	return found
}

// TestExamplesAreChecked verifies which errors the checker for documentation examples reports, and
// which it ignores.
func TestExamplesAreChecked(t *testing.T) {
	packages, err := exportedPackages()
	if err != nil {
		t.Fatal(err)
	}
	for example, want := range map[string]string{
		"answer, err := admin.Switchover(ctx, \"m2\")\n": "",
		"ha.Config{ /* as always */ Shadow: true}\n":     "",
		"orders.Add(17)\n": "",
		"import \"github.com/gausskit/gausskit/dcf\"\n\nfmt.Println(dcf.ServerStream)\n": "",
		"admin.Switchback(ctx)\n":     "Switchback undefined",
		"ha.Config{Shadows: true}\n":  "unknown field Shadows",
		"func f() { ha.Runs(nil) }\n": "undefined: ha.Runs",
		"admin.Pause(ctx, 3)\n":       "cannot use 3",
		"package main\n\nimport \"fmt\"\n\nfunc main() { fmt.Printl() }\n": "undefined: fmt.Printl",
	} {
		found := fmt.Sprint(packages.check(example))
		if want == "" && found != "[]" || !strings.Contains(found, want) {
			t.Errorf("%s\t%s, want %q", example, found, want)
		}
	}
}

// TestNamesOnPages checks that the Go identifiers in the documentation exist, such as `ha.Config`,
// `Config.Watchdog` or `opengauss.New`. A name without a package may belong to any package of the
// module.
func TestNamesOnPages(t *testing.T) {
	packages, err := exportedPackages()
	if err != nil {
		t.Fatal(err)
	}
	load := packages.importer(token.NewFileSet())
	scopes := map[string]*types.Package{}
	for name, at := range packages.byName {
		if strings.HasPrefix(at, module+"/") {
			if scopes[name], err = load.Import(at); err != nil {
				t.Fatal(err)
			}
		}
	}
	has := func(pkg *types.Package, name, member string) bool {
		object := pkg.Scope().Lookup(name)
		if object == nil || member == "" {
			return object != nil
		}
		found, _, _ := types.LookupFieldOrMethod(object.Type(), true, pkg, member)
		return found != nil
	}
	span := regexp.MustCompile("`(?:([a-z]+)\\.)?([A-Z]\\w*)(?:\\.([A-Z]\\w*))?(?:\\([^`]*\\))?`")
	_, texts := tree(t)
	seen := 0
	for _, page := range texts {
		if path.Ext(page.Path) != ".md" || !strings.HasPrefix(page.Path, "docs/") {
			continue
		}
		for _, m := range span.FindAllStringSubmatch(string(page.Src), -1) {
			pkg, name, member := m[1], m[2], m[3]
			there := pkg != "" && scopes[pkg] == nil || pkg == "" && member == "" // not a name from this module
			for of, scope := range scopes {
				there = there || (pkg == "" || pkg == of) && has(scope, name, member)
			}
			seen++
			if !there {
				t.Errorf("%s: %s does not exist", page.Path, m[0])
			}
		}
	}
	if seen < 100 {
		t.Errorf("%d names found", seen)
	}
}
