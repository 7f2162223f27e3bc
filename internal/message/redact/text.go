// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package redact

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Omitted replaces what was removed.
const Omitted = "(omitted)"

// minSecret keeps a variable of server.env, such as TZ=UTC, from erasing parts of other words.
const minSecret = 6

// Secrets are the values that must not appear.
type Secrets []string

var (
	// credential matches a name that suggests a secret, with its value.
	credential = regexp.MustCompile( // read-only
		`(?i)((?:passw(?:or)?d|pwd|passphrase|secret|token|[-_]key|[-_]pass)\w*=|\bbearer )(?:'[^']*'|\\?"[^"]*"|\S+)`)
	sqlPassword = regexp.MustCompile(`(?i)(\b(?:password|identified by) +)E?'.*`) // read-only
	userInfo    = regexp.MustCompile(`(://)[^/\s]+@`)                             // read-only
	// quotation matches the parts of a server's message that have statements and rows. The errors of pgBackRest begin with a bracket.
	quotation = regexp.MustCompile(`\b((?:DETAIL|STATEMENT|CONTEXT|QUERY|ERROR): +)[^[ \n].*`) // read-only
	// copied matches the lines that the manager has copied from the server or a backup program, in both of its formats.
	copied = regexp.MustCompile(`^\S+\s+\w+\s+(?:server|backup)\t|"logger":"(?:server|backup)"`) // read-only
)

// Text redacts the output of a command, or a log of the manager or the store.
func (s Secrets) Text(text string) string {
	var kept strings.Builder
	for line := range strings.Lines(text) {
		if !copied.MatchString(line) {
			kept.WriteString(line)
		}
	}
	text = kept.String()
	// One secret may contain another.
	for _, secret := range slices.SortedFunc(slices.Values(s), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		if len(secret) >= minSecret {
			text = strings.ReplaceAll(text, secret, Omitted)
		}
	}
	text = credential.ReplaceAllString(text, "${1}"+Omitted)
	text = sqlPassword.ReplaceAllString(text, "${1}"+Omitted)
	text = userInfo.ReplaceAllString(text, "${1}"+Omitted+"@")
	return quotation.ReplaceAllString(text, "${1}"+Omitted)
}
