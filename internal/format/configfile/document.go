// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package configfile reads YAML and JSON configuration files into structs. It tolerates common
// variations in encoding and indentation, and reports every mistake with its line and, if possible,
// a correction.
package configfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

const (
	// MaxSize is the size limit of a file in bytes, far above what a configuration needs.
	MaxSize = 1 << 20
	// MaxProblems is the number of problems that are reported for one file.
	MaxProblems = 100
	// Missing is the problem text for a required key that is not set.
	Missing = "missing"
)

// Format describes the aspects of a file's format that its Go struct cannot express.
type Format struct {
	MaxNodes  int            // limit on the values in a file, after its aliases are expanded
	JSON      []reflect.Type // types that are read through their own JSON form
	Durations []reflect.Type // types whose underlying type is that of time.Duration
	LowerCase []reflect.Type // string types that are converted to lower case
	// KeepsCase reports whether the names in the mapping at key are case-sensitive. It may be nil.
	KeepsCase func(key string) bool
	// KeepsSpaces reports whether leading and trailing spaces are part of a quoted value. The
	// function may be nil.
	KeepsSpaces func(key, trimmed string) bool
	// JoinsList reports whether the string at key may be written as a list, whose items are then
	// joined with commas. It may be nil.
	JoinsList func(key string) bool
	// Shorthand names the field of a struct type that receives a single value in place of a mapping.
	Shorthand map[reflect.Type]string
}

// Problem is one error or warning in a configuration.
type Problem struct {
	File   string // empty if the configuration was not read from a file
	Line   int    // starts at 1; 0 means the whole file
	Column int    // starts at 1
	Key    string // such as "store.endpoints[0]"; may be empty
	Text   string // what is wrong, and how to fix it
}

// Error returns "FILE:LINE:COLUMN: KEY: TEXT", a format that editors recognize.
func (p *Problem) Error() string {
	var b strings.Builder
	if p.File != "" {
		b.WriteString(p.File + ":")
	}
	if p.Line > 0 {
		fmt.Fprintf(&b, "%d:%d:", p.Line, p.Column)
	}
	if b.Len() > 0 {
		b.WriteByte(' ')
	}
	if p.Key != "" {
		b.WriteString(p.Key + ": ")
	}
	return b.String() + p.Text
}

// Document describes the text that a configuration was parsed from. The methods Has and Problem
// accept a nil Document, for a configuration that a program has filled in.
type Document struct {
	Warnings []*Problem // found while parsing

	file   string
	layout layout
	at     map[string]position // by key
	found  []*Problem
	meant  []string
	nulls  []string
}

// Has reports whether the file mentions a key.
func (o *Document) Has(key string) bool {
	if o == nil {
		return false
	}
	_, ok := o.at[key]
	return ok
}

// Keys returns all keys that the file mentions, including sections and the items of lists.
func (o *Document) Keys() []string { return slices.Sorted(maps.Keys(o.at)) }

// IsNull reports whether the file gives a key the value null.
func (o *Document) IsNull(key string) bool { return slices.Contains(o.nulls, key) }

// position is a location in the text that was passed to the YAML parser.
type position struct{ line, column int }

// find returns the position of a key, or of its nearest parent.
func (o *Document) find(key string) position {
	if o == nil {
		return position{}
	}
	for {
		if at, ok := o.at[key]; ok {
			return at
		}
		cut := strings.LastIndexAny(key, ".[")
		if cut < 0 {
			return position{}
		}
		key = key[:cut]
	}
}

// Problem returns a Problem at a key's position in the file.
func (o *Document) Problem(key, format string, args ...any) *Problem {
	return o.report(o.find(key), key, fmt.Sprintf(format, args...))
}

func (o *Document) report(at position, key, text string) *Problem {
	const longestKey, longestText = 200, 2000
	p := &Problem{Line: at.line, Key: shorten(key, longestKey), Text: shorten(text, longestText)}
	if o != nil {
		p.File = o.file
		p.Column = o.layout.back(at.line, at.column)
	}
	return p
}

// shorten removes the middle of a text that quotes a huge value. It keeps the end, which says what
// is wrong.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit/2]+"..."+text[len(text)-limit/2:], "")
}

// Parse reads the text into the given struct pointer. It returns a Problem if the text cannot be
// parsed at all. Mistakes in individual keys are reported by [Document.Problems]. The name argument
// is the file name to show in problem reports.
func (f *Format) Parse(name string, text []byte, into any) (*Document, *Problem) {
	fail := func(err error) (*Document, *Problem) {
		if p, ok := errors.AsType[*Problem](err); ok {
			p.File = name
			return nil, p
		}
		return nil, &Problem{File: name, Text: err.Error()}
	}
	if len(text) > MaxSize {
		return fail(fmt.Errorf("the file has %d bytes; the limit is %d", len(text), MaxSize))
	}
	plain, err := Decode(text)
	if err != nil {
		return fail(err)
	}
	root, lay, err := parseText(plain)
	if err != nil {
		return fail(err)
	}
	v, doc := reflect.ValueOf(into).Elem(), &Document{file: name, layout: lay, at: map[string]position{}}
	r := &reader{format: f, origin: doc, root: v.Type(), left: f.MaxNodes}
	r.read(root, v)
	if r.left < 0 {
		return fail(errors.New("the file has too many values once its aliases and merge keys are expanded"))
	}
	doc.found, doc.meant = r.found, r.meant
	return doc, nil
}

// Problems returns the errors found by Parse and by the validate function, sorted by position in
// the file.
func (o *Document) Problems(validate func() []*Problem) []*Problem {
	found := slices.Clone(o.found)
	if len(found) > MaxProblems {
		return limited(found)
	}
	for _, p := range validate() {
		// Do not also report a key as missing if its value was invalid or its name was misspelled.
		unread := slices.ContainsFunc(o.found, func(f *Problem) bool { return f.Key != "" && strings.HasPrefix(f.Key, p.Key) })
		if p.Text != Missing || (!unread && !slices.Contains(o.meant, p.Key)) {
			found = append(found, p)
		}
	}
	slices.SortStableFunc(found, InOrder)
	return limited(found)
}

// InOrder sorts problems by their position in the file.
func InOrder(a, b *Problem) int {
	return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column), cmp.Compare(a.Key, b.Key))
}

// limited returns the first problems, and a note if there are more.
func limited(found []*Problem) []*Problem {
	if len(found) <= MaxProblems {
		return found
	}
	more := *found[MaxProblems]
	more.Text += "; further problems are not shown"
	return append(found[:MaxProblems], &more)
}
