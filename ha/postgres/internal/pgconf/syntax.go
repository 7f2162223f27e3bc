// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

// This file parses and formats configuration text, following the server's scanner for settings
// (src/backend/utils/misc/guc-file.l). It does no I/O.

// Quote encloses a value in single quotes. It doubles quotes, and also backslashes, because
// the scanner interprets C escapes.
func Quote(v string) (string, error) {
	text, ok := guc.Quote(v)
	if !ok {
		return "", fmt.Errorf("value %q: must not contain a newline or NUL byte", v)
	}
	return text, nil
}

// Format writes settings as lines, sorted by name.
func Format(settings map[string]string) (string, error) {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		v, err := Quote(settings[name])
		if err != nil {
			return "", fmt.Errorf("setting %s: %w", name, err)
		}
		fmt.Fprintf(&b, "%s = %s\n", name, v)
	}
	return b.String(), nil
}

// Parse parses a configuration file. As in the server, later lines override earlier ones.
// Directives such as include are returned as ordinary settings. Names are folded to lower case.
func Parse(text string) (map[string]string, error) {
	settings := map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		name, value, err := parseLine(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if name != "" {
			settings[name] = value
		}
	}
	return settings, nil
}

// parseLine parses the name and value on one line. The name is empty for a blank line or a
// comment.
func parseLine(line string) (name, value string, err error) {
	line = strings.TrimLeft(strings.TrimRight(line, "\r"), " \t\f\v")
	if line == "" || line[0] == '#' {
		return "", "", nil
	}
	end := 0
	for end < len(line) && isNameByte(line[end], end == 0) {
		end++
	}
	if end == 0 {
		return "", "", fmt.Errorf("want a setting name, not %q", line)
	}
	name = strings.ToLower(line[:end])
	rest := strings.TrimLeft(line[end:], " \t\f\v")
	rest = strings.TrimLeft(strings.TrimPrefix(rest, "="), " \t\f\v")
	switch {
	case rest == "" || rest[0] == '#':
		return "", "", fmt.Errorf("setting %s has no value", name)
	case rest[0] == '\'':
		n, ok := guc.QuotedLength(rest)
		if !ok {
			return "", "", fmt.Errorf("setting %s: no closing quote", name)
		}
		value, rest = guc.Unquote(rest[:n]), rest[n:]
	default:
		end := strings.IndexAny(rest, " \t\f\v#")
		if end < 0 {
			end = len(rest)
		}
		value, rest = rest[:end], rest[end:]
	}
	if rest = strings.TrimLeft(rest, " \t\f\v"); rest != "" && rest[0] != '#' {
		return "", "", fmt.Errorf("setting %s: unexpected %q after the value", name, rest)
	}
	return name, value, nil
}

func isNameByte(c byte, first bool) bool {
	switch {
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', c == '_', c >= 0x80:
		return true
	case '0' <= c && c <= '9', c == '$', c == '.':
		return !first
	}
	return false
}
