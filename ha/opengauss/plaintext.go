// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gausskit/gausskit/internal/plaintext"
)

// colour is a terminal's code for one, or what is left of a code.
//
// read-only
var colour = regexp.MustCompile(`\x1b(\[[0-9;]*[mK])?`)

// plain takes off what a text gains on its way from a terminal to a reader: see
// [decoded] and [plainBlanks].
func plain(text string) string { return plainBlanks(decoded(text)) }

// decoded undoes a byte-order mark, UTF-16 as PowerShell writes it, a terminal's colours,
// and carriage returns in place of line ends.
func decoded(text string) string {
	if whole, err := plaintext.Decode([]byte(text)); err == nil {
		text = whole
	}
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return colour.ReplaceAllString(text, "")
}

// plainBlanks makes blanks of those of typesetting, and drops those without width. Bytes
// that are no UTF-8 stay as they are.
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
