// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package guc parses configuration parameter values the same way as the database server.
package guc

import "strings"

// Bool parses a Boolean: on, off, 1, 0, or a prefix of true, false, yes or no (bool.cpp:
// parse_bool).
func Bool(text string) (value, ok bool) {
	s := strings.ToLower(text)
	begins := func(word string) bool { return s != "" && strings.HasPrefix(word, s) }
	switch {
	case s == "on" || s == "1" || begins("true") || begins("yes"):
		return true, true
	case s == "of" || s == "off" || s == "0" || begins("false") || begins("no"):
		return false, true
	}
	return false, false
}
