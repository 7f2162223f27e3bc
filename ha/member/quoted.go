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

// keepsSpaces reports whether a quoted value keeps its leading and trailing spaces. Free text keeps
// them. Names, paths and keywords are trimmed, because the spaces would make the value invalid or
// select a different directory than in earlier releases.
func keepsSpaces(key, trimmed string) bool {
	name, ok := strings.CutPrefix(key, serverParameter)
	if !ok {
		return argumentKey.MatchString(key)
	}
	return name == "log_line_prefix" || !plainValue.MatchString(trimmed)
}
