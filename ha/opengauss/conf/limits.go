// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// limitsByName holds the parameter types and limits from limits_table.go, keyed by lower-case name.
var limitsByName = sync.OnceValue(func() map[string]Param {
	all := map[string]Param{}
	for kind, list := range map[Kind]string{KindBool: boolNames, KindText: freeTextNames, KindInt: intLimits, KindReal: realLimits, KindEnum: enumWords} {
		for entry := range strings.SplitSeq(list, ", ") {
			p := parseLimits(kind, strings.Split(entry, ":"))
			all[p.Name] = p
		}
	}
	return all
})

func parseLimits(kind Kind, fields []string) Param {
	p := Param{Name: fields[0], Kind: kind}
	number := func(text string) float64 {
		if text == "max" {
			return map[Kind]float64{KindInt: maxInt, KindReal: math.MaxFloat64}[kind]
		}
		f, _ := strconv.ParseFloat(text, 64) // cannot fail: the text comes from the constants in limits_table.go
		return f
	}
	switch kind {
	case KindEnum:
		p.Values = fields[1]
	case KindInt, KindReal:
		p.Min, p.Max = number(fields[1]), number(fields[2])
		if len(fields) > 3 {
			p.Unit = Unit(slices.Index(unitNames[:], fields[3]))
		}
	}
	return p
}

// ruleFor returns the type and limits that [Lint] uses to check a parameter's value. If they are
// unknown, ok is false, and the server may reject a value that Lint accepts.
func ruleFor(name string) (p Param, ok bool) {
	if p, ok := ParamByName(name); ok && p.Kind != KindText {
		return p, true
	}
	p, ok = limitsByName()[strings.ToLower(name)]
	return p, ok
}

// Unchecked returns the sorted names of the settings whose values [Lint] cannot check: the
// parameters of extensions, most strings with a special syntax, and some numbers.
func Unchecked(c *Config) []string {
	var names []string
	for _, s := range c.all {
		if _, ok := ruleFor(s.Name); !ok && Known(s.Name) != 0 && !strings.EqualFold(s.Name, standbyNames) {
			names = append(names, strings.ToLower(s.Name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
