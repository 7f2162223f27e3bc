// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
)

// settingsShell returns a script that prints the file "$1", omitting the lines that set the given
// parameters, and then prints the new settings. [Cluster.Check] ensures that the values contain no
// quotes.
func settingsShell(settings []Setting) string {
	names := make([]string, len(settings))
	var b strings.Builder
	for i, s := range settings {
		names[i] = s.Name
		quoted, _ := conf.Quote(s.Value)
		b.WriteString(" " + plan.Quote(s.Name+" = "+quoted))
	}
	return "grep -Eiv " + plan.Quote("^[[:space:]]*("+strings.Join(names, "|")+")[[:space:]]*=") + " \"$1\" || [ $? -eq 1 ]\nprintf '%s\\n'" + b.String() + "\n"
}

// rulesShell returns a script that prints the rules that are missing from the file "$1", and then
// the file itself. The new rules come first because the first matching rule wins.
func rulesShell(rules []conf.HBARule) string {
	var b strings.Builder
	for _, r := range rules {
		line := plan.Quote(r.String())
		b.WriteString("grep -Fxq " + line + " \"$1\" || printf '%s\\n' " + line + "\n")
	}
	return b.String() + "cat \"$1\"\n"
}
