// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// maxLine is the maximum line length, excluding the line ending. Configuration sync fails on longer
// lines, and gs_guc truncates them.
const maxLine = 1023

// File is one parsed configuration file. Unchanged parts are preserved byte for byte.
type File struct {
	name   string
	origin string // the text that was read
	lines  []line
}

type line struct {
	text string // including the line ending
	setting
	active bool  // the line is a setting or an include
	err    error // why the server would reject the line
}

// Setting is one line that sets a parameter, or includes a file.
type Setting struct {
	File  string
	Line  int    // from 1
	Name  string // as written; the server ignores case
	Value string // without quotes and escapes
}

// IsInclude reports whether the line includes a file, and whether the file may
// be missing.
func (s Setting) IsInclude() (is, optional bool) {
	switch strings.ToLower(s.Name) {
	case "include":
		return true, false
	case "include_if_exists":
		return true, true
	}
	return false, false
}

// Parse parses a file. name is used in messages. An invalid line does not affect the others;
// [File.Err] reports it.
func Parse(name, text string) *File {
	f := &File{name: name, origin: text, lines: make([]line, 0, strings.Count(text, "\n")+1)}
	for t := range strings.Lines(text) {
		f.lines = append(f.lines, parseLine(t))
	}
	return f
}

func parseLine(text string) line {
	s, ok, err := scan(text)
	if err != nil {
		err = errors.New(err.Error() + invisible(text))
	}
	return line{text: text, setting: s, active: ok, err: err}
}

// Name returns the name that was passed to [Parse].
func (f *File) Name() string { return f.name }

// String returns the current text of the file.
func (f *File) String() string {
	var b strings.Builder
	n := 0
	for _, l := range f.lines {
		n += len(l.text)
	}
	b.Grow(n)
	for _, l := range f.lines {
		b.WriteString(l.text)
	}
	return b.String()
}

// Err returns a joined error that contains one [*SyntaxError] for each line that the server would
// refuse.
func (f *File) Err() error {
	var errs []error
	for i, l := range f.lines {
		if l.err != nil {
			errs = append(errs, &SyntaxError{f.name, i + 1, strings.TrimRight(l.text, "\r\n"), l.err.Error()})
		}
	}
	return errors.Join(errs...)
}

// Settings yields the file's parameter assignments and include directives, in order.
func (f *File) Settings() iter.Seq[Setting] {
	return func(yield func(Setting) bool) {
		for i, l := range f.lines {
			if l.active && !yield(f.setting(i)) {
				return
			}
		}
	}
}

func (f *File) setting(i int) Setting {
	l := f.lines[i]
	return Setting{f.name, i + 1, l.name.of(l.text), unquote(l.value.of(l.text))}
}

// Get returns the last line that sets a parameter. That line is effective unless an included file
// sets the parameter again. The name is case-insensitive.
func (f *File) Get(name string) (Setting, bool) {
	for i := range slices.Backward(f.lines) {
		if f.sets(i, name) {
			return f.setting(i), true
		}
	}
	return Setting{}, false
}

func (f *File) sets(i int, name string) bool {
	l := &f.lines[i]
	return l.active && strings.EqualFold(l.name.of(l.text), name)
}

// Set assigns a value to a parameter by editing the parameter's last assignment in the file. If
// there is no assignment, Set reuses the last commented-out one, as gs_guc does, unless an include
// directive comes after it. Otherwise it appends a line. Set preserves the spacing, the spelling of
// the name, a trailing comment and, if the value allows, the quoting style. It adds "=" to a line
// that lacks it, because gs_guc and configuration sync require the equals sign.
//
// value is the plain text, without quotes. Errors wrap [ErrInvalid]; on an error nothing is
// changed.
func (f *File) Set(name, value string) error {
	bad := func(reason string) error {
		return fmt.Errorf("%w: %s: %s: %s", ErrInvalid, f.name, name, reason)
	}
	if kind, at := next(name, 0); (kind != tokenID && kind != tokenDotted) || at != (span{0, len(name)}) {
		return bad("a name must start with a letter and contain only letters, digits, '_' and at most one dot")
	}
	if is, _ := (Setting{Name: name}).IsInclude(); is {
		return bad("include is not a parameter")
	}
	quotedValue, err := Quote(value)
	if err != nil {
		return bad(err.Error())
	}
	i, found := f.lineFor(name)
	text, end := "", "\n"
	if found {
		text = f.lines[i].text
		end = text[len(strings.TrimRight(text, "\r\n")):]
	} else if n := len(f.lines); n > 0 {
		if last := f.lines[n-1].text; strings.HasSuffix(last, "\r\n") {
			end = "\r\n"
		}
	}
	changed := newLine(text, name, value, quotedValue, end)
	if len(strings.TrimRight(changed, "\r\n")) > maxLine {
		return bad(fmt.Sprintf("the line would be longer than %d bytes", maxLine))
	}
	l := parseLine(changed)
	if got := unquote(l.value.of(changed)); l.err != nil || !l.active || got != value {
		return bad("the server would read the line differently than intended")
	}
	if found {
		f.lines[i] = l
		return nil
	}
	if n := len(f.lines); n > 0 && !strings.HasSuffix(f.lines[n-1].text, "\n") {
		f.lines[n-1] = parseLine(f.lines[n-1].text + end)
	}
	f.lines = append(f.lines, l)
	return nil
}

// Spell rewrites every assignment of a parameter to use exactly the given name, followed by "=".
// Values and all other text are preserved. The server's configuration sync recognizes a
// member-specific parameter only in this form, because it compares names case-sensitively and
// ignores lines without "=" (find_guc_option in guc.cpp).
func (f *File) Spell(name string) {
	for i := range f.lines {
		if !f.sets(i, name) {
			continue
		}
		l := &f.lines[i]
		s, _, _ := scan(l.text)
		head := l.text[:s.name.from] + name + l.text[s.name.to:s.value.from]
		if s.equal < 0 {
			head = l.text[:s.name.from] + name + " = "
		}
		*l = parseLine(head + l.text[s.value.from:])
	}
}

// lineFor finds the line to change for a parameter.
func (f *File) lineFor(name string) (int, bool) {
	commented := -1
	for i := range slices.Backward(f.lines) {
		if f.sets(i, name) {
			return i, true
		}
		if commented < 0 && isCommentedOut(f.lines[i].text, name) {
			commented = i
		}
	}
	if commented < 0 {
		return 0, false
	}
	for i := range f.lines[commented:] {
		if l := commented + i; f.lines[l].active {
			if is, _ := f.setting(l).IsInclude(); is {
				return 0, false // the file included below could override this line
			}
		}
	}
	return commented, true
}

// isCommentedOut reports whether a line is "#name = value", optionally followed by a comment.
func isCommentedOut(text, name string) bool {
	rest, ok := strings.CutPrefix(strings.TrimLeft(text, " \t"), "#")
	if !ok {
		return false
	}
	s, ok, err := scan(rest)
	return err == nil && ok && s.equal >= 0 && strings.EqualFold(s.name.of(rest), name)
}

// newLine returns a line that sets a value. It replaces the value in the old line, or builds a new
// line if there is no old one.
func newLine(old, name, value, quotedValue, end string) string {
	if old == "" {
		if isBare(value) && !needsQuotes(value) {
			quotedValue = value
		}
		return name + " = " + quotedValue + end
	}
	s, ok, _ := scan(old)
	if !ok { // commented out
		indent := old[:strings.IndexByte(old, '#')]
		old = indent + strings.TrimPrefix(old[len(indent):], "#")
		s, _, _ = scan(old)
	}
	if before := s.value.of(old); before[0] != '\'' && isBare(value) {
		quotedValue = value
	}
	head := old[:s.value.from]
	if s.equal < 0 {
		head = old[:s.name.to] + " = "
	}
	return head + quotedValue + old[s.value.to:]
}

// needsQuotes reports whether gs_guc requires quotes. It treats a value as a string unless it is a
// boolean or a number with an optional unit.
func needsQuotes(value string) bool {
	if _, err := parseBool(value); err == nil {
		return false
	}
	return !isDigit(value[0]) && value[0] != '-' && value[0] != '+'
}

// Unset comments out every line of this file that sets the parameter, and returns the number of
// such lines. In contrast, gs_guc comments out only the last such line, so an earlier line can take
// effect.
func (f *File) Unset(name string) int {
	n := 0
	for i := range f.lines {
		if f.sets(i, name) {
			f.lines[i] = parseLine("#" + f.lines[i].text)
			n++
		}
	}
	return n
}
