// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import "strconv"

// Secret is a string that prints as asterisks.
type Secret string

// String returns asterisks, or "" for an empty secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return "***"
}

// GoString returns asterisks.
func (s Secret) GoString() string { return strconv.Quote(s.String()) }

// MarshalText returns asterisks.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
