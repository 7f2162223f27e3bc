// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
)

// Components describes a package whose state is divided among components. A component is a struct
// whose first field embeds a pointer to the Shared type. If its second field is embedded too, that
// is the component's own state.
type Components struct {
	Dir    string
	Shared string   // the type that every component embeds; it owns the state that it embeds itself
	Whole  string   // the struct that holds all components
	Open   []string // fields of a state, as Type.field, that methods of the whole may assign too
}

// Owners finds methods of a component, of the whole, or of a type that embeds the whole, that assign
// the state of another component. It also finds components that refer to the whole.
func Owners(module string, c Components, files []*File) []Finding {
	p := analyse(module, files, c.Dir)
	if p.structOf(c.Dir, c.Shared) == nil || p.structOf(c.Dir, c.Whole) == nil {
		return []Finding{{c.Dir, "owners", "no struct " + c.Shared + " or " + c.Whole, "correct the name in the test"}}
	}
	owners, components := p.stateOwners(c)
	var found []Finding
	for _, f := range p.functions {
		if f.file.Dir() != c.Dir || f.decl.Recv == nil {
			continue
		}
		self := receiver(f.decl)
		whole := holds(p.structOf(c.Dir, self), c.Whole) || self == c.Whole
		switch {
		case whole && components[self]:
			found = append(found, Finding{f.file.pos(f.decl.Pos()), "owners", self + " refers to " + c.Whole, "list the components that it needs instead"})
		case !whole && !components[self]:
			continue
		}
		for _, sel := range p.assignedFields(f.decl) {
			o, owned := owners[p.info.Uses[sel.Sel]]
			if owned && o.component != self && !(whole && slices.Contains(c.Open, o.field)) {
				found = append(found, Finding{f.file.pos(sel.Pos()), "owners", fmt.Sprintf("%s assigns %s", f.name(), o.field),
					"call a method of " + o.component + " instead"})
			}
		}
	}
	return found
}

// owner names a field of a component's state, as Type.field, and that component.
type owner struct{ component, field string }

// stateOwners returns the owner of each field of a state, and the names of the components.
func (p *program) stateOwners(c Components) (map[types.Object]owner, map[string]bool) {
	owners, components := map[types.Object]owner{}, map[string]bool{}
	for _, name := range p.done[c.Dir].Scope().Names() {
		s := p.structOf(c.Dir, name)
		if s == nil || s.NumFields() == 0 || name == c.Whole {
			continue
		}
		if first := s.Field(0); name != c.Shared && (!first.Embedded() || first.Name() != c.Shared) {
			continue
		}
		components[name] = true
		for embedded := range s.Fields() {
			state := p.structOf(c.Dir, embedded.Name())
			if !embedded.Embedded() || state == nil || embedded.Name() == c.Shared {
				continue
			}
			for field := range state.Fields() {
				owners[field] = owner{name, embedded.Name() + "." + field.Name()}
			}
		}
	}
	return owners, components
}

// holds reports whether a struct has a field of the named type or a pointer to it, directly or in
// an embedded struct.
func holds(s *types.Struct, typeName string) bool {
	if s == nil {
		return false
	}
	for field := range s.Fields() {
		t := field.Type()
		if pointer, ok := t.(*types.Pointer); ok {
			t = pointer.Elem()
		}
		if named, ok := t.(*types.Named); ok && named.Obj().Name() == typeName {
			return true
		}
		if inner, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() && holds(inner, typeName) {
			return true
		}
	}
	return false
}

// assignedFields returns every field selection in the targets of a function's assignments. For
// a.b.c = 1, these are a.b.c and a.b.
func (p *program) assignedFields(d *ast.FuncDecl) []*ast.SelectorExpr {
	var fields []*ast.SelectorExpr
	ast.Inspect(d.Body, func(n ast.Node) bool {
		for _, target := range p.assigned(n) {
			for sel, ok := target.(*ast.SelectorExpr); ok; sel, ok = sel.X.(*ast.SelectorExpr) {
				fields = append(fields, sel)
			}
		}
		return true
	})
	return fields
}
