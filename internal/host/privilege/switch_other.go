// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package privilege

import "github.com/gausskit/gausskit/internal/host/atomicfile"

// As calls f.
func As(_ atomicfile.Owner, f func() error) error { return f() }

// Pin calls f with the path.
func Pin(path string, f func(pinned string) error) error { return f(path) }

// PinOwned calls f with the path.
func PinOwned(path string, _ int, f func(pinned string) error) error { return f(path) }
