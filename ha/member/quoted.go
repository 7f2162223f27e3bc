// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"regexp"
	"strings"
)

var (
	// argumentKey matches the arguments of a program, but not its path.
	argumentKey = regexp.MustCompile(`\.run\[[1-9]\d*\]$`) // read-only
	// plainValue matches numbers, keywords, paths and lists of them.
	plainValue = regexp.MustCompile(`^[\w ./,:*@$+-]*$`) // read-only
)

// keepsSpaces reports whether spaces at the ends of a quoted value belong to it. They do in
// free text. Around a name, a path or a keyword they would make the value invalid, or name
// another directory than earlier releases have used.
func keepsSpaces(key, trimmed string) bool {
	name, ok := strings.CutPrefix(key, serverParameter)
	if !ok {
		return argumentKey.MatchString(key)
	}
	return name == "log_line_prefix" || !plainValue.MatchString(trimmed)
}
