// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package display_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/internal/display"
)

func TestOneLineRemovesControlCharactersAndShortens(t *testing.T) {
	for text, want := range map[string]string{" a\n\tb\x1b c ": "a b c", "a\xffb": "a?b", "abcdé and more": "abcd..."} {
		if got := display.OneLine(text, 8); got != want {
			t.Errorf("OneLine(%q, 8) = %q, want %q", text, got, want)
		}
	}
}

func TestTreeDrawsEachNodeOnce(t *testing.T) {
	var nodes []display.Node
	for _, n := range [][2]string{{"x", "y"}, {"y", "x"}, {"orphan", "gone"}, {"leaf", "child"}, {"child", "root"}, {"root", "leaf"}} {
		nodes = append(nodes, display.Node{Name: n[0], Parent: n[1], Text: n[0]})
	}
	const want = "root\n  child\n    leaf\norphan\nx\n  y\n"
	if got := display.Tree("root", nodes); got != want {
		t.Errorf("Tree() = %q, want %q", got, want)
	}
}

func TestProblemKeepsItsEnd(t *testing.T) {
	for text, want := range map[string]string{"short\ntext": "short text", "the cause is long; fix": "the cau...; fix", "ééééééééé": "éééé...éé"} {
		if got := display.Problem(text, 15); got != want {
			t.Errorf("Problem(%q, 15) = %q, want %q", text, got, want)
		}
	}
}
