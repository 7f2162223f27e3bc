// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package names validates the names of members and clusters.
package names

import (
	"fmt"
	"strings"
)

// CheckMember returns an error unless name is a valid member name.
func CheckMember(name string) error {
	for part := range strings.SplitSeq(name, ".") {
		if len(name) > 63 || !Valid(part) {
			return fmt.Errorf("%q: want 1 to 63 characters from a-z, 0-9, '-', '_' and '.', with a letter or digit at the start and after each dot", name)
		}
	}
	return nil
}

// CheckCluster returns an error unless name is a valid cluster name.
func CheckCluster(name string) error {
	if !Valid(name) {
		return fmt.Errorf("%q: want 1 to 63 characters from a-z, 0-9, '-' and '_', starting with a letter or digit", name)
	}
	return nil
}

// Valid reports whether s is a valid cluster name, or one part of a member name.
func Valid(s string) bool {
	if len(s) == 0 || len(s) > 63 || s[0] == '-' || s[0] == '_' {
		return false
	}
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '-', c == '_':
		default:
			return false
		}
	}
	return true
}
