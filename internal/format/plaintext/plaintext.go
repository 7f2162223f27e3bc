// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package plaintext reads text files as users actually save them: in Windows encodings, and with
// the typographic characters that word processors and web pages introduce.
package plaintext

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode returns the text of a UTF-8 or UTF-16 file without its byte-order mark. Invalid UTF-8 is
// left unchanged; [Bad] finds it.
func Decode(raw []byte) (string, error) {
	text := string(raw)
	if order := wideOrder(raw); order != nil {
		if len(raw)%2 != 0 {
			return "", errors.New("the UTF-16 text ends in the middle of a character")
		}
		units := make([]uint16, len(raw)/2)
		for i := range units {
			units[i] = order.Uint16(raw[2*i:])
		}
		text = string(utf16.Decode(units))
	}
	return strings.TrimPrefix(text, "\ufeff"), nil
}

// wideOrder detects UTF-16 by its byte-order mark, or by a zero byte in each of the first two
// characters, since a configuration starts with ASCII. It returns nil for other encodings.
func wideOrder(raw []byte) binary.ByteOrder {
	if len(raw) < 4 {
		return nil
	}
	switch {
	case raw[0] == 0xff && raw[1] == 0xfe, raw[0] != 0 && raw[1] == 0 && raw[2] != 0 && raw[3] == 0:
		return binary.LittleEndian
	case raw[0] == 0xfe && raw[1] == 0xff, raw[0] == 0 && raw[1] != 0 && raw[2] == 0 && raw[3] != 0:
		return binary.BigEndian
	}
	return nil
}

// IsWide reports whether a text is UTF-16, judging by its first line. It is for parsers that must
// reject UTF-16, as the server does.
func IsWide(line string) bool {
	return strings.HasPrefix(line, "\xff\xfe") || strings.HasPrefix(line, "\xfe\xff") || wideOrder([]byte(line[:min(len(line), 4)])) != nil
}

// Bad returns the 1-based line and column of the first invalid UTF-8 sequence.
func Bad(text string) (line, column int, found bool) {
	for i, r := range text {
		if r == utf8.RuneError {
			if _, n := utf8.DecodeRuneInString(text[i:]); n == 1 {
				line, column = Position(text, i)
				return line, column, true
			}
		}
	}
	return 0, 0, false
}

// Position returns the 1-based line and column, in characters, of a byte offset in text.
func Position(text string, at int) (line, column int) {
	at = min(at, len(text))
	start := strings.LastIndexByte(text[:at], '\n') + 1
	return 1 + strings.Count(text[:at], "\n"), 1 + utf8.RuneCountInString(text[start:at])
}

// Typed converts curly quotes, non-breaking spaces and fullwidth characters to their ASCII
// equivalents. Such characters come from word processors, web pages and East Asian keyboards. Each
// character maps to one character, so lines and columns are preserved.
func Typed(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= '\uff01' && r <= '\uff5e': // fullwidth forms
			return r - '\uff01' + '!'
		case r >= '\u2000' && r <= '\u200b', r == '\u00a0', r == '\u202f', r == '\u3000', r == '\ufeff':
			return ' '
		case r == '\u201c', r == '\u201d', r == '\u201e', r == '\u201f', r == '\u2033':
			return '"'
		case r == '\u2018', r == '\u2019', r == '\u201a', r == '\u2032':
			return '\''
		case r >= '\u2010' && r <= '\u2015', r == '\u2212':
			return '-'
		case r == '\u3001':
			return ','
		case r == '\u3002':
			return '.'
		}
		return r
	}, text)
}

// Unseen describes the first character in a line that is invisible or easily mistaken for ASCII,
// such as a byte-order mark, a non-breaking space or a curly quote. It returns "" if there is none.
func Unseen(text string) string {
	for i, r := range text {
		if r < utf8.RuneSelf {
			continue
		}
		what := ""
		switch {
		case r == '\ufeff':
			what = "byte-order mark"
		case r == '\u00a0' || r == '\u202f':
			what = "no-break blank"
		case unicode.IsSpace(r):
			what = "typographic blank"
		case unicode.Is(unicode.Cf, r):
			what = "zero-width character"
		case Typed(string(r)) != string(r):
			what = "typographic character"
		default:
			continue
		}
		_, column := Position(text, i)
		return fmt.Sprintf("character %d is a %s (%U)", column, what, r)
	}
	return ""
}
