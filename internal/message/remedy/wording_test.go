// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

// TestExamplesHaveTheCurrentWording checks that the source code still contains each phrase of the
// example messages. "gausskit explain" finds advice for pasted text by these examples, so a reworded
// message would otherwise lose its advice unnoticed.
func TestExamplesHaveTheCurrentWording(t *testing.T) {
	// These phrases are not one string in the source code: they are assembled, or come from the server.
	assembled := []string{
		"writes are blocked on", "maximum number of prepared transactions reached",
		"WAL archiving fails at", "WAL archiving makes no progress at", "RPO is unknown", "RTO is unknown", "the data is of release",
	}
	source := shippedStrings(t)
	separator := regexp.MustCompile(`\b\d[\w./]*…?|[:;,()]|` + example.String())
	for _, a := range entries() {
		for _, message := range a.messages {
			for _, phrase := range separator.Split(message, -1) {
				phrase = strings.TrimSpace(phrase)
				if len(strings.Fields(phrase)) >= 3 && !slices.Contains(assembled, phrase) && !strings.Contains(source, phrase) {
					t.Errorf("no message contains %q; update the example %q", phrase, message)
				}
			}
		}
	}
}

// shippedStrings returns the string literals of the product outside this package, one per line.
func shippedStrings(t *testing.T) string {
	files, _, err := layout.Load("../../..")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, f := range files {
		if f.IsTest() || f.Dir() == "internal/message/remedy" || f.Dir() == "internal/message/cause" || strings.HasPrefix(f.Path, "internal/testinfra/") {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				text, _ := strconv.Unquote(lit.Value) // the parser has accepted it
				b.WriteString(text + "\n")
			}
			return true
		})
	}
	return b.String()
}
