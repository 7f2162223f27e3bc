// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

import (
	"strings"

	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// maxName is how many bytes of a name the server keeps (NAMEDATALEN - 1).
const maxName = 63

// isSpace reports whether c is white space, like isspace in the C locale.
func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

// names splits a text at a separator as the server's SplitIdentifierString does (varlena.cpp).
// White space around a name is skipped. A double-quoted name loses its quotes, and any other name
// ends at white space and is converted to lower case. Names are truncated to 63 bytes. A blank text
// has no names. ok is false if the server rejects the text.
//
// The at field holds each name's offset in the text. Positions computed from that offset are
// slightly off after a doubled quote.
func names(text string, separator byte) (list []name, ok bool) {
	i := skipSpace(text, 0)
	if i == len(text) {
		return nil, true
	}
	for {
		var n name
		if text[i] == '"' {
			n, i, ok = quotedName(text, i)
		} else {
			n, i, ok = bareName(text, i, separator)
		}
		if !ok {
			return nil, false
		}
		n.text = excerpt.Clip(n.text, maxName)
		i = skipSpace(text, i)
		if i < len(text) && text[i] != separator {
			return nil, false
		}
		list = append(list, n)
		if i == len(text) {
			return list, true
		}
		i = skipSpace(text, i+1)
		if i == len(text) {
			return nil, false // nothing follows the separator
		}
	}
}

// name is one name of a list.
type name struct {
	text string
	at   int // byte offset of the name in the input
}

func skipSpace(text string, i int) int {
	for i < len(text) && isSpace(text[i]) {
		i++
	}
	return i
}

// bareName reads a name without quotes.
func bareName(text string, i int, separator byte) (name, int, bool) {
	from := i
	for i < len(text) && text[i] != separator && !isSpace(text[i]) {
		i++
	}
	return name{lowerASCII(text[from:i]), from}, i, i > from
}

// quotedName reads a name that begins with a quote. Two quotes in it stand for
// one.
func quotedName(text string, i int) (name, int, bool) {
	var b strings.Builder
	from := i + 1
	for i++; i < len(text); i++ {
		if text[i] != '"' {
			b.WriteByte(text[i])
			continue
		}
		if i+1 < len(text) && text[i+1] == '"' {
			b.WriteByte('"')
			i++
			continue
		}
		return name{b.String(), from}, i + 1, true
	}
	return name{}, i, false
}

// lowerASCII converts to lower case as the server does in a locale that has no case mappings beyond
// ASCII.
func lowerASCII(s string) string {
	for i := range len(s) {
		if s[i] >= 'A' && s[i] <= 'Z' {
			b := []byte(s)
			for j := i; j < len(b); j++ {
				if b[j] >= 'A' && b[j] <= 'Z' {
					b[j] += 'a' - 'A'
				}
			}
			return string(b)
		}
	}
	return s
}
