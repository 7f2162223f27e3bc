// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/format/plaintext"
)

// colour matches a terminal color code, or a stray escape character.
//
// read-only
var colour = regexp.MustCompile(`\x1b(\[[0-9;]*[mK])?`)

// plain removes the artifacts that text picks up when it is copied from a terminal; see [decoded]
// and [plainBlanks].
func plain(text string) string { return plainBlanks(decoded(text)) }

// decoded handles a byte-order mark, PowerShell's UTF-16, terminal colors, and carriage returns
// used as newlines.
func decoded(text string) string {
	if whole, err := plaintext.Decode([]byte(text)); err == nil {
		text = whole
	}
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return colour.ReplaceAllString(text, "")
}

// plainBlanks replaces typographic spaces with plain ones and drops zero-width characters. Invalid
// UTF-8 is left unchanged.
func plainBlanks(text string) string {
	var b strings.Builder
	b.Grow(len(text))
	for len(text) > 0 {
		r, n := utf8.DecodeRuneInString(text)
		switch {
		case r == '\u200b', r == '\u2060', r == '\ufeff':
		case r >= utf8.RuneSelf && unicode.IsSpace(r):
			b.WriteByte(' ')
		default:
			b.WriteString(text[:n])
		}
		text = text[n:]
	}
	return b.String()
}
