// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/internal/format/hba"
)

// hiddenByOwn describes how a member's own rules, which come first, limit a change of the cluster's
// rules.
func hiddenByOwn(own, before, after []string) (found []string) {
	for _, text := range own {
		first, ok := hba.Parse(text)
		if !ok {
			continue
		}
		for _, added := range rulesOnlyIn(after, before) {
			if first.Hides(added) {
				found = append(found, fmt.Sprintf("%q does not apply to connections that match %q, which comes first in server.access of the member file", added, first))
			}
		}
		for _, removed := range rulesOnlyIn(before, after) {
			if first.Covers(removed) && !first.Hides(removed) {
				found = append(found, fmt.Sprintf("removing %q has no effect, because server.access of the member file has %q", removed, first))
			}
		}
	}
	return found
}

// hiddenInCluster describes the rules of the cluster that no connection can reach after a change,
// although their method differs from that of the rule that hides them.
func hiddenInCluster(before, after []string) (found []string) {
	unreachable := func(texts []string) (lines []string) {
		rules := rulesOnlyIn(texts, nil)
		for i, later := range rules {
			if j := slices.IndexFunc(rules[:i], func(r hba.Rule) bool { return r.Covers(later) }); j >= 0 && rules[j].Hides(later) {
				lines = append(lines, fmt.Sprintf("%q never applies, because %q comes first", later, rules[j]))
			}
		}
		return lines
	}
	known := unreachable(before)
	return slices.DeleteFunc(unreachable(after), func(line string) bool { return slices.Contains(known, line) })
}

// rulesOnlyIn parses the rules in texts that are not in others.
func rulesOnlyIn(texts, others []string) (rules []hba.Rule) {
	for _, text := range texts {
		if r, ok := hba.Parse(text); ok && !slices.Contains(others, text) {
			rules = append(rules, r)
		}
	}
	return rules
}
