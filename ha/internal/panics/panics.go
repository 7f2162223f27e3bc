// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package panics turns a panic in the embedding program's code into an error. A manager calls that
// code on its own goroutines, where the program cannot recover, and a panic would end the managers of
// all clusters in the process while their servers keep running.
package panics

import (
	"fmt"
	"runtime"
	"runtime/debug"
)

// Site identifies the call stack of a panic.
type Site [32]uintptr

// Error is a recovered panic. It does not wrap the panic's value, which must not be mistaken for a
// result of the call.
type Error struct {
	Source string // what was called, such as "the engine"
	Value  string
	Stack  string
	Site   Site
}

// Error returns the source and the panic's value.
func (e *Error) Error() string { return e.Source + " panicked: " + e.Value }

// Uncertain returns true, because the call may have taken effect before the panic.
func (e *Error) Uncertain() bool { return true }

// Reporter receives each recovered panic. It may be nil.
type Reporter func(*Error)

// Call returns the result of f, or an *Error if f panics.
func (report Reporter) Call(source string, f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			e := &Error{Source: source, Value: fmt.Sprint(value), Stack: string(debug.Stack())}
			runtime.Callers(0, e.Site[:])
			if report != nil {
				report(e)
			}
			err = e
		}
	}()
	return f()
}

// Run is like Call for a function without a result.
func (report Reporter) Run(source string, f func()) error {
	return report.Call(source, func() error {
		f()
		return nil
	})
}

// Value is like [Reporter.Call] for a function that also returns a value.
func Value[T any](report Reporter, source string, f func() (T, error)) (v T, err error) {
	err = report.Call(source, func() (err error) {
		v, err = f()
		return err
	})
	return v, err
}
