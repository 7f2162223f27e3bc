// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package quote

import "strings"

// Shell quotes text as one word for a POSIX shell.
func Shell(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Literal quotes text as an SQL string. Backslashes are literal only if standard_conforming_strings is on.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Identifier quotes an SQL name.
func Identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// Setting quotes a value for postgresql.conf or recovery.conf, whose scanner interprets C escapes.
func Setting(value string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`, "\n", `\n`).Replace(value) + "'"
}
