// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// Lint checks a configuration against the given openGauss release and returns the problems in line
// order. [Reason.IsFatal] identifies those that prevent a server from starting. [Unchecked] lists
// the values that Lint cannot check. For the combinations that a server refuses, and to compare
// members, use [github.com/gausskit/gausskit/lint.Files].
func Lint(c *Config, r release.Release) []Problem {
	l := linter{release: r, last: map[string]Setting{}}
	for _, s := range c.all {
		l.last[strings.ToLower(s.Name)] = s
	}
	for _, f := range c.files {
		l.file(f)
	}
	return l.found
}

type linter struct {
	release release.Release
	last    map[string]Setting
	found   []Problem
}

func (l *linter) add(file string, line int, name string, reason Reason, detail string) {
	l.found = append(l.found, Problem{file, line, name, reason, detail})
}

func (l *linter) file(f *File) {
	for i := range f.lines {
		ln := &f.lines[i]
		if ln.err != nil {
			l.add(f.name, i+1, "", ReasonSyntax, ln.err.Error())
			continue
		}
		if !ln.active {
			continue
		}
		s := f.setting(i)
		if is, _ := s.IsInclude(); is {
			continue
		}
		if n := len(strings.TrimRight(ln.text, "\r\n")); n > maxLine {
			l.add(s.File, s.Line, s.Name, ReasonLong, fmt.Sprintf("%d bytes: configuration sync fails on lines longer than %d", n, maxLine))
		}
		l.setting(s, ln)
	}
}

func (l *linter) setting(s Setting, ln *line) {
	lower := strings.ToLower(s.Name)
	known := Known(s.Name)
	switch {
	case known.Has(l.release):
	case hasWord(debugNames, s.Name):
		l.add(s.File, s.Line, s.Name, ReasonDebug, "only servers built with assertions support it; others do not start")
	case known != 0:
		l.add(s.File, s.Line, s.Name, ReasonUnknown, fmt.Sprintf("release %s does not have this parameter; it exists in %s", l.release, known))
	case l.release != l.release.Like():
		l.add(s.File, s.Line, s.Name, ReasonUnlisted, fmt.Sprintf("no release up to %s knows it; %s is newer than these tables", release.Latest(), l.release))
	default:
		l.add(s.File, s.Line, s.Name, ReasonUnknown, "no release knows it"+invisible(ln.text))
	}
	l.value(s, ln)
	if last := l.last[lower]; last != s {
		l.add(s.File, s.Line, s.Name, ReasonDuplicate, fmt.Sprintf("%s:%d sets it again and takes precedence", last.File, last.Line))
		return
	}
	if IsMemberOwn(s.Name) && (s.Name != lower || ln.equal < 0) {
		l.add(s.File, s.Line, s.Name, ReasonUnprotected,
			"configuration sync keeps a member's own line only when the name is in lower case and followed by '='")
	}
	if strings.ContainsAny(s.Value, `'\#`) {
		l.add(s.File, s.Line, s.Name, ReasonQuote,
			"gs_guc and ALTER SYSTEM would corrupt the value: gs_guc ends it at the first quote or '#', and ALTER SYSTEM does not escape quotes")
	}
}

func (l *linter) value(s Setting, ln *line) {
	err := checkValue(s.Name, s.Value, l.release)
	if err == nil {
		return
	}
	if _, described := ParamByName(s.Name); !described && l.release != l.release.Like() {
		// The release is newer than the parameter tables and may accept this value. Report a
		// non-fatal problem, so that the engine can still start the server.
		l.add(s.File, s.Line, s.Name, ReasonUnlisted, fmt.Sprintf("%s; %s is newer than these tables", trimInvalid(err), l.release))
		return
	}
	l.add(s.File, s.Line, s.Name, ReasonValue, trimInvalid(err)+invisible(ln.text))
}

// invisible describes invisible characters in an invalid line, such as a byte order mark from
// Windows or no-break spaces from a web page. The server treats every byte from 0x80 up as a letter
// (guc-file.l).
func invisible(line string) string {
	if plaintext.IsWide(line) {
		return ": the file is saved as UTF-16, want UTF-8"
	}
	line, _, _ = strings.Cut(line, "#")
	if what := plaintext.Unseen(line); what != "" {
		return ": " + what + ", which the server treats as letters"
	}
	return ""
}

// trimInvalid returns the error message without its prefix, which would repeat other fields of the
// [Problem].
func trimInvalid(err error) string {
	text := err.Error()
	if errors.Is(err, ErrInvalid) {
		if _, rest, ok := strings.Cut(text, ": value "); ok {
			return "value " + rest
		}
	}
	return text
}
