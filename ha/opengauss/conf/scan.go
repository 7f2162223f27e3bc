// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// This file reads one line as the server's scanner does (guc-file.l).

// span is a part of a line.
type span struct{ from, to int }

func (s span) of(text string) string { return text[s.from:s.to] }

// setting holds the positions of the parts of "name = value" in a line.
type setting struct {
	name  span
	equal int // position of the optional "="; -1 if it is absent
	value span
}

// token is a token type of the grammar.
type token uint8

const (
	tokenEnd    token = iota // end of line or a comment
	tokenID                  // a word
	tokenDotted              // an extension parameter's name, which contains one dot
	tokenValue               // unquoted text or a number
	tokenString              // between single quotes
	tokenEqual
	tokenBad
)

func isLetter(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_' || c >= 0x80
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\r' }

// next returns the token at i, skipping white space.
func next(line string, i int) (token, span) {
	for i < len(line) && isBlank(line[i]) {
		i++
	}
	if i == len(line) || line[i] == '#' || line[i] == '\n' {
		return tokenEnd, span{i, i}
	}
	switch c := line[i]; {
	case c == '=':
		return tokenEqual, span{i, i + 1}
	case c == '\'':
		return quoted(line, i)
	case isLetter(c):
		return word(line, i)
	default:
		return numeric(line, i)
	}
}

// word reads ID, QUALIFIED_ID or UNQUOTED_STRING, whichever is longest.
func word(line string, i int) (token, span) {
	end := i
	kind, dots := tokenID, 0
	for end < len(line) {
		c := line[end]
		switch {
		case isLetter(c) || isDigit(c) && end > i:
		case c == '.':
			dots++
			// The dot of a qualified name is followed by a letter.
			if dots > 1 || kind != tokenID || end+1 >= len(line) || !isLetter(line[end+1]) {
				kind = tokenValue
			}
		case strings.IndexByte("-:/", c) >= 0:
			kind = tokenValue
		default:
			return dotted(kind, dots), span{i, end}
		}
		end++
	}
	return dotted(kind, dots), span{i, end}
}

func dotted(kind token, dots int) token {
	if kind == tokenID && dots == 1 {
		return tokenDotted
	}
	return kind
}

// quoted reads a quoted string, which must end on the same line. It may contain doubled quotes and
// backslash escapes.
func quoted(line string, i int) (token, span) {
	if n, ok := guc.QuotedLength(line[i:]); ok {
		return tokenString, span{i, i + n}
	}
	return tokenBad, span{i, len(line)}
}

// numeric reads INTEGER or REAL, including any unit suffix.
func numeric(line string, i int) (token, span) {
	end := i
	digits := func(is func(byte) bool) bool {
		from := end
		for end < len(line) && is(line[end]) {
			end++
		}
		return end > from
	}
	if line[end] == '+' || line[end] == '-' {
		end++
	}
	isHex := func(c byte) bool { return isDigit(c) || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F' }
	if rest := line[end:]; len(rest) > 2 && rest[0] == '0' && rest[1] == 'x' && isHex(rest[2]) {
		end += 2
		digits(isHex)
		digits(isUnitLetter)
		return tokenValue, span{i, end}
	}
	whole := digits(isDigit)
	if end < len(line) && line[end] == '.' {
		end++
		digits(isDigit)
		// An "e" starts an exponent only if digits follow. Otherwise it is part of the unit suffix.
		if rest := line[end:]; len(rest) > 1 && (rest[0] == 'e' || rest[0] == 'E') {
			at := 1
			if rest[at] == '+' || rest[at] == '-' {
				at++
			}
			if at < len(rest) && isDigit(rest[at]) {
				end += at
				digits(isDigit)
			}
		}
	} else if !whole {
		return tokenBad, span{i, min(i+1, len(line))}
	}
	digits(isUnitLetter)
	return tokenValue, span{i, end}
}

func isUnitLetter(c byte) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }

// scan parses a line. ok is false for a blank or comment line.
func scan(line string) (s setting, ok bool, err error) {
	kind, at := next(line, 0)
	switch kind {
	case tokenEnd:
		return s, false, nil
	case tokenID, tokenDotted:
		s.name = at
	default:
		return s, false, errors.New("a line must begin with a parameter name")
	}
	kind, at = next(line, at.to)
	s.equal = -1
	if kind == tokenEqual {
		s.equal = at.from
		kind, at = next(line, at.to)
	}
	switch kind {
	case tokenID, tokenValue, tokenString:
		s.value = at
	case tokenEnd:
		return s, false, errors.New("the parameter has no value")
	case tokenDotted, tokenEqual, tokenBad:
		return s, false, errors.New("the value has a character that needs quotes, or an unterminated quote")
	}
	if kind, _ = next(line, at.to); kind != tokenEnd {
		return s, false, errors.New("unexpected text after the value")
	}
	return s, true, nil
}

// unquote returns the value of a token (GUC_scanstr). As in the server, the value ends at a NUL
// byte, which an escape can produce.
func unquote(text string) string {
	if text == "" || text[0] != '\'' {
		return text
	}
	value, _, _ := strings.Cut(guc.Unquote(text), "\x00")
	return value
}

// Quote puts a value in single quotes for postgresql.conf, doubling embedded quotes and backslashes.
// It returns an error if the value contains a line break or NUL byte.
func Quote(value string) (string, error) {
	text, ok := guc.Quote(value)
	if !ok {
		return "", errors.New("a value must not contain a line break or NUL byte")
	}
	return text, nil
}

// isBare reports whether a value can be written without quotes.
func isBare(value string) bool {
	kind, at := next(value, 0)
	return (kind == tokenID || kind == tokenValue) && at == span{0, len(value)}
}
