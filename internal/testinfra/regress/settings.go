// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package regress

import (
	"regexp"
	"slices"
	"strings"
)

var (
	setStatement = regexp.MustCompile(`(?im)^[ \t]*(?:alter\s+(?:system|session)\s+)?set\s+(?:(?:local|session)\s+)?([a-z_][\w.]*)(?:\s*=|\s+to\s)([^;\n]+);`) // read-only
	gucOption    = regexp.MustCompile(`-c\s+"([a-zA-Z_][\w.]*)\s*=([^"\n]+)"`)                                                                                 // read-only
)

// Settings returns a line of postgresql.conf for each distinct value that a SET statement or gs_guc gives, in sorted order.
// Many are invalid on purpose, and some only look like settings, as in an UPDATE.
func (s Suite) Settings() (lines []string) {
	for _, f := range s {
		if f.Obstacle == LeftOut {
			continue
		}
		for _, m := range setStatement.FindAllStringSubmatch(f.Text, -1) {
			if value := strings.TrimSpace(m[2]); !strings.EqualFold(value, "default") {
				lines = append(lines, strings.ToLower(m[1])+" = "+fileValue(value))
			}
		}
		for line := range strings.Lines(f.Text) {
			if strings.Contains(line, "gs_guc") {
				for _, m := range gucOption.FindAllStringSubmatch(line, -1) {
					lines = append(lines, strings.ToLower(m[1])+" = "+strings.TrimSpace(m[2]))
				}
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// fileValue writes the value of a SET statement, which can be a list of words, strings and quoted names, as one string.
func fileValue(value string) string {
	if strings.Count(value, `"`) == 2 && strings.HasPrefix(value, `"`) && strings.HasSuffix(value, `"`) {
		value = value[1 : len(value)-1]
	}
	return "'" + strings.ReplaceAll(value, "'", "") + "'"
}
