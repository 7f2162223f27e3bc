// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"slices"
	"strings"
)

// Mend fixes the problems that have exactly one possible fix and need no decision: parameters that
// the release has renamed, extra spaces and commas in DSS_NODES_LIST, values in the wrong case, and
// exact duplicate lines. It returns the problems that it fixed; [Inst.Lint] reports the rest.
// Included files are not changed.
func (c *Inst) Mend(t Target) Problems {
	var all Problems
	for { // one fix can allow another, as when it leaves two equal lines
		repaired := c.fixOnce(t)
		if len(repaired) == 0 {
			return all
		}
		all = append(all, repaired...)
	}
}

func (c *Inst) fixOnce(t Target) Problems {
	var repaired Problems
	for _, p := range c.Lint(t) {
		if p.File == c.name && p.Line > 0 && c.suggestFix(p, t) {
			repaired = append(repaired, p)
		}
	}
	if len(repaired) == 0 {
		return nil
	}
	// Some problems, such as an overlong line, remain when their line is a comment.
	left := c.Lint(t)
	return slices.DeleteFunc(repaired, func(p Problem) bool {
		return slices.ContainsFunc(left, func(q Problem) bool { return q.File == p.File && q.Line == p.Line && q.Reason == p.Reason })
	})
}

// suggestFix fixes one problem in a line and reports whether it succeeded.
func (c *Inst) suggestFix(p Problem, t Target) bool {
	i := p.Line - 1
	if !c.lines[i].active {
		return true // already fixed along with another problem
	}
	switch p.Reason {
	case ReasonRenamedKey:
		name, ok := renamed(p.Key, t.Release)
		if _, set := c.Get(name); !ok || set {
			return false // both names are set, so the user must choose
		}
		c.Rename(p.Key, name)
		return true
	case ReasonDuplicateKey:
		for first := range i {
			if c.lines[first].active && upper(c.keyOf(first)) == p.Key && c.valueOf(first) == c.valueOf(i) {
				c.comment(i)
				return true
			}
		}
	case ReasonBlank, ReasonEmptyEntry:
		value := c.valueOf(i)
		entries := strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r <= ' ' })
		list := strings.Join(entries, ",")
		if list == value {
			return true // fixing an earlier problem in this list also fixed this one
		}
		if LintNodes(list).Has(ReasonNodeSyntax) {
			return false // a space inside an entry cannot be fixed automatically
		}
		c.setValue(i, list)
		return true
	case ReasonLetterCase:
		if e := lookup(p.Key); e != nil {
			for word := range strings.SplitSeq(e.of(t.Release).Values, "|") {
				if upper(word) == upper(c.valueOf(i)) {
					c.setValue(i, word)
					return true
				}
			}
		}
	}
	return false
}
