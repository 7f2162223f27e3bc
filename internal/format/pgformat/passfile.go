// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgformat

// PassFields splits a line of a password file at its colons, and removes the escapes.
func PassFields(line string) []string {
	var fields []string
	var field []byte
	for i := 0; i < len(line); i++ {
		switch {
		case line[i] == ':':
			fields, field = append(fields, string(field)), nil
			continue
		case line[i] == '\\' && i+1 < len(line):
			i++
		}
		field = append(field, line[i])
	}
	return append(fields, string(field))
}
