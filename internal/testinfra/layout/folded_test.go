// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestFoldedStatements(t *testing.T) {
	const source = `package a

func f() {
	if err := g(); err != nil {}
	if n, err = g(); err != nil {}
	a, b = b, a
	a, b, c := g()
	if g(); done {}
	if n = g(); done {}
	if s.n = g(); s.n > 0 {}
	switch n++; n {}
	a, b, c = 1, 2, 3
}
`
	files := parse(t, "a.go", source, "a_test.go", source)
	const effect = " begins with a side effect"
	expect(t, layout.FoldedStatements(files[0]), "a.go:8 if"+effect, "a.go:9 if"+effect, "a.go:10 if"+effect, "a.go:11 switch"+effect, "a.go:12 assignment of 3 values")
	expect(t, layout.FoldedStatements(files[1]))
}
