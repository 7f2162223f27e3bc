// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrConfig matches the error for a configuration that is unparsable or invalid. That error has one
// [Problem] per mistake.
var ErrConfig = errors.New("member: invalid configuration")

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

// Is makes each problem match [ErrConfig].
func (p *Problem) Is(target error) bool { return target == ErrConfig }

// origin describes the text that a configuration was parsed from.
type origin struct {
	file   string
	layout layout
	at     map[string]position // by key

	warnings []*Problem // found while parsing
}

// position is a location in the text that was passed to the YAML parser.
type position struct{ line, column int }

// find returns the position of a key, or of its nearest parent.
func (o *origin) find(key string) position {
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

// problem returns a Problem at a key's position in the file.
func (o *origin) problem(key, format string, args ...any) *Problem {
	return o.report(o.find(key), key, fmt.Sprintf(format, args...))
}

func (o *origin) report(at position, key, text string) *Problem {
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

// DefaultFile is the default path of the gausskit command's configuration.
const DefaultFile = "/etc/gausskit/member.yaml"

// maxFile is far above what a configuration needs.
const maxFile = 1 << 20

// Load reads and validates a member's configuration from a YAML or JSON file. A validation error
// lists every problem with its line, and matches [ErrConfig]. A file system error does not match
// it.
func Load(path string) (Config, error) {
	text, err := readFile(path, maxFile)
	if errors.Is(err, errTooLarge) {
		return Config{}, &Problem{File: path, Text: errors.Unwrap(err).Error()}
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: configuration: %w", err)
	}
	return Parse(path, text)
}

// Parse is like [Load], for text in memory. name appears in errors.
func Parse(name string, text []byte) (Config, error) {
	fail := func(err error) (Config, error) {
		var p *Problem
		if errors.As(err, &p) {
			p.File = name
			return Config{}, p
		}
		return Config{}, &Problem{File: name, Text: err.Error()}
	}
	if len(text) > maxFile {
		return fail(fmt.Errorf("the file has %d bytes; the limit is %d", len(text), maxFile))
	}
	plain, err := decodeText(text)
	if err != nil {
		return fail(err)
	}
	root, lay, err := parseText(plain)
	if err != nil {
		return fail(err)
	}
	var c Config
	r := &reader{origin: &origin{file: name, layout: lay, at: map[string]position{}}, left: maxNodes}
	r.read(root, &c)
	if r.left < 0 {
		return fail(errors.New("the file has too many values once its aliases and merge keys are expanded"))
	}
	c.origin = r.origin
	found := r.found
	if len(found) > maxProblems {
		return c, joined(limited(found))
	}
	for _, p := range c.problems() {
		// Do not also report a key as missing if its value was invalid or its name was misspelled.
		unread := slices.ContainsFunc(r.found, func(f *Problem) bool { return f.Key != "" && strings.HasPrefix(f.Key, p.Key) })
		if p.Text != missing || !unread && !slices.Contains(r.meant, p.Key) {
			found = append(found, p)
		}
	}
	slices.SortStableFunc(found, inOrder)
	return c, joined(limited(found))
}

// limited returns the first problems, and a note if there are more.
func limited(found []*Problem) []*Problem {
	if len(found) <= maxProblems {
		return found
	}
	more := *found[maxProblems]
	more.Text += "; further problems are not shown"
	return append(found[:maxProblems], &more)
}

func joined(found []*Problem) error {
	errs := make([]error, len(found))
	for i, p := range found {
		errs[i] = p
	}
	return errors.Join(errs...)
}
