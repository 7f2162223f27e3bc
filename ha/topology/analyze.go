// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
)

// Thresholds are the limits above which [Analyze] reports a problem. A zero field means its
// default.
type Thresholds struct {
	Lag             time.Duration // tolerated replica lag, excluding any configured delay; default 10 s
	LagBytes        wal.Bytes     // default 256 MiB
	LagTransactions uint64        // default 10,000
}

func (t Thresholds) withDefaults() Thresholds {
	return Thresholds{cmp.Or(t.Lag, 10*time.Second), cmp.Or(t.LagBytes, 256*wal.MiB), cmp.Or(t.LagTransactions, 10_000)}
}

// Rule describes one kind of problem.
type Rule struct {
	Code      Code     `json:"code"`
	Severity  Severity `json:"severity"`
	Condition string   `json:"condition"`
	Advice    string   `json:"advice"`
	// Orchestrator lists the corresponding analysis codes of the tools Orchestrator and Ham4DB.
	Orchestrator []string `json:"orchestrator,omitempty"`
}

// rule is a row of the analysis table.
type rule struct {
	code      Code
	severity  Severity
	condition string
	advice    string
	names     string // the codes that Orchestrator and Ham4DB use, separated by spaces
	check     func(*node) finding
}

// finding is the result of a check. A finding with no evidence means that the rule did not match.
type finding struct {
	evidence string
	related  []*node
	name     int // index in rule.names; an index past the end means no name
}

func found(format string, args ...any) finding {
	return finding{evidence: fmt.Sprintf(format, args...)}
}

func (f finding) with(related ...*node) finding {
	f.related = related
	return f
}

// named selects which entry of rule.names is reported for the finding. It uses the index of the
// first true argument, or len(cases) if all are false.
func (f finding) named(cases ...bool) finding {
	f.name = slices.Index(cases, true)
	if f.name < 0 {
		f.name = len(cases)
	}
	return f
}

// rules returns the analysis rules, most severe first.
var rules = sync.OnceValue(func() []rule {
	table := slices.Concat(primaryRules(), replicaRules(), serverRules(), binlogRules(), failoverRules())
	slices.SortStableFunc(table, func(a, b rule) int { return b.severity.Rank() - a.severity.Rank() })
	return table
})

// Rules returns the rules that [Analyze] applies, and those of a predicted failover.
func Rules() []Rule {
	var all []Rule
	for _, r := range rules() {
		all = append(all, Rule{r.code, r.severity, r.condition, r.advice, strings.Fields(r.names)})
	}
	return all
}

// Analyze returns the problems of a cluster, the most severe first. It is a pure function.
func Analyze(s Snapshot, limits Thresholds) []Problem {
	t := newTree(s, limits.withDefaults())
	var problems []Problem
	for _, r := range rules() {
		for _, n := range t.nodes {
			f := r.check(n)
			if f.evidence == "" {
				continue
			}
			p := Problem{Code: r.code, Severity: r.severity, Member: n.Address, Evidence: f.evidence, Advice: r.advice}
			if names := strings.Fields(r.names); f.name < len(names) {
				p.Orchestrator = names[f.name]
			}
			for _, other := range f.related {
				p.Related = append(p.Related, other.Address)
			}
			problems = append(problems, p)
		}
	}
	return problems
}

// count formats n followed by the singular or plural form of noun.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// detail returns text in parentheses, or nothing if it is empty.
func detail(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}
