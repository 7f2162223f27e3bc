// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestLongConditions(t *testing.T) {
	const source = `package a

var four = a && b && c && d
var five = a && b && c && d && e
var nested = a && (b || !(c && d && e))
var inCall = a && b && c && f(a || b || c)
var longInCall = a && f(a || b || c || d || e)
var inLiteral = a && func() bool { return a && b && c && d && e && g }()
`
	files := parse(t, "a.go", source, "a_test.go", source)
	expect(t, layout.LongConditions(files[0]), "a.go:4 condition with 5 operands", "a.go:5 condition with 5 operands",
		"a.go:7 condition with 5 operands", "a.go:8 condition with 6 operands")
	expect(t, layout.LongConditions(files[1]))
}

func TestMixedConditions(t *testing.T) {
	files := parse(t, "a.go", `package a

var clear = (a && b) || (c && (d || e))
var left = a && b || c
var right = a || b && c
var nested = a && !(b || c && d)
var inCall = f(a && b || c)
`)
	const what = " && and || without parentheses"
	expect(t, layout.MixedConditions(files[0]), "a.go:4"+what, "a.go:5"+what, "a.go:6"+what, "a.go:7"+what)
}

func TestFieldWriters(t *testing.T) {
	const both = "m.Two = 1; m.Group.N = 1; _ = &m.Group; o.Read = m.Read"
	files := parse(t,
		"p/a.go", "package p\ntype M struct{ Two, Three, Read int; Group struct{ N int } }\ntype O struct{ Two, Read int }\n"+
			"func a(m *M, o *O) { "+both+"; m.Two, m.Three = 2, 3 }\n",
		"p/b.go", "package p\nfunc b(m *M, o *O) { "+both+"; m.Three++ }\n",
		"p/c.go", "package p\nfunc c(m *M, o *O) { o.Two = m.Two; o.Read = m.Read; m.Group.N = 1; _ = &m.Group; _ = &m.Three }\n",
		"p/d_test.go", "package p\nfunc d(m *M) { m.Two = 1 }\n")
	expect(t, layout.Except(layout.FieldWriters("m", "p", "M", files), nil), "p/c.go M.Three is assigned in a.go, b.go, c.go")
	expect(t, layout.Except(layout.FieldWriters("m", "p", "Renamed", files), nil), "p no struct Renamed")
}

func TestExcept(t *testing.T) {
	at := func(pos string) layout.Finding {
		return layout.Finding{Pos: pos, Rule: "rule", What: "breach", Advice: "fix it"}
	}
	found := map[string][]layout.Finding{"same": {at("s")}, "grown": {at("g1"), at("g2")}, "shrunk": {at("k")}, "new": {at("n")}}
	known := map[string]int{"same": 1, "grown": 1, "shrunk": 2, "fixed": 1}
	expect(t, layout.Except(found, known), "g1 breach", "g2 breach", "n breach",
		"shrunk 2 exceptions are listed and 1 needed", "fixed 1 exceptions are listed and 0 needed")
}
