// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package display formats names, times and untrusted text for operators.
package display

import (
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
)

// isPlainLine reports whether text consists of printable ASCII words with single spaces between them.
func isPlainLine(text string) bool {
	last := byte(' ')
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || (c == ' ' && last == ' ') {
			return false
		}
		last = c
	}
	return last != ' '
}

// OneLine replaces each run of spaces and control characters by one space, and shortens
// the result to limit bytes.
func OneLine(text string, limit int) string {
	const ellipsis = "..."
	blank := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	if !isPlainLine(text) {
		text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), blank), " ")
	}
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
	}
	return text
}

// Problem is like [OneLine], but omits the middle of a long text, because a problem ends with its fix.
func Problem(text string, limit int) string {
	text = OneLine(text, math.MaxInt)
	if len(text) <= limit {
		return text
	}
	end := strings.ToValidUTF8(text[len(text)-limit/3:], "")
	return OneLine(text, limit-len(end)) + end
}

// Time converts Unix nanoseconds. Zero stands for an unknown time.
func Time(wall int64) time.Time {
	if wall == 0 {
		return time.Time{}
	}
	return time.Unix(0, wall).UTC()
}

// Wall is the inverse of [Time].
func Wall(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// Clock formats a wall-clock time for display.
func Clock(wall int64) string { return time.Unix(0, wall).UTC().Format(time.RFC3339) }

// Names joins names with commas.
func Names[S ~string](list []S) string { return strings.Join(Strings(list), ", ") }

// Strings converts names to plain strings.
func Strings[S ~string](list []S) []string {
	words := slices.Grow([]string(nil), len(list))
	for _, name := range list {
		words = append(words, string(name))
	}
	return words
}

// Node is one line of a [Tree].
type Node struct {
	Name, Parent string
	Text         string
}

// Tree draws each node two spaces below its parent. The node named root comes first, whatever its
// parent. Nodes with no parent, or an unknown one, start at the margin.
func Tree(root string, nodes []Node) string {
	var b strings.Builder
	drawn, known := map[string]bool{}, map[string]bool{}
	for _, n := range nodes {
		known[n.Name] = true
	}
	var draw func(n Node, depth int)
	draw = func(n Node, depth int) {
		if drawn[n.Name] {
			return
		}
		drawn[n.Name] = true
		b.WriteString(strings.Repeat("  ", depth) + n.Text + "\n")
		for _, child := range nodes {
			if child.Parent == n.Name && child.Name != root {
				draw(child, depth+1)
			}
		}
	}
	for pass := range 3 { // the root, then the other nodes without a parent, then nodes in cycles
		for _, n := range nodes {
			if n.Name == root || (pass > 0 && !known[n.Parent]) || pass > 1 {
				draw(n, 0)
			}
		}
	}
	return b.String()
}
