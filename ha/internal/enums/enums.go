// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package enums converts the enumerations of package ha (states, reasons, results, ...) to and from
// text. They are small integers with a table of names, and JSON uses the names. Every value that is
// written can be read back. Encoding a value that has no name is an error, but an unnamed zero value
// is encoded as the empty string.
package enums

import (
	"fmt"
	"slices"
	"strings"
)

// Name returns the name of a value, or Type(n) if it has none.
func Name[T ~uint8](v T, names []string) string {
	if int(v) < len(names) && names[v] != "" {
		return names[v]
	}
	return fmt.Sprintf("%s(%d)", typeName(v), uint8(v))
}

// Marshal returns the name of a value, or an error if it has none.
func Marshal[T ~uint8](v T, names []string) ([]byte, error) {
	if int(v) >= len(names) || (names[v] == "" && v != 0) {
		return nil, fmt.Errorf("ha: cannot format %s: no such value", Name(v, names))
	}
	return []byte(names[v]), nil
}

// Unmarshal sets v to the value with the given name.
func Unmarshal[T ~uint8](v *T, names []string, text []byte) error {
	i := slices.Index(names, string(text))
	if i < 0 {
		return fmt.Errorf("ha: parse %s %q: not one of %q", typeName(*v), text, slices.DeleteFunc(slices.Clone(names), func(s string) bool { return s == "" }))
	}
	*v = T(i)
	return nil
}

// typeName returns the name of a type without its package.
func typeName(v any) string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", v), ".")
	return name
}
