// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
)

// program is the call graph of the module's packages, excluding tests.
type program struct {
	module string
	dirs   map[string][]*File
	done   map[string]*types.Package
	info   *types.Info

	functions []*function
	of        map[*types.Func]*function
	named     map[string][]*function // methods by name
}

// function is a node of the call graph.
type function struct {
	file  *File
	decl  *ast.FuncDecl
	calls []*function
}

// name returns the function's name, qualified by its receiver type.
func (f *function) name() string {
	if f.decl.Recv == nil {
		return f.decl.Name.Name
	}
	return receiver(f.decl) + "." + f.decl.Name.Name
}

// receiver returns the name of a method's receiver type.
func receiver(d *ast.FuncDecl) string {
	t := d.Recv.List[0].Type
	for {
		switch x := t.(type) {
		case *ast.StarExpr:
			t = x.X
		case *ast.IndexExpr:
			t = x.X
		case *ast.Ident:
			return x.Name
		default:
			return ""
		}
	}
}

// analyse type-checks the packages in the given directories and the module's packages that they
// import. Other modules and the standard library are not loaded, so a call with an unknown receiver
// may refer to any method of that name.
func analyse(module string, files []*File, dirs ...string) *program {
	p := &program{
		module: module, dirs: map[string][]*File{}, done: map[string]*types.Package{},
		info: &types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{},
			Selections: map[*ast.SelectorExpr]*types.Selection{}},
		of: map[*types.Func]*function{}, named: map[string][]*function{},
	}
	for _, f := range files {
		if !f.IsTest() {
			p.dirs[f.Dir()] = append(p.dirs[f.Dir()], f)
		}
	}
	for _, dir := range dirs {
		_, _ = p.Import(path.Join(module, dir))
	}
	for dir := range p.done {
		for _, f := range p.dirs[dir] {
			for _, d := range f.AST.Decls {
				if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil {
					p.add(&function{file: f, decl: fn})
				}
			}
		}
	}
	for _, f := range p.functions {
		p.link(f)
	}
	return p
}

// Import resolves a package of the module.
func (p *program) Import(importPath string) (*types.Package, error) {
	dir, own := strings.CutPrefix(importPath, p.module+"/")
	if pkg := p.done[dir]; pkg != nil {
		return pkg, nil
	}
	files := p.dirs[dir]
	if !own || len(files) == 0 {
		return nil, fmt.Errorf("layout: %s is not loaded", importPath)
	}
	trees := make([]*ast.File, len(files))
	for i, f := range files {
		trees[i] = f.AST
	}
	conf := types.Config{Error: func(error) {}, Importer: p, FakeImportC: true}
	pkg, _ := conf.Check(importPath, files[0].Fset, trees, p.info) // errors are expected, because not all imports are loaded
	p.done[dir] = pkg
	return pkg, nil
}

func (p *program) add(f *function) {
	p.functions = append(p.functions, f)
	if obj, ok := p.info.Defs[f.decl.Name].(*types.Func); ok {
		p.of[obj] = f
	}
	if f.decl.Recv != nil {
		p.named[f.decl.Name.Name] = append(p.named[f.decl.Name.Name], f)
	}
}

// link adds call graph edges from f to each function that f refers to. Any reference counts as a
// call, because a function value may be passed on and called elsewhere.
func (p *program) link(f *function) {
	ast.Inspect(f.decl.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if obj, ok := p.info.Uses[n].(*types.Func); ok {
				f.call(p.targets(obj)...)
			}
		case *ast.SelectorExpr:
			if p.info.Uses[n.Sel] == nil && !p.isPackage(n.X) {
				f.call(p.named[n.Sel.Name]...)
			}
		}
		return true
	})
}

func (f *function) call(others ...*function) {
	for _, o := range others {
		if !slices.Contains(f.calls, o) {
			f.calls = append(f.calls, o)
		}
	}
}

// targets returns the functions that an object may refer to. An interface method refers to all
// methods of that name.
func (p *program) targets(obj *types.Func) []*function {
	if f := p.of[obj.Origin()]; f != nil {
		return []*function{f}
	}
	return p.named[obj.Name()]
}

func (p *program) isPackage(e ast.Expr) bool {
	id, ok := e.(*ast.Ident)
	if !ok {
		return false
	}
	_, ok = p.info.Uses[id].(*types.PkgName)
	return ok
}

// reached returns the functions that are reachable from the named root functions in dir, and the
// call path that leads to each one.
func (p *program) reached(dir string, roots []string) ([]*function, map[*function]string) {
	var all []*function
	way := map[*function]string{}
	for _, f := range p.functions {
		if f.file.Dir() == dir && slices.Contains(roots, f.name()) {
			all = append(all, f)
			way[f] = f.name()
		}
	}
	for i := 0; i < len(all); i++ {
		for _, o := range all[i].calls {
			if way[o] == "" {
				way[o] = way[all[i]] + " > " + o.name()
				all = append(all, o)
			}
		}
	}
	return all, way
}
