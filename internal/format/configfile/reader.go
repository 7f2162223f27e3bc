// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package configfile

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/internal/message/spell"
)

// reader fills a configuration from a YAML tree. The library's decoder is not used, because it
// stops at the first unknown key, reads `on` as a boolean where a string is expected, and suggests
// no corrections.
type reader struct {
	format *Format
	origin *Document
	root   reflect.Type
	found  []*Problem
	meant  []string // correct names of the keys that the file misspells
	left   int      // remaining node budget; one alias can expand to many nodes
}

// These limits bound the work of parsing a file, no matter how far its aliases and merge keys
// expand.
const (
	bytesPerNode = 64  // a long text counts as several nodes
	maxMerges    = 32  // nesting depth of merge keys
	maxSmall     = 100 // maximum nodes in a value that is decoded as JSON
)

// visit resolves an alias and counts the node. It returns nil when the limit is exceeded,
// which Parse reports.
func (r *reader) visit(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	r.left -= 1 + len(n.Value)/bytesPerNode
	if r.left < 0 {
		return nil
	}
	return n
}

// isSmall reports whether a tree fits the remaining node budget, and deducts its nodes from that
// budget.
func (r *reader) isSmall(n *yaml.Node, left *int) bool {
	*left--
	if *left < 0 {
		return false
	}
	n = r.visit(n)
	return n != nil && !slices.ContainsFunc(n.Content, func(c *yaml.Node) bool { return !r.isSmall(c, left) })
}

func (r *reader) bad(n *yaml.Node, key, format string, args ...any) {
	if len(r.found) <= MaxProblems {
		r.found = append(r.found, r.origin.report(position{n.Line, n.Column}, key, fmt.Sprintf(format, args...)))
	}
}

func (r *reader) read(root *yaml.Node, v reflect.Value) {
	if root.Kind == yaml.DocumentNode && len(root.Content) == 1 {
		root = root.Content[0]
	}
	r.value(root, "", v)
}

// value reads a node into v. On an error it records a problem and leaves v unchanged.
func (r *reader) value(n *yaml.Node, key string, v reflect.Value) {
	if n = r.visit(n); n == nil {
		return
	}
	if n.Kind == yaml.ScalarNode && n.Tag == "!!null" {
		r.origin.nulls = append(r.origin.nulls, key)
		return // the same as an omitted key
	}
	switch {
	case v.Kind() == reflect.Pointer:
		fresh := reflect.New(v.Type().Elem())
		r.value(n, key, fresh.Elem())
		v.Set(fresh)
	case slices.Contains(r.format.JSON, v.Type()):
		r.json(n, key, v)
	case n.Kind == yaml.SequenceNode && v.Kind() == reflect.String && r.joinsList(key):
		var items []string
		r.list(n, key, reflect.ValueOf(&items).Elem())
		v.SetString(strings.Join(items, ","))
	case n.Kind == yaml.ScalarNode && r.format.Shorthand[v.Type()] != "":
		r.scalar(n, key, v.FieldByName(r.format.Shorthand[v.Type()]))
	case isScalar(v):
		r.scalar(n, key, v)
	case v.Kind() == reflect.Struct:
		r.fields(n, key, v)
	case v.Kind() == reflect.Map:
		r.entries(n, key, v)
	case v.Kind() == reflect.Slice:
		r.list(n, key, v)
	}
}

// joinsList reports whether the string at key may be written as a list. It returns false for list
// items, to prevent endless recursion on a list that contains itself.
func (r *reader) joinsList(key string) bool {
	return r.format.JoinsList != nil && r.format.JoinsList(key) && !strings.HasSuffix(key, "]")
}

func isScalar(v reflect.Value) bool {
	_, text := v.Addr().Interface().(encoding.TextUnmarshaler)
	return text || (v.Kind() != reflect.Struct && v.Kind() != reflect.Map && v.Kind() != reflect.Slice)
}

// json reads a value whose type has its own JSON form.
func (r *reader) json(n *yaml.Node, key string, v reflect.Value) {
	var plain any
	if n.Kind == yaml.ScalarNode {
		plain = n.Value // an all-digit password is still a string
	} else if !r.isSmall(n, new(maxSmall)) {
		r.bad(n, key, "is too large, or contains itself")
		return
	} else if err := n.Load(&plain); err != nil {
		r.bad(n, key, "cannot be read: %v", err)
		return
	}
	text, err := json.Marshal(plain)
	if err == nil {
		err = json.Unmarshal(text, v.Addr().Interface())
	}
	if err != nil {
		r.bad(n, key, "%v", err)
	}
}

// FieldName returns the configuration key of a field.
func FieldName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	if name == "" {
		name, _, _ = strings.Cut(f.Tag.Get("json"), ",")
	}
	switch {
	case name == "-" || !f.IsExported() || f.Anonymous: // the keys of an embedded struct belong to its parent
		return ""
	case name != "":
		return name
	case f.Name == strings.ToUpper(f.Name):
		return strings.ToLower(f.Name) // TTL
	}
	return strings.ToLower(f.Name[:1]) + f.Name[1:]
}

// loose normalizes a key, so that dataDir, data_dir and data-dir are equal.
func loose(name string) string {
	return strings.ToLower(strings.Map(func(c rune) rune {
		if c == '_' || c == '-' || unicode.IsSpace(c) {
			return -1
		}
		return c
	}, name))
}

// pairs yields the entries of a mapping, including entries merged in with << unless the mapping
// overrides them.
func (r *reader) pairs(n *yaml.Node, key string, take func(name, value *yaml.Node)) {
	r.merge(n, key, nil, map[string]bool{}, take)
}

// merge does the work of reader.pairs for a merged mapping. The argument "outer" lists the mappings
// that this mapping is merged into, and "taken" holds the keys that take precedence.
func (r *reader) merge(n *yaml.Node, key string, outer []*yaml.Node, taken map[string]bool, take func(name, value *yaml.Node)) {
	switch {
	case n == nil:
		return
	case n.Kind != yaml.MappingNode:
		r.bad(n, key, "want a mapping, not %s", kindOf(n))
		return
	case slices.Contains(outer, n):
		r.bad(n, key, "the mapping merges itself (<<)")
		return
	case len(outer) > maxMerges:
		r.bad(n, key, "merge keys (<<) are nested more than %d deep", maxMerges)
		return
	}
	var merged []*yaml.Node
	for i := 0; i+1 < len(n.Content) && r.visit(n.Content[i]) != nil; i += 2 {
		switch name := n.Content[i]; {
		case name.Tag == "!!merge":
			merged = append(merged, n.Content[i+1])
		case name.Kind != yaml.ScalarNode:
			r.bad(name, key, "want a name, not %s", kindOf(name))
		case len(outer) == 0 || !taken[loose(name.Value)]: // pass on duplicates in the outermost mapping, so that the caller can report them
			taken[loose(name.Value)] = true
			take(name, n.Content[i+1])
		}
	}
	for _, m := range merged {
		if m = r.visit(m); m == nil || m.Kind != yaml.SequenceNode {
			r.merge(m, key, append(outer, n), taken, take)
			continue
		}
		for _, from := range m.Content {
			r.merge(r.visit(from), key, append(outer, n), taken, take)
		}
	}
}

func kindOf(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	}
	return fmt.Sprintf("%.40q", n.Value)
}

// Below returns the key of an entry in a section.
func Below(key, name string) string {
	if key == "" {
		return name
	}
	return key + "." + name
}

func (r *reader) fields(n *yaml.Node, key string, v reflect.Value) {
	names := map[string]int{}
	var known []string
	fields := reflect.VisibleFields(v.Type())
	for i, f := range fields {
		if name := FieldName(f); name != "" {
			names[loose(name)] = i
			known = append(known, name)
		}
	}
	seen := map[int]int{}
	r.pairs(n, key, func(name, value *yaml.Node) {
		i, ok := names[loose(name.Value)]
		if !ok {
			r.unknown(name, key, known)
			return
		}
		full := Below(key, FieldName(fields[i]))
		if line, twice := seen[i]; twice {
			r.bad(name, full, "duplicate key, first used in line %d", line)
			return
		}
		seen[i] = name.Line
		r.origin.at[full] = position{name.Line, name.Column}
		r.value(value, full, v.FieldByIndex(fields[i].Index))
	})
}

func (r *reader) unknown(name *yaml.Node, key string, known []string) {
	if len(r.found) > MaxProblems {
		return
	}
	lower := make([]string, len(known))
	for i, k := range known {
		lower[i] = loose(k)
	}
	text := "no such key"
	if near := spell.Nearest(loose(name.Value), lower); near != "" {
		near = known[slices.Index(lower, near)]
		r.meant = append(r.meant, Below(key, near))
		text += fmt.Sprintf("; did you mean %s?", near)
	} else if place := r.placeOf(name.Value); place != "" {
		r.meant = append(r.meant, place)
		text += " here; did you mean " + place + "?"
	} else {
		text += "; valid keys: " + strings.Join(known, ", ")
	}
	r.bad(name, Below(key, name.Value), "%s", text)
}

// placeOf returns the correct location of a key that was put in the wrong section.
func (r *reader) placeOf(name string) string {
	var found []string
	var walk func(t reflect.Type, key string)
	walk = func(t reflect.Type, key string) {
		for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		if t.Kind() != reflect.Struct {
			return
		}
		for _, field := range reflect.VisibleFields(t) {
			f := FieldName(field)
			if f == "" {
				continue
			}
			if loose(f) == loose(name) {
				found = append(found, Below(key, f))
			}
			walk(field.Type, Below(key, f))
		}
	}
	walk(r.root, "")
	if len(found) > 1 { // a key that lacks its indentation belongs to a section that was already read
		found = slices.DeleteFunc(found, func(place string) bool { return !r.origin.Has(place[:max(0, strings.LastIndex(place, "."))]) })
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

func (r *reader) entries(n *yaml.Node, key string, v reflect.Value) {
	out := reflect.MakeMap(v.Type())
	seen := map[string]int{}
	r.pairs(n, key, func(name, value *yaml.Node) {
		word := strings.TrimSpace(name.Value)
		if r.format.KeepsCase == nil || !r.format.KeepsCase(key) {
			word = strings.ToLower(word)
		}
		full := Below(key, word)
		if line, twice := seen[strings.ToLower(word)]; twice {
			r.bad(name, full, "duplicate key, first used in line %d", line)
			return
		}
		seen[strings.ToLower(word)] = name.Line
		r.origin.at[full] = position{name.Line, name.Column}
		element := reflect.New(v.Type().Elem()).Elem()
		r.value(value, full, element)
		out.SetMapIndex(reflect.ValueOf(word).Convert(v.Type().Key()), element)
	})
	v.Set(out)
}

// list reads a list. It accepts a single value as a list of one.
func (r *reader) list(n *yaml.Node, key string, v reflect.Value) {
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content[:min(len(n.Content), max(r.left, 0))]
	} else if n.Kind == yaml.MappingNode && v.Type().Elem().Kind() != reflect.Struct {
		r.bad(n, key, "want a list, not %s", kindOf(n))
		return
	}
	out := reflect.MakeSlice(v.Type(), len(items), len(items))
	for i, item := range items {
		full := key + "[" + strconv.Itoa(i) + "]"
		r.origin.at[full] = position{item.Line, item.Column}
		r.value(item, full, out.Index(i))
	}
	v.Set(out)
}

// scalar parses a value from its literal text, so that a port number or `on` stays a string where a
// string is expected.
func (r *reader) scalar(n *yaml.Node, key string, v reflect.Value) {
	if n.Kind != yaml.ScalarNode {
		r.bad(n, key, "want %s, not %s", wanted(v), kindOf(n))
		return
	}
	text := r.text(n, key)
	if slices.Contains(r.format.LowerCase, v.Type()) {
		v.SetString(strings.ToLower(text))
		return
	}
	if slices.Contains(r.format.Durations, v.Type()) {
		v = v.Addr().Convert(reflect.TypeFor[*time.Duration]()).Elem()
	}
	if err := setScalar(v, text); err != nil {
		r.bad(n, key, "%v", err)
	}
}

func setScalar(v reflect.Value, text string) error {
	switch at := v.Addr().Interface().(type) {
	case *time.Duration:
		return setDuration(at, text)
	case encoding.TextUnmarshaler:
		if err := at.UnmarshalText([]byte(text)); err != nil {
			if at.UnmarshalText([]byte(strings.ToLower(text))) == nil {
				return nil
			}
			return errors.New(strings.TrimPrefix(err.Error(), "ha: "))
		}
		return nil
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		switch strings.ToLower(text) {
		case "true", "yes", "on":
			v.SetBool(true)
		case "false", "no", "off":
			v.SetBool(false)
		default:
			return fmt.Errorf("%.40q: want %s", text, wanted(v))
		}
	case reflect.Int:
		i, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("%.40q: want %s", text, wanted(v))
		}
		v.SetInt(int64(i))
	default:
		return fmt.Errorf("values of type %s are not supported", v.Type())
	}
	return nil
}

// setDuration parses "1m30s", and informal forms such as "5 s", "2 min" and "1 d".
func setDuration(d *time.Duration, text string) error {
	word := strings.ToLower(strings.Join(strings.Fields(text), ""))
	word = strings.Replace(word, "min", "m", 1)
	if days, ok := strings.CutSuffix(word, "d"); ok {
		if n, err := strconv.Atoi(days); err == nil && n < 1000 {
			word = strconv.Itoa(24*n) + "h"
		}
	}
	v, err := time.ParseDuration(word)
	if err != nil {
		return fmt.Errorf("%.40q: want a duration with a unit, such as 5s or 10m", text)
	}
	*d = v
	return nil
}

func wanted(v reflect.Value) string {
	switch v.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Int:
		return "a whole number"
	}
	return "a single value"
}

// text returns the value of a scalar with insignificant surrounding spaces removed.
func (r *reader) text(n *yaml.Node, key string) string {
	trimmed := strings.TrimSpace(n.Value)
	if quoted := n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0; !quoted || trimmed == n.Value {
		return trimmed
	}
	if kept := strings.Trim(n.Value, "\r\n"); r.format.KeepsSpaces != nil && r.format.KeepsSpaces(key, trimmed) { // a line break is not valid in a parameter
		return kept
	}
	if o := r.origin; len(o.Warnings) < MaxProblems {
		o.Warnings = append(o.Warnings, o.report(position{n.Line, n.Column}, key, "the spaces at the ends of the quoted value are ignored"))
	}
	return trimmed
}
