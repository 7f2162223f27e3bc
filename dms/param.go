// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// ParamKind is the type of a parameter.
type ParamKind uint8

// The types of parameters.
const (
	KindBool        ParamKind = iota // on or off; true, yes, 1 and similar are also accepted
	KindInt                          // an integer, with an optional unit suffix if the parameter has a unit
	KindEnum                         // one of a few words, case-insensitive
	KindWord                         // one of a few words, case-sensitive
	KindText                         // any text
	KindURL                          // [URL]
	KindVolumeGroup                  // a DSS volume group: '+' followed by a name that contains no '/'
	KindSocket                       // "UDS:" followed by the absolute path of a dssserver's socket
	KindCores                        // the first and last CPU core number, separated by spaces; may be empty
	KindCount                        // an integer stored as a string; may be empty
	KindList                         // comma-separated integers; may be empty
)

var kindWords = words{ // read-only
	{"bool"}, {"integer"}, {"enum"}, {"word"}, {"text"}, {"url"}, {"volume group"}, {"socket"}, {"cores"}, {"count"}, {"list"},
}

// String returns the type's name, for example "integer".
func (k ParamKind) String() string { return kindWords.name("ParamKind", int(k)) }

// Unit is the unit of a parameter's value when it has no suffix.
type Unit uint8

// The units of parameters.
const (
	UnitNone Unit = iota // a plain number; no unit suffix is allowed
	UnitKB               // 1024 bytes; the suffixes kB, MB and GB are allowed
)

var unitWords = words{{""}, {"kB"}} // read-only

// String returns the unit as pg_settings shows it, or "" for a plain number.
func (u Unit) String() string { return unitWords.name("Unit", int(u)) }

// Apply specifies when a changed parameter takes effect.
type Apply uint8

// These values say when a change to a parameter takes effect.
const (
	ApplyReload  Apply = iota // at the next reload (SIGHUP)
	ApplySession              // in sessions that begin after the next reload
	ApplyRestart              // at the next server restart
)

var applyWords = words{{"reload"}, {"session"}, {"restart"}} // read-only

// String returns the code: "reload", "session" or "restart".
func (a Apply) String() string { return applyWords.name("Apply", int(a)) }

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (a Apply) MarshalText() ([]byte, error) { return applyWords.marshal("Apply", int(a)) }

// Scope is the constraint on a parameter's values across the nodes of a cluster.
type Scope uint8

// The scopes.
const (
	ScopeAny    Scope = iota // each node may have its own value
	ScopeEqual               // must be equal on all nodes
	ScopeAlike               // should be equal on all nodes
	ScopeUnique              // must be unique in the cluster
	ScopeHost                // must be unique among the nodes on the same machine
)

var scopeWords = words{{"any"}, {"equal"}, {"alike"}, {"unique"}, {"host"}} // read-only

// String returns the code: "any", "equal", "alike", "unique" or "host".
func (s Scope) String() string { return scopeWords.name("Scope", int(s)) }

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (s Scope) MarshalText() ([]byte, error) { return scopeWords.marshal("Scope", int(s)) }

// Build specifies which server builds support a parameter.
type Build uint8

// The kinds of server build that can support a parameter.
const (
	BuildAny   Build = iota // all builds
	BuildDebug              // builds with assertions, not release builds
	BuildHTAP               // builds with the in-memory column store
)

var buildWords = words{{"any"}, {"debug"}, {"htap"}} // read-only

// String returns the code: "any", "debug" or "htap".
func (b Build) String() string { return buildWords.name("Build", int(b)) }

// Param describes a parameter of postgresql.conf in one release. It is
// comparable.
type Param struct {
	Name     string    // "ss_work_thread_count"
	Kind     ParamKind // its type
	Unit     Unit      // unit of an integer parameter
	Default  string    // as pg_settings shows it
	Min, Max int64     // allowed range of an integer or count, measured in Unit
	Values   string    // allowed values of an enum or word, separated by '|'
	Apply    Apply     // when a change takes effect
	Scope    Scope     // whether the value must be equal or different across nodes
	Kept     bool      // configuration sync keeps each node's value instead of copying the primary's
	Build    Build     // which builds support it
	Since    Release   // first release to which this description applies
	Until    Release   // last release to which this description applies, or Newest if it is current
}

// isOf reports whether the description applies to the release.
func (p Param) isOf(r Release) bool {
	r = r.real()
	return p.Since <= r && r <= p.Until.real()
}

// Params yields the descriptions of the shared-storage parameters in release r, sorted by name. It
// also includes a few related parameters.
func Params(r Release) iter.Seq[Param] {
	return func(yield func(Param) bool) {
		for _, p := range params {
			if p.isOf(r) && !yield(p) {
				return
			}
		}
	}
}

// ParamByName returns the description of a parameter in a release, and whether
// the release knows it.
func ParamByName(name string, r Release) (Param, bool) {
	for _, p := range rowsOf(name) {
		if p.isOf(r) {
			return p, true
		}
	}
	return Param{}, false
}

// rowsOf returns all descriptions of a parameter, one for each span of releases.
func rowsOf(name string) []Param {
	from, ok := slices.BinarySearchFunc(params[:], name, func(p Param, name string) int { return strings.Compare(p.Name, name) })
	if !ok {
		return nil
	}
	to := from
	for to < len(params) && params[to].Name == name {
		to++
	}
	return params[from:to]
}

// known describes the releases that have a parameter, for use in messages.
func known(name string) string {
	rows := rowsOf(name)
	if len(rows) == 0 {
		return ""
	}
	first, last := rows[0].Since, rows[len(rows)-1].Until
	if last == Newest {
		return fmt.Sprintf("known since %s", first)
	}
	if first == last {
		return fmt.Sprintf("known in %s only", first)
	}
	return fmt.Sprintf("known in %s to %s", first, last)
}
