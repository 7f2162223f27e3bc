// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package excerpt

import (
	"regexp"
	"slices"
	"strings"
)

// The tools of openGauss and PostgreSQL end a failure with a summary, a hint or their cleanup, and print harmless
// complaints before it. The patterns below are their wording in the C locale.
var (
	noise = regexp.MustCompile(`\[Alarm Module\]|cgroup config|gscgroup_|stop failed, killing gaussdb|: command \[ps |could not create any HA TCP`) // read-only
	// connected ends a tool's search for its source. Failures before it belong to other servers.
	connected = regexp.MustCompile(`try host\(.*\) port\(\d+\) success|connect(ed)? to server success`) // read-only
	// unavailable is the answer of a server that is down or is no primary, which a tool with several addresses expects.
	unavailable = regexp.MustCompile(`could not connect to server: |can not accept connection in \w+ mode|the database system is (starting up|shutting down)`) // read-only
	prefix      = regexp.MustCompile(`^(\[[^]]*\])*\[gs_\w+\]: *|^\S+ \S+ .*\[[A-Z_]+\] +`)                                                                    // read-only

	// causes is ordered by how much a line explains. A fatal error often causes others, so its first line counts. A failed
	// system call may be tolerated, so the last one counts.
	// read-only
	causes = []struct {
		pattern *regexp.Regexp
		last    bool
	}{
		{pattern: regexp.MustCompile(`invalid value for parameter|unrecognized configuration parameter|syntax error in file|` +
			`is outside the valid range|requires a (Boolean|numeric) value|error while loading shared libraries`)},
		{pattern: regexp.MustCompile(`(FATAL|PANIC): `)},
		{pattern: regexp.MustCompile(`ERROR: `)},
		{pattern: regexp.MustCompile(`Permission denied|Operation not permitted|No space left on device|Disk quota exceeded|` +
			`Input/output error|Read-only file system|Structure needs cleaning|File too large|too long for tar format`), last: true},
		{pattern: regexp.MustCompile(`(could not|cannot) .+: \S`), last: true},
	}
)

// IsNoise reports whether a database tool prints this complaint even when it succeeds.
func IsNoise(line string) bool { return noise.MatchString(line) }

// Cause returns the line of a database tool's output that says why it has failed, without its time and process. It searches
// the texts in order, and returns "" if no line names a cause.
func Cause(texts ...string) string {
	var lines []string
	refusal := ""
	for _, text := range texts {
		var own []string
		for _, line := range strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
			switch {
			case IsNoise(line):
			case connected.MatchString(line):
				own, refusal = nil, ""
			case unavailable.MatchString(line):
				refusal = line
			default:
				own = append(own, line)
			}
		}
		lines = append(lines, own...)
	}
	for _, c := range causes {
		found := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !c.pattern.MatchString(line) })
		if c.last {
			slices.Reverse(found)
		}
		if len(found) > 0 {
			return withoutPrefix(found[0])
		}
	}
	return withoutPrefix(refusal)
}

func withoutPrefix(line string) string {
	return strings.TrimSpace(prefix.ReplaceAllString(strings.TrimSpace(line), ""))
}
