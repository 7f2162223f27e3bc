// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clib

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"
)

// Func is the address of a C function, or nil if the library lacks it. It points to C memory, which
// Go's garbage collector ignores.
type Func = unsafe.Pointer

// Symbol is a function that a binding needs.
type Symbol struct {
	Name string
	Func *Func // receives the address
	// Optional marks a function that older versions of the library lack. Func then stays nil, and
	// the binding's call returns [Library.Missing].
	Optional bool
}

// SymbolError lists the functions that a library lacks.
type SymbolError struct {
	Library string   // the name that was used to open the library
	Names   []string // the missing functions
}

// Error names the library and the functions.
func (e *SymbolError) Error() string {
	return fmt.Sprintf("clib: %s has no function %s", e.Library, strings.Join(e.Names, ", "))
}

// Is reports whether target is errors.ErrUnsupported.
func (e *SymbolError) Is(target error) bool { return target == errors.ErrUnsupported }

// Lookup returns the address of a function, or a [*SymbolError].
func (l *Library) Lookup(name string) (Func, error) {
	if strings.ContainsRune(name, 0) || name == "" {
		return nil, l.Missing(name)
	}
	if f := l.handle.lookup(name); f != nil {
		return f, nil
	}
	return nil, l.Missing(name)
}

// Resolve looks up all symbols. The error is a [*SymbolError] with all required functions that are
// missing.
func (l *Library) Resolve(symbols []Symbol) error {
	missing := &SymbolError{Library: l.name}
	for _, s := range symbols {
		f, err := l.Lookup(s.Name)
		if err != nil && !s.Optional {
			missing.Names = append(missing.Names, s.Name)
		}
		*s.Func = f
	}
	if missing.Names != nil {
		return missing
	}
	return nil
}

// Missing returns the error for a call whose function the library lacks.
func (l *Library) Missing(name string) error {
	return &SymbolError{Library: l.name, Names: []string{name}}
}
