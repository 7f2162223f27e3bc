// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package problem_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/message/problem"
)

type code string

func (c code) String() string { return string(c) }

func TestText(t *testing.T) {
	where := []string{problem.If(true, "node m1"), problem.If(false, "offset -1"), "port", problem.Quote("abcd", 3)}
	if got, want := problem.Text(code("not-a-number"), "must be digits", "", where...), `node m1: port: "abc"...: must be digits (not-a-number)`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestJoinAndErrors(t *testing.T) {
	invalid := errors.New("x: invalid value")
	a, b := errors.New("a"), errors.New("b")
	if got, want := problem.Join(invalid, []error{a, b}), "x: invalid value: a; b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := problem.Join[error](invalid, nil), "x: no problems found (use Problems.Err to convert Problems to an error)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := problem.Errors([]error{a, b}); !slices.Equal(got, []error{a, b}) {
		t.Errorf("Errors = %v, want both errors in order", got)
	}
}

func TestMostRepeatedAndNames(t *testing.T) {
	same := func(a, b string) bool { return a == b && a != "" }
	for _, c := range []struct {
		members []string
		want    int
	}{
		{nil, -1},
		{[]string{""}, -1},
		{[]string{"", "a", "b"}, 1},
		{[]string{"a", "b", "b", "a"}, 0},
		{[]string{"a", "b", "b"}, 1},
	} {
		if got := problem.Most(c.members, same); got != c.want {
			t.Errorf("Most(%q) = %d, want %d", c.members, got, c.want)
		}
	}
	type member struct {
		id   int
		name string
	}
	members := []member{{1, "a"}, {2, ""}, {1, "b"}, {1, "a"}}
	var found []string
	for m, before := range problem.Repeated(members, func(a, b member) bool { return a.id == b.id }) {
		found = append(found, m.name+" as "+before.name)
	}
	for name, why := range problem.Names(members, func(m member) string { return m.name }) {
		found = append(found, name+": "+why)
	}
	if want := []string{"b as a", "a as a", ": member 1 has none", "a: another member has it"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}

func TestOfEach(t *testing.T) {
	check := func(m string) []string { return []string{"shared", "own"} }
	found := problem.OfEach([]string{"a", "b"}, check, func(p string) bool { return p == "shared" }, func(p, m string) string { return m + " " + p })
	if want := []string{"a shared", "a own", "b own"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}

func TestPlace(t *testing.T) {
	got := problem.Text(code("x"), "what", "", problem.Place("m1", 3, "entry", 0, "port", "a")...)
	if want := `node m1: offset 3: entry 0: port: "a": what (x)`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := problem.Text(code("x"), "what", "", problem.Place("", -1, "entry", -1, "", "")...), "what (x)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOwn(t *testing.T) {
	shared := map[string]string{"a": "1", "b": "1"}
	all := problem.Own([]string{"x", "y"}, shared, func(m string, s map[string]string) { s["b"] = m })
	if len(all) != 2 || all[0]["a"] != "1" || all[0]["b"] != "x" || all[1]["b"] != "y" || shared["b"] != "1" {
		t.Errorf("%v of %v; want two merged maps, and the shared one unchanged", all, shared)
	}
	if all := problem.Own([]string{"x"}, nil, func(m string, s map[string]string) { s["b"] = m }); all[0]["b"] != "x" {
		t.Errorf("Own without shared settings = %v, want b = x", all)
	}
}

func TestCompare(t *testing.T) {
	var found []string
	say := func(what string) func(string) { return func(x string) { found = append(found, what+x) } }
	problem.Compare([]string{"a1", "b1"}, []string{"c2", "b2"}, func(a, b string) bool { return a[0] == b[0] },
		func(want, got string) { found = append(found, want+got) }, say("lacks "), say("alone "))
	if want := []string{"lacks a1", "b1b2", "alone c2"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}
