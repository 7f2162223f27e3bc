// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// TestChineseReadmeMatches compares everything in the two READMEs that a translation does not change.
func TestChineseReadmeMatches(t *testing.T) {
	commentOrLanguageLink := regexp.MustCompile(` +(#|//) .*|\(README[\w.-]*\)`)
	find := func(name, pattern string) []string {
		text, err := os.ReadFile(root + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(pattern).FindAllString(commentOrLanguageLink.ReplaceAllString(string(text), ""), -1)
		slices.Sort(found)
		return found
	}
	for what, pattern := range map[string]string{
		"commands and code": "(?s)```.*?```|`[^`]+`",
		"links":             `\]\([^)]+\)|src="[^"]+"`,
		"figures":           `\d+(\.\d+)*`,
	} {
		if got, want := find("README.zh-CN.md", pattern), find("README.md", pattern); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("README.zh-CN.md has the %s\n%q\nwant those of README.md:\n%q", what, got, want)
		}
	}
}
