// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package fields encodes, parses and compares a struct of settings according to a table of its
// fields. A field with the zero value is unset.
package fields

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Field describes one field of the struct S.
type Field[S any] struct {
	Name     string                  // the Go field name
	Check    func(*S) []string       // validates the field independently of the others
	Duration func(*S) *time.Duration // the field's address; nil if it is not a duration

	key    string                      // the field's name in JSON
	text   func(*S) any                // JSON value, or nil if the field is unset
	read   func(*S, []byte) error      // parses the value that the text function returns
	differ func(old, next *S) []string // describes a change; nil if unchanged
}

// Of describes a field that uses its type's own JSON form. The check function may be nil if every
// value is valid. If the differ function is nil, a change is shown as the complete old and new values.
func Of[S any, T comparable](name string, at func(*S) *T, check func(T) []string, differ func(old, next T) []string) Field[S] {
	var none T
	f := Field[S]{
		Name: name, key: keyOf(name),
		text: func(s *S) any {
			if *at(s) == none {
				return nil
			}
			return *at(s)
		},
		read:   func(s *S, text []byte) error { return json.Unmarshal(text, at(s)) },
		Check:  func(*S) []string { return nil },
		differ: func(old, next *S) []string { return Change(name, *at(old), *at(next)) },
	}
	if check != nil {
		f.Check = func(s *S) []string { return check(*at(s)) }
	}
	if differ != nil {
		f.differ = func(old, next *S) []string { return differ(*at(old), *at(next)) }
	}
	return f
}

// Duration describes a duration, which is written as "5s".
func Duration[S any](name string, at func(*S) *time.Duration, check func(time.Duration) []string) Field[S] {
	f := Of(name, at, check, nil)
	f.Duration = at
	f.text = func(s *S) any {
		if *at(s) == 0 {
			return nil
		}
		return at(s).String()
	}
	f.read = func(s *S, text []byte) error {
		var word DurationText
		if json.Unmarshal(text, &word) != nil {
			return fmt.Errorf("want a duration such as \"5s\", not %s", text)
		}
		var err error
		*at(s), err = time.ParseDuration(string(word))
		return err
	}
	return f
}

// DurationText is a duration as users write it. Zero needs no unit, so YAML passes it as a number.
type DurationText string

// UnmarshalJSON accepts a string or the number 0.
func (t *DurationText) UnmarshalJSON(text []byte) error {
	if string(text) == "0" {
		text = []byte(`"0"`)
	}
	return json.Unmarshal(text, (*string)(t))
}

// keyOf returns a field's name in JSON: "maxLag" for MaxLag, and "ttl" for TTL.
func keyOf(name string) string {
	if name == strings.ToUpper(name) {
		return strings.ToLower(name)
	}
	return strings.ToLower(name[:1]) + name[1:]
}

// Table lists each field of S once.
type Table[S any] []Field[S]

// Differences describes the fields that differ, in the order of the table. It returns nil if none do.
func (t Table[S]) Differences(old, next *S) []string {
	var all []string
	for i := range t {
		all = append(all, t[i].differ(old, next)...)
	}
	return all
}

// Change formats the old and new values of a setting, as in "ttl: 5s -> 8s". The name is
// a path of Go field names, and appears as users write it. Change returns nil if they are equal.
func Change[T comparable](name string, old, next T) []string {
	if old == next {
		return nil
	}
	path := strings.Split(name, ".")
	for i := range path {
		path[i] = keyOf(path[i])
	}
	return []string{fmt.Sprintf("%s: %v -> %v", strings.Join(path, "."), old, next)}
}

// Marshal returns the fields that are set as a JSON object.
func (t Table[S]) Marshal(s *S) ([]byte, error) {
	out := map[string]any{}
	for i := range t {
		if v := t[i].text(s); v != nil {
			out[t[i].key] = v
		}
	}
	return json.Marshal(out) // map keys are written in sorted order
}

// Unmarshal parses the output of Marshal, and treats null as unset. It replaces *s only if there is no
// error. Otherwise it reports each key that is unknown or invalid on a line that starts with prefix.
func (t Table[S]) Unmarshal(text []byte, s *S, prefix string) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(text, &raw); err != nil {
		return fmt.Errorf("%s: %w", prefix, unreadable(err))
	}
	var out S
	var errs []error
	bad := func(key string, err error) {
		errs = append(errs, fmt.Errorf("%s: %s: %w", prefix, key, err))
	}
	for i := range t {
		key := t[i].key
		if v, ok := raw[key]; ok && string(v) != "null" {
			if err := t[i].read(&out, v); err != nil {
				bad(key, unreadable(err))
			}
		}
		delete(raw, key)
	}
	for _, key := range slices.Sorted(maps.Keys(raw)) {
		bad(key, errors.New("unknown setting"))
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	*s = out
	return nil
}

// unreadable rewrites a type mismatch error from encoding/json so that it names the expected JSON
// type instead of the Go type.
func unreadable(err error) error {
	var wrong *json.UnmarshalTypeError
	if !errors.As(err, &wrong) {
		return err
	}
	kind := wrong.Type
	for kind.Kind() == reflect.Pointer { // types with their own unmarshaler
		kind = kind.Elem()
	}
	want := "an object"
	switch kind.Kind() {
	case reflect.Bool:
		want = "true or false"
	case reflect.Int:
		want = "a whole number"
	case reflect.String, reflect.Uint8:
		want = "a quoted string"
	}
	if wrong.Field != "" {
		want = wrong.Field + ": want " + want
	} else {
		want = "want " + want
	}
	return fmt.Errorf("%s, not a JSON %s", want, wrong.Value)
}

// Validate checks each field, then calls contradictions, and finally checks the durations against each
// other by calling proportions with the defaults filled in. It returns all violations.
func (t Table[S]) Validate(s S, withDefaults func(S) S, contradictions, proportions func(S) []string) (found []string) {
	one, two := s, s
	var broken []*Field[S] // timeouts with invalid values
	for i := range t {
		f := &t[i]
		wrong := f.Check(&s)
		found = append(found, wrong...)
		if len(wrong) > 0 && f.Duration != nil {
			broken = append(broken, f)
			*f.Duration(&one) = 0
		}
	}
	found = append(found, contradictions(s)...)

	// Check the timeouts against each other. The intended value of an invalid timeout is unknown,
	// so try two different substitutes and report only the violations that occur with both.
	one = withDefaults(one)
	for _, f := range broken {
		*f.Duration(&two) = 2 * *f.Duration(&one)
	}
	also := proportions(withDefaults(two))
	for _, text := range proportions(one) {
		if slices.Contains(also, text) {
			found = append(found, text)
		}
	}
	return found
}

// Overridden lists the fields that are set in mine and differ in theirs, with both values, sorted by key.
func (t Table[S]) Overridden(mine, theirs *S) []string {
	text := func(f *Field[S], s *S) []byte {
		v := f.text(s)
		if v == nil {
			return nil
		}
		encoded, _ := json.Marshal(v) // a value that cannot be encoded counts as unset
		return bytes.Trim(encoded, `"`)
	}
	var out []string
	for _, f := range slices.SortedFunc(slices.Values(t), func(a, b Field[S]) int { return strings.Compare(a.key, b.key) }) {
		if given, has := text(&f, mine), text(&f, theirs); given != nil && !bytes.Equal(given, has) {
			out = append(out, fmt.Sprintf("%s: %s here, %s in the cluster", f.key, given, cmp.Or(string(has), "its default")))
		}
	}
	return out
}

// DecodeStrictly is like json.Unmarshal, but rejects unknown keys.
func DecodeStrictly(text []byte, v any) error {
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	return strict.Decode(v)
}

// FormatDuration returns the text of a duration, or "" if it is unset.
func FormatDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// ParseDuration reads the output of [FormatDuration]. The error begins with the key.
func ParseDuration(key, text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", key, err)
	}
	return d, nil
}

// PhasesJSON returns a JSON object with each duration as a number and as text, and with their total.
func PhasesJSON(names [3]string, parts ...time.Duration) []byte {
	text, total := []byte("{"), time.Duration(0)
	for i, part := range parts {
		text = fmt.Appendf(text, "%q:%d,%q:%q,", names[i], part, names[i]+"Text", part)
		total += part
	}
	return fmt.Appendf(text, "%q:%q}", "totalText", total)
}
