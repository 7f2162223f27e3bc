// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"iter"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Kind is the type of a parameter.
type Kind uint8

// The types of parameters.
const (
	KindText  Kind = iota
	KindBool       // TRUE or FALSE, case-insensitive
	KindInt        // decimal digits
	KindSize       // bytes, with an optional suffix K, M, G, T, P or E
	KindEnum       // one of a few words
	KindPath       // a directory or file
	KindMode       // permissions in octal, as for chmod
	KindNodes      // a list of instances, see [ParseNodes]
	KindPairs      // "device=value" pairs, for Ceph
	numKinds
)

var kindNames = [numKinds]string{"text", "bool", "integer", "size", "enum", "path", "mode", "nodes", "pairs"}

// String returns the type's name, "integer" for instance.
func (k Kind) String() string { return enum.Name(k, kindNames[:]) }

// Unit is the implicit unit of an integer parameter. It is never written in the file.
type Unit uint8

// The units.
const (
	UnitNone        Unit = iota
	UnitByte             // bytes
	UnitMillisecond      // ms
	UnitSecond           // s
	UnitDay              // d
	UnitPercent          // %
	UnitBasisPoint       // 1/10000
	numUnits
)

var unitNames = [numUnits]string{"", "B", "ms", "s", "d", "%", "1/10000"}

// String returns the unit's symbol, or "" for a plain number.
func (u Unit) String() string { return enum.Name(u, unitNames[:]) }

// Apply specifies when a changed parameter takes effect.
type Apply uint8

// These values say when a change to a parameter takes effect.
const (
	ApplyRestart Apply = iota // at the next restart of dssserver
	ApplySetcfg               // immediately with "dsscmd setcfg"; a file edit still needs a restart
	numApply
)

var applyNames = [numApply]string{"restart", "setcfg"}

// String returns "restart" or "setcfg".
func (a Apply) String() string { return enum.Name(a, applyNames[:]) }

// Rule is the constraint on a parameter's values across the instances of a cluster.
type Rule uint8

// The rules.
const (
	RuleOwn      Rule = iota // each instance may have its own value
	RuleEqual                // must be equal, or the cluster does not work
	RuleAlike                // should be equal; different values work but are not recommended
	RuleDistinct             // must differ
	numRules
)

var ruleNames = [numRules]string{"own", "equal", "alike", "distinct"}

// String returns the rule's name, "equal" for instance.
func (r Rule) String() string { return enum.Name(r, ruleNames[:]) }

// Param describes a parameter of dss_inst.ini in one release. It is
// comparable.
type Param struct {
	Name     string // in upper case
	Kind     Kind
	Unit     Unit
	Default  string // the value if the file does not set it
	Min, Max int64  // allowed range for integers, sizes (in bytes) and modes (as decimal digits)
	Values   string // allowed values of an enum, separated by '|'
	AnyCase  bool   // the enum's values are case-insensitive
	Apply    Apply  // when a change takes effect
	Rule     Rule   // whether the value must be equal or different across instances
	Secret   bool   // the value must not appear in messages
	Debug    bool   // supported only by debug builds; a release build fails to start if it is set
}

// entry is a row of the parameter table. It holds a parameter's latest definition and how older
// releases differ from it.
type entry struct {
	Param
	in     release.Set // releases that support the parameter
	setcfg release.Set // releases in which setcfg can change the parameter
	older  [2]variant
}

// variant describes how a parameter's definition in some releases differs from the latest one.
type variant struct {
	in       release.Set
	def      string
	min, max int64
	values   string
}

func (e *entry) of(r release.Release) Param {
	p := e.Param
	if e.setcfg.Has(r) {
		p.Apply = ApplySetcfg
	}
	for _, v := range e.older {
		if v.in.Has(r) {
			p.Default = v.def
			p.Min = v.min
			p.Max = v.max
			if v.values != "" {
				p.Values = v.values
			}
		}
	}
	return p
}

// Params yields the DSS parameters of a release, sorted by name. A release without DSS has none.
func Params(r release.Release) iter.Seq[Param] {
	return func(yield func(Param) bool) {
		for i := range table {
			if table[i].in.Has(r) && !yield(table[i].of(r)) {
				return
			}
		}
	}
}

// ParamByName returns the description of a parameter in a release, and whether the release supports
// it. The name is case-insensitive.
func ParamByName(name string, r release.Release) (Param, bool) {
	if e := lookup(name); e != nil && e.in.Has(r) {
		return e.of(r), true
	}
	return Param{}, false
}

// ParamReleases returns the releases that support a parameter, or the empty set for an unknown
// name. The name is case-insensitive.
func ParamReleases(name string) release.Set {
	if e := lookup(name); e != nil {
		return e.in
	}
	return 0
}

func lookup(name string) *entry {
	i, ok := slices.BinarySearchFunc(table[:], upper(name), func(e entry, n string) int { return strings.Compare(e.Name, n) })
	if !ok {
		return nil
	}
	return &table[i]
}

// upper converts ASCII letters to upper case, as the server does when it reads a name
// (cm_text_upper). It does not allocate if nothing changes.
func upper(s string) string {
	for i := range len(s) {
		if 'a' <= s[i] && s[i] <= 'z' {
			b := []byte(s)
			for j := i; j < len(b); j++ {
				if 'a' <= b[j] && b[j] <= 'z' {
					b[j] -= 'a' - 'A'
				}
			}
			return string(b)
		}
	}
	return s
}

// HasDSS reports whether this package has DSS parameter definitions for release r.
func HasDSS(r release.Release) bool { return every.Has(r) }

// SetcfgNames returns the sorted names of the parameters that "dsscmd setcfg" can change at run
// time in release r. Debug-only parameters are omitted.
func SetcfgNames(r release.Release) []string {
	var names []string
	for p := range Params(r) {
		if p.Apply == ApplySetcfg && !p.Debug {
			names = append(names, p.Name)
		}
	}
	return names
}
