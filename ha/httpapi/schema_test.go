// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"encoding"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// object is a JSON object.
type object = map[string]any

// schemas generates JSON schemas for Go types.
type schemas struct {
	t        *testing.T
	all      object
	of       map[string]reflect.Type
	comments map[string]string // keyed by package, type and field, such as "ha.Order.To"
	filled   int64
}

var (
	textual  = reflect.TypeFor[encoding.TextMarshaler]() // read-only
	writer   = reflect.TypeFor[json.Marshaler]()         // read-only
	moment   = reflect.TypeFor[time.Time]()              // read-only
	duration = reflect.TypeFor[time.Duration]()          // read-only
)

// schema returns the schema of a type. Structs are added to the list and referenced.
func (s *schemas) schema(t reflect.Type) object {
	switch {
	case t == moment:
		return object{"type": "string", "format": "date-time"}
	case t == duration:
		return object{"type": "integer", "description": "nanoseconds"}
	case t == reflect.TypeFor[ha.Warnings]():
		return s.schema(reflect.TypeFor[[]ha.Warning]())
	case t == reflect.TypeFor[ha.CommitCount]():
		return object{"oneOf": []any{object{"type": "integer"}, object{"type": "string", "enum": []any{"unknown"}}}}
	case t.Implements(textual):
		return s.text(t)
	}
	switch t.Kind() {
	case reflect.Pointer:
		return s.schema(t.Elem())
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Slice, reflect.Array:
		return object{"type": "array", "items": s.schema(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": s.schema(t.Elem())}
	case reflect.Struct:
		name := t.Name()
		if s.of[name] == nil {
			s.of[name] = t
			s.all[name] = s.structure(t)
		}
		if s.of[name] != t {
			s.t.Errorf("%v and %v have one name", t, s.of[name])
		}
		return object{"$ref": "#/components/schemas/" + name}
	case reflect.Int, reflect.Int32, reflect.Int64, reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return object{"type": "integer"}
	case reflect.Float64:
		return object{"type": "number"}
	}
	s.t.Errorf("no schema for %v", t)
	return nil
}

// text returns the schema of a type that marshals as text. For an enumeration, it lists all values.
func (s *schemas) text(t reflect.Type) object {
	out := object{"type": "string"}
	if t.Kind() != reflect.Uint8 {
		return out
	}
	var words []any
	for i := range 256 {
		v := reflect.New(t).Elem()
		v.SetUint(uint64(i))
		if word, err := v.Interface().(encoding.TextMarshaler).MarshalText(); err == nil && len(word) > 0 {
			words = append(words, string(word))
		}
	}
	out["enum"] = words
	return out
}

func (s *schemas) structure(t reflect.Type) object {
	out, properties, required := object{"type": "object"}, object{}, []any{}
	s.describe(out, t, "")
	if t.Implements(writer) {
		s.written(t, properties)
	} else {
		required = s.fields(t, properties)
	}
	out["properties"] = properties
	if len(required) > 0 {
		out["required"] = required
	}
	return out
}

// fields adds the schemas of a struct's fields, and returns the names of the required fields.
func (s *schemas) fields(t reflect.Type, properties object) (required []any) {
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous || !f.IsExported() || name == "-" {
			continue
		}
		p := s.schema(f.Type)
		owner := t
		if len(f.Index) > 1 {
			owner = t.FieldByIndex(f.Index[:len(f.Index)-1]).Type
		}
		s.describe(p, owner, f.Name)
		switch {
		case !strings.Contains(options, "omit"):
			required = append(required, name)
			if f.Type.Kind() == reflect.Slice && owner.PkgPath() != s.own() {
				p["type"] = []any{"array", "null"}
			}
		}
		properties[name] = p
	}
	return required
}

func (s *schemas) own() string { return "github.com/gausskit/gausskit/ha/httpapi" }

// written returns the schema of a type with a custom marshaler. It derives the schema by encoding a
// value whose fields are all set.
func (s *schemas) written(t reflect.Type, properties object) {
	v := reflect.New(t).Elem()
	s.fill(v)
	text, err := json.Marshal(v.Interface())
	var has object
	if err == nil {
		err = json.Unmarshal(text, &has)
	}
	if err != nil {
		s.t.Errorf("cannot encode %v as a JSON object: %v", t, err)
	}
	for name, value := range has {
		f, found := t.FieldByNameFunc(func(field string) bool { return strings.EqualFold(field, name) })
		var p object
		switch value := value.(type) {
		case string:
			if p = (object{"type": "string"}); found && f.Type.Kind() == reflect.Uint8 {
				p = s.schema(f.Type)
			}
		case bool:
			p = object{"type": "boolean"}
		case float64:
			p = object{"type": "integer"}
		default:
			if !found {
				s.t.Errorf("%v: %s is %v", t, name, value)
				continue
			}
			p = s.schema(f.Type)
		}
		if found {
			s.describe(p, t, f.Name)
		}
		properties[name] = p
	}
}

// fill sets every field to a nonzero value, with a different value for each duration.
func (s *schemas) fill(v reflect.Value) {
	s.filled++
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			s.fill(v.Field(i))
		}
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		if v.Type() == duration {
			v.SetInt(s.filled % 24 * int64(time.Hour))
		} else {
			v.SetInt(1)
		}
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(1)
	default:
		s.t.Errorf("%v has a %v", v.Type(), v.Kind())
	}
}

// describe sets the description from the comment of a type or of one of its fields.
func (s *schemas) describe(schema object, t reflect.Type, field string) {
	output := s.comments[strings.TrimSuffix(path.Base(t.PkgPath())+"."+t.Name()+"."+field, ".")]
	if output != "" && schema["description"] == nil {
		schema["description"] = output
	}
}

// readComments reads the comments of all types and fields in the given packages.
func readComments(t *testing.T, dirs ...string) map[string]string {
	t.Helper()
	out, link := map[string]string{}, regexp.MustCompile(`\[\*?([\w.]+)\]`)
	note := func(key string, groups ...*ast.CommentGroup) {
		for _, g := range groups {
			if out[key] == "" {
				out[key] = link.ReplaceAllString(strings.Join(strings.Fields(g.Text()), " "), "$1")
			}
		}
	}
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool {
				d, ok := n.(*ast.GenDecl)
				if !ok {
					return true
				}
				for _, spec := range d.Specs {
					spec, ok := spec.(*ast.TypeSpec)
					if !ok {
						continue
					}
					key := f.Name.Name + "." + spec.Name.Name
					note(key, spec.Doc, d.Doc)
					if st, ok := spec.Type.(*ast.StructType); ok {
						for _, field := range st.Fields.List {
							for _, id := range field.Names {
								note(key+"."+id.Name, field.Doc, field.Comment)
							}
						}
					}
				}
				return false
			})
		}
	}
	return out
}
