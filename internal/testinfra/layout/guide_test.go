// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestChineseGuideHasTheEnglishCommands checks that each command of the guide is on one of the pages that it
// translates, which their own tests run.
func TestChineseGuideHasTheEnglishCommands(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(root + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(` +# .*`).ReplaceAllString(string(text), "")
	}
	guide := read("GUIDE.zh-CN.md")
	english := read("docs/start/getting-started.md") + read("docs/operate/backup.md")
	for _, link := range regexp.MustCompile(`\]\((docs/[^)#]+)`).FindAllStringSubmatch(guide, -1) {
		english += read(link[1])
	}
	var wanted []string
	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(guide, -1) {
		for line := range strings.Lines(block[1]) {
			wanted = append(wanted, line) // with its end, so that a longer command does not match
		}
	}
	wanted = append(wanted, regexp.MustCompile("`(gausskit|systemctl|make) [^`]+`").FindAllString(guide, -1)...)
	if len(wanted) < 20 {
		t.Errorf("found %d commands in the guide, want at least 20", len(wanted))
	}
	for _, command := range wanted {
		if !strings.Contains(english, command) {
			t.Errorf("GUIDE.zh-CN.md has the command %q, which the English pages lack", command)
		}
	}
}
