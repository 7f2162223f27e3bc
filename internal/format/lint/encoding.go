// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"strings"
	"unicode"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// decode returns the text of a file. An encoding that the server cannot read is one mistake,
// however many lines it affects.
func (l *Linter) decode(path string, raw []byte, effect string) string {
	text, err := plaintext.Decode(raw)
	first := Finding{File: path, Line: 1}
	const saveAsUTF8 = "save the file as UTF-8 without a byte-order mark"
	switch {
	case err != nil:
		l.add(first.saying(err.Error(), advice{effect, saveAsUTF8}))
	case strings.HasPrefix(string(raw), "\ufeff"):
		l.add(first.saying("the file begins with a byte-order mark", advice{effect, saveAsUTF8}))
	case text != string(raw):
		l.add(first.saying("the file is saved as UTF-16", advice{effect, saveAsUTF8}))
	}
	if body := strings.TrimSpace(text); strings.Contains(body, "\r") && !strings.Contains(body, "\n") {
		l.add(first.saying("lines end with a carriage return only",
			advice{"the server reads the whole file as one line", "save the file with Unix line endings"}))
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	l.lines[path] = strings.Split(text, "\n")
	return text
}

// ascii replaces the characters that word processors, web pages and East Asian keyboards introduce.
func ascii(text string) string {
	if plaintext.Unseen(text) == "" {
		return text
	}
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case r > unicode.MaxASCII && unicode.IsSpace(r):
			return ' '
		}
		return r
	}, plaintext.Typed(text))
}

// retype returns the fix for a line with typographic characters.
func retype(line string) string {
	return join(": ", "retype the line with ASCII spaces and punctuation", shown(ascii(line)))
}
