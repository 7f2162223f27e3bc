// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// AlarmsPage is the path of the manual's page.
const AlarmsPage = alarmsPage

// Causes returns the problem codes that have advice.
func Causes() (all []string) {
	for _, a := range entries() {
		all = append(all, a.causes...)
	}
	return all
}

// WithAdvice replaces the generated paragraphs of the page: the severity and the advice in each
// alarm's section, and the tables with the column "what to do".
func WithAdvice(page string, severityOf func(code string) string) (string, error) {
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
			paragraphs[i] += fmt.Sprintf("\n\n%s%s.", severity, severityOf(alarm.code))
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
