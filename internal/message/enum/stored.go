// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package enum

import (
	"fmt"
	"slices"
	"strings"
)

// The functions in this file serve enumerations that are stored by name. An empty entry in their tables
// means that the value has no name. Every value that is written can be read back.

// StoredName is like [Name], but treats a value with an empty name as unknown.
func StoredName[E ~uint8](v E, names []string) string {
	if name := Name(v, names); name != "" {
		return name
	}
	return Name(v, nil)
}

// Marshal returns the name of a value, or an error if it has none. An unnamed zero value is encoded as
// the empty string.
func Marshal[E ~uint8](v E, names []string) ([]byte, error) {
	if int(v) >= len(names) || (names[v] == "" && v != 0) {
		pkg, _ := typeName(v)
		return nil, fmt.Errorf("%s: cannot format %s: no such value", pkg, Name(v, nil))
	}
	return []byte(names[v]), nil
}

// Unmarshal sets v to the value with the given name.
func Unmarshal[E ~uint8](v *E, names []string, text []byte) error {
	i := slices.Index(names, string(text))
	if i < 0 {
		pkg, kind := typeName(*v)
		return fmt.Errorf("%s: parse %s %q: not one of %q", pkg, kind, text, slices.DeleteFunc(slices.Clone(names), func(s string) bool { return s == "" }))
	}
	*v = E(i)
	return nil
}

func typeName(v any) (pkg, name string) {
	pkg, name, _ = strings.Cut(fmt.Sprintf("%T", v), ".")
	return pkg, name
}
