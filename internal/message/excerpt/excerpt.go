// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package excerpt selects the part of a long text that fits in a message.
package excerpt

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Clip truncates s to at most the given number of bytes without splitting a character.
func Clip(s string, most int) string {
	if len(s) <= most {
		return s
	}
	for most > 0 && !utf8.RuneStart(s[most]) {
		most--
	}
	return s[:most]
}

// Shorten is like Clip, but appends "..." to a truncated text, and removes its invalid UTF-8.
func Shorten(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "..."
}

// LastLine returns the last line that is not blank, without surrounding white space. It searches
// the texts in order, and returns "" if all are blank.
func LastLine[T string | []byte](texts ...T) string {
	return LastLineExcept(func(string) bool { return false }, texts...)
}

// LastLineExcept is like LastLine, but also passes over the lines for which skip returns true.
func LastLineExcept[T string | []byte](skip func(line string) bool, texts ...T) string {
	for _, text := range texts {
		for _, line := range slices.Backward(strings.Split(string(text), "\n")) {
			if line = strings.TrimSpace(line); line != "" && !skip(line) {
				return line
			}
		}
	}
	return ""
}
