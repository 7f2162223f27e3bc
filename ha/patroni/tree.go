// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/internal/format/configfile"
)

// tree is a YAML mapping. Its values are trees, lists and strings; null values are left out. Scalars
// keep their spelling, so that a server parameter such as 0700 keeps its meaning.
type tree map[string]any

// parse reads YAML or JSON. Its errors never quote the file, because the file contains passwords.
func parse(f File) (tree, error) {
	text, err := configfile.Decode(f.Text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	var root yaml.Node
	isContent := func(line string) bool { line = strings.TrimSpace(line); return line != "" && line[0] != '#' }
	if !slices.ContainsFunc(strings.Split(text, "\n"), isContent) {
		return tree{}, nil
	}
	if err := yaml.Load(withoutJSONEscapes(text), &root); err != nil {
		if at := (*yaml.LoadError)(nil); errors.As(err, &at) {
			return nil, fmt.Errorf("%s:%d:%d: invalid YAML", f.Name, at.Mark.Line, at.Mark.Column)
		}
		return nil, fmt.Errorf("%s: want one valid YAML document", f.Name)
	}
	budget := 50_000
	t, ok := valueOf(&root, &budget).(tree)
	switch {
	case budget < 0:
		return nil, fmt.Errorf("%s: the file has too many values once its aliases are expanded", f.Name)
	case !ok:
		return nil, fmt.Errorf("%s: want a YAML mapping of keys to values", f.Name)
	}
	return t, nil
}

// withoutJSONEscapes re-encodes JSON text to eliminate the escapes that the YAML parser rejects,
// such as the surrogate pairs that Patroni writes. It returns any other text unchanged.
func withoutJSONEscapes(text string) []byte {
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if json.Valid([]byte(text)) && decoder.Decode(&value) == nil {
		if plain, err := json.Marshal(value); err == nil {
			return plain
		}
	}
	return []byte(text)
}

// valueOf expands aliases and merge keys. The budget limits the expansion, so that circular aliases
// cannot cause endless recursion.
func valueOf(n *yaml.Node, budget *int) any {
	*budget--
	switch {
	case *budget < 0:
		return nil
	case n.Kind == yaml.AliasNode:
		return valueOf(n.Alias, budget)
	case n.Kind == yaml.DocumentNode && len(n.Content) > 0:
		return valueOf(n.Content[0], budget)
	case n.Kind == yaml.ScalarNode && n.ShortTag() != "!!null":
		return n.Value
	case n.Kind == yaml.SequenceNode:
		var list []any
		for i := 0; i < len(n.Content) && *budget >= 0; i++ {
			list = append(list, valueOf(n.Content[i], budget))
		}
		return list
	case n.Kind != yaml.MappingNode:
		return nil
	}
	inherited, own := tree{}, tree{}
	for i := 0; i+1 < len(n.Content) && *budget >= 0; i += 2 {
		key, value := n.Content[i].Value, valueOf(n.Content[i+1], budget)
		if key != "<<" {
			own[key] = value
			continue
		}
		for _, item := range slices.Backward(asList(value)) {
			parent, _ := item.(tree)
			maps.Copy(inherited, parent)
		}
	}
	maps.Copy(inherited, own)
	maps.DeleteFunc(inherited, func(_ string, v any) bool { return v == nil })
	return inherited
}

func asList(v any) []any {
	if list, ok := v.([]any); ok || v == nil {
		return list
	}
	return []any{v}
}

// merge overrides t with the values of other, section by section.
func (t tree) merge(other tree) {
	for key, value := range other {
		if section, ok := value.(tree); ok {
			t.child(key).merge(section)
		} else {
			t[key] = value
		}
	}
}

// child returns a section, and creates it if it is missing.
func (t tree) child(key string) tree {
	section, ok := t[key].(tree)
	if !ok {
		section = tree{}
		t[key] = section
	}
	return section
}

// take removes the value at a dotted path and returns it, or nil. The values that remain in the
// end are those that were not converted.
func (t tree) take(path string) any {
	if key, rest, nested := strings.Cut(path, "."); nested {
		section, _ := t[key].(tree)
		return section.take(rest)
	}
	value := t[path]
	delete(t, path)
	return value
}

// set stores a value at a dotted path.
func (t tree) set(path, value string) {
	if key, rest, nested := strings.Cut(path, "."); nested {
		t.child(key).set(rest, value)
	} else {
		t[path] = value
	}
}

func (t tree) keys() []string { return slices.Sorted(maps.Keys(t)) }

// paths returns the dotted paths of all values.
func (t tree) paths(prefix string) (paths []string) {
	for _, key := range t.keys() {
		if section, ok := t[key].(tree); ok {
			paths = append(paths, section.paths(prefix+key+".")...)
		} else {
			paths = append(paths, prefix+key)
		}
	}
	return paths
}
