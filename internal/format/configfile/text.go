// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package configfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// This file normalizes YAML text before parsing. It handles Windows encodings, non-breaking spaces
// copied from web pages, and indentation with tabs, which YAML forbids.

// Decode decodes UTF-8 or UTF-16, and removes a byte order mark.
func Decode(raw []byte) (string, error) {
	text, err := plaintext.Decode(raw)
	if err != nil {
		return "", err
	}
	if line, column, bad := plaintext.Bad(text); bad {
		return "", &Problem{Line: line, Column: column, Text: "invalid UTF-8: save the file as UTF-8"}
	}
	return text, nil
}

// layout holds the text of a file with normalized indentation, and maps positions in that text back
// to the original file.
type layout struct {
	lines []string // the original lines
	text  string
	width int // tab width
}

// afterKey matches a non-breaking space between a key and its value.
var afterKey = regexp.MustCompile(`^([\s\x{a0}-]*\w+:)\x{a0}`) // read-only

// newLayout replaces tabs and non-breaking spaces in the indentation.
func newLayout(text string, width int) layout {
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	l := layout{lines: strings.Split(text, "\n"), width: width}
	out := make([]string, len(l.lines))
	for i, line := range l.lines {
		line = afterKey.ReplaceAllString(line, "$1 ")
		if strings.HasPrefix(line, "```") { // a Markdown code fence, copied along with an example
			line = ""
		}
		out[i] = l.expand(line)
	}
	l.text = strings.Join(out, "\n")
	return l
}

// indent returns the length of a line's indentation in bytes, including list dashes.
func indent(line string) int {
	for i, r := range line {
		dash := r == '-' && i+1 < len(line) && (line[i+1] == ' ' || line[i+1] == '\t')
		if r != ' ' && r != '\t' && r != '\u00a0' && !dash {
			return i
		}
	}
	return len(line)
}

// expand rewrites a line's indentation with spaces.
func (l *layout) expand(line string) string {
	n := indent(line)
	if !strings.ContainsAny(line[:n], "\t\u00a0") {
		return line
	}
	var b strings.Builder
	at := 0
	for _, r := range line[:n] {
		switch r {
		case '\t':
			for more := l.width - at%l.width; more > 0; more-- {
				b.WriteByte(' ')
				at++
			}
			continue
		case '\u00a0':
			r = ' '
		}
		b.WriteRune(r)
		at++
	}
	return b.String() + line[n:]
}

// back maps a column in the normalized text to the column in the file.
func (l *layout) back(line, column int) int {
	if line < 1 || line > len(l.lines) {
		return column
	}
	at := 0
	n := 0
	indented := indent(l.lines[line-1])
	for _, r := range l.lines[line-1] {
		if at >= column-1 {
			break
		}
		if r == '\t' && n < indented {
			at += l.width - at%l.width
		} else {
			at++
		}
		n++
	}
	return n + 1
}

// parseText parses YAML or JSON. It accepts indentation with tabs, unless the meaning would depend
// on the tab width.
func parseText(text string) (*yaml.Node, layout, error) {
	const usual = 8
	first := newLayout(text, usual)
	root, err := parseLayout(&first)
	if !indentedByTabs(first.lines) {
		return root, first, err
	}
	for _, width := range []int{2, 4} {
		other := newLayout(text, width)
		again, aerr := parseLayout(&other)
		if (err == nil) != (aerr == nil) || (err == nil && !sameTree(root, again)) {
			at := firstMixed(first.lines)
			return nil, first, &Problem{Line: at, Column: 1, Text: "the indentation mixes tabs and spaces, so its meaning depends on the tab width: use spaces"}
		}
	}
	return root, first, err
}

func indentedByTabs(lines []string) bool {
	for _, line := range lines {
		if strings.Contains(line[:indent(line)], "\t") {
			return true
		}
	}
	return false
}

func firstMixed(lines []string) int {
	for i, line := range lines {
		if strings.Contains(line[:indent(line)], "\t") {
			return i + 1
		}
	}
	return 1
}

func parseLayout(l *layout) (*yaml.Node, error) {
	if strings.TrimSpace(l.text) == "" {
		return nil, &Problem{Text: "the file is empty"}
	}
	var root yaml.Node
	err := yaml.Load([]byte(l.text), &root)
	if err == nil {
		return &root, nil
	}
	if at, ok := errors.AsType[*yaml.LoadError](err); ok {
		if open := at.ContextMark; strings.Contains(at.ContextMsg, "quoted scalar") && strings.Contains(at.Message, "end of stream") {
			return nil, &Problem{Line: open.Line, Column: l.back(open.Line, open.Column), Text: "the quote is not closed: add a quote at the end of the value"}
		}
		if p := l.typographicColon(at.Mark.Line); p != nil {
			return nil, p
		}
		return nil, &Problem{Line: at.Mark.Line, Column: l.back(at.Mark.Line, at.Mark.Column), Text: at.Message + l.hint(at)}
	}
	return nil, &Problem{Text: fmt.Sprint("invalid YAML: ", err)}
}

// wideColon matches a key that ends with the colon of an East Asian keyboard.
var wideColon = regexp.MustCompile(`^[\s-]*[\w.]+ *\x{ff1a}`) // read-only

// typographicColon finds such a key up to the line of an error. YAML reads the key as the beginning of a
// text, and fails only at a later line.
func (l *layout) typographicColon(last int) *Problem {
	for i, line := range l.lines[:max(0, min(last, len(l.lines)))] {
		if key := wideColon.FindString(line); key != "" {
			return &Problem{Line: i + 1, Column: utf8.RuneCountInString(key), Text: "the colon is a typographic character (U+FF1A): write \":\" and a space"}
		}
	}
	return nil
}

// special matches a value that starts with a YAML indicator character.
var special = regexp.MustCompile("(?::|-|,|\\[)[ \t]+([*&!%@`])") // read-only

// hint names the usual mistake behind a YAML error whose own message is unhelpful.
func (l *layout) hint(at *yaml.LoadError) string {
	if n := at.Mark.Line; n >= 1 && n <= len(l.lines) {
		if m := special.FindStringSubmatch(l.lines[n-1]); m != nil {
			return fmt.Sprintf(": a value that begins with %s needs quotes", m[1])
		}
	}
	switch {
	case strings.Contains(at.Message, "expected ':'"):
		return ": want a colon and a space after each key; check the previous line, too"
	case strings.Contains(at.Message, "mapping values"):
		return ": quote a value that contains a colon and a space, and indent sibling keys equally"
	}
	return ""
}

func sameTree(a, b *yaml.Node) bool {
	if a == nil || b == nil {
		return a == b
	}
	if a.Kind != b.Kind || a.Value != b.Value || len(a.Content) != len(b.Content) || a.Tag != b.Tag {
		return false
	}
	for i := range a.Content {
		if !sameTree(a.Content[i], b.Content[i]) {
			return false
		}
	}
	return true
}
