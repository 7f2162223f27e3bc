// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

var update = flag.Bool("update", false, "write the advice into the manual")

// TestPageHasTheAdvice checks that the generated parts of the manual's page are current.
func TestPageHasTheAdvice(t *testing.T) {
	const file = "../../../docs/" + alarmsPage
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want, err := withAdvice(string(page))
	switch {
	case err != nil:
		t.Fatalf("cannot put the advice into %s: %v", file, err)
	case *update:
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	case want != string(page):
		t.Errorf("%s differs from the tables of this package; edit the tables, and run this test with -update", file)
	}
}

// withAdvice replaces the generated paragraphs of the page: the severity and the advice in each
// alarm's section, and the tables with the column "what to do".
func withAdvice(page string) (string, error) {
	const label, severity = "**What to do.**", "Severity: "
	paragraphs := strings.Split(strings.TrimSuffix(page, "\n"), "\n\n")
	paragraphs = slices.DeleteFunc(paragraphs, func(text string) bool { return strings.HasPrefix(text, severity) })
	remaining := tables()
	var alarm advice
	advised := 0
	for i, text := range paragraphs {
		header, _, _ := strings.Cut(text, "\n")
		switch {
		case strings.HasPrefix(text, "### "):
			at := slices.IndexFunc(alarmAdvice, func(a advice) bool { return text == "### "+a.code })
			if at < 0 {
				return "", fmt.Errorf("the section %q has no entry in alarmAdvice", text)
			}
			alarm = alarmAdvice[at]
			paragraphs[i] += fmt.Sprintf("\n\n%s%s.", severity, ha.AlarmCode(alarm.code).Severity())
		case strings.HasPrefix(text, label):
			paragraphs[i] = label + " " + alarm.do
			advised++
		case strings.HasSuffix(header, "| what to do |"):
			if len(remaining) == 0 {
				return "", fmt.Errorf("the page has more than %d tables of advice", len(tables()))
			}
			paragraphs[i] = header + "\n|---|---|"
			for _, a := range remaining[0] {
				paragraphs[i] += fmt.Sprintf("\n| `%s` | %s |", strings.Join(a.messages, "`, `"), cmp.Or(a.do, "–"))
			}
			remaining = remaining[1:]
		}
	}
	if advised != len(alarmAdvice) || len(remaining) > 0 {
		return "", fmt.Errorf("the page has advice for %d of %d alarms, and lacks %d tables", advised, len(alarmAdvice), len(remaining))
	}
	return strings.Join(paragraphs, "\n\n") + "\n", nil
}
