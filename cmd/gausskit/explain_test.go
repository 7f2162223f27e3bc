// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/docs"
)

// TestRemediesNameCommands verifies that the advice names no Go identifier, and that each command and
// flag that it names exists.
func TestRemediesNameCommands(t *testing.T) {
	if found := regexp.MustCompile(`\b(Admin|Config|Settings|ha|opengauss)\.[A-Z]\w+|\b[A-Z][a-z]\w+\(\)`).FindAllString(docs.Alarms, -1); found != nil {
		t.Errorf("docs/troubleshoot/alarms.md names %q", found)
	}
	p := program{env: func(string) string { return "" }}
	root := p.root()
	commands := regexp.MustCompile("`gausskit ([^`]+)`").FindAllStringSubmatch(docs.Alarms, -1)
	for _, m := range commands {
		args := strings.Fields(m[1])
		cmd, _, err := root.Find(args)
		if err != nil || cmd == root {
			t.Errorf("docs/troubleshoot/alarms.md names %s, which is no command", m[0])
			continue
		}
		for _, arg := range args {
			if name, ok := strings.CutPrefix(arg, "--"); ok && cmd.Flag(name) == nil {
				t.Errorf("docs/troubleshoot/alarms.md names %s, but there is no flag %s", m[0], arg)
			}
		}
	}
	if len(commands) < 30 {
		t.Errorf("%d commands on the page", len(commands))
	}
}
