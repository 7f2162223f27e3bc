// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/message/excerpt"
	"github.com/gausskit/gausskit/internal/message/problem"
	"github.com/gausskit/gausskit/internal/message/spell"
)

// Finding is one mistake.
type Finding struct {
	Warning bool
	File    string
	Line    int    // 0 if the mistake is not on one line, such as a missing parameter
	Key     string // the parameter; may be empty
	Problem string
	Source  string // the offending line, without secrets; may be empty
	Effect  string
	Fix     string // empty if Problem includes the fix
	// Unparsed means that the file is part of a postgresql.conf that the server cannot parse.
	Unparsed bool

	field string // the key inside a structured value
	minor bool   // omitted if the same line has an error
}

// Summary returns "FILE:LINE: KEY: PROBLEM", a format that editors recognize.
func (f Finding) Summary() string {
	return join(": ", f.File+problem.If(f.Line > 0, fmt.Sprintf(":%d", f.Line)), f.Key, f.Problem)
}

// Details returns the labels and texts of the parts that follow the summary.
func (f Finding) Details() [][2]string {
	all := [][2]string{{"found", f.Source}, {"effect", f.Effect}, {"fix", f.Fix}}
	return slices.DeleteFunc(all, func(d [2]string) bool { return d[1] == "" })
}

// String returns the whole finding in one line.
func (f Finding) String() string {
	parts := []string{f.Summary()}
	for _, d := range f.Details() {
		parts = append(parts, d[0]+": "+d[1])
	}
	return strings.Join(parts, "; ")
}

// advice is the effect and the fix of a kind of mistake.
type advice struct{ effect, fix string }

// saying returns the finding at the location of f with the given texts.
func (f Finding) saying(what string, a advice) Finding {
	f.Problem = what
	f.Effect = a.effect
	f.Fix = a.fix
	return f
}

// place is a line, or a parameter that no line of the file sets.
type place struct {
	file, key string
	line      int
}

func (f Finding) place() place { return place{f.File, problem.If(f.Line == 0, f.Key), f.Line} }

func (f Finding) samePlace(o Finding) bool { return f.place() == o.place() }

type severity int

const (
	severityWarning severity = iota + 1
	severityError
)

func (f Finding) severity() severity {
	if f.Warning {
		return severityWarning
	}
	return severityError
}

// Effects and fixes that several kinds of file share.
const (
	noStart       = "the server does not start"
	fileRejected  = "the server does not start, and a reload ignores the whole file"
	valueRejected = "the server does not start, and a reload keeps the old value"
	notCompared   = "the members cannot be checked as a whole cluster"
	passAllFiles  = "pass the files of all members, or remove the entry if the member no longer exists"
	sameValue     = "use the same value on all members"
)

func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

func quote(text string) string {
	return problem.If(text != "", fmt.Sprintf("%q", excerpt.Shorten(text, problem.Short)))
}

func instead(right, wrong string) string { return "write " + right + " instead of " + wrong }

// description returns the message of a value package's problem without the code at its end.
func description(p error, code fmt.Stringer) string {
	return strings.TrimSuffix(p.Error(), " ("+code.String()+")")
}

// nearest returns the name that word is a misspelling of, or "". Parameter names share long
// prefixes, so a greater distance would suggest unrelated parameters.
func nearest(word string, names []string) string {
	const maxDistance = 3
	if name := spell.Nearest(word, names); name != "" && spell.Distance(word, name) <= maxDistance {
		return name
	}
	return ""
}

// beforeSecret matches text after which a line may contain a secret.
var beforeSecret = regexp.MustCompile(`(?i)(pas+w(or)?d|passphrase|pwd\w*|secret\w*|token|_key|_command|_conninfo)\b|://`) // read-only

// shown returns a line as it may be printed.
func shown(line string) string {
	const maxShown = 400
	line = strings.TrimSpace(strings.ReplaceAll(line, "\t", " "))
	if at := beforeSecret.FindStringIndex(line); at != nil && at[1] < len(line) {
		line = line[:at[1]] + " ..."
	}
	return excerpt.Shorten(line, maxShown)
}
