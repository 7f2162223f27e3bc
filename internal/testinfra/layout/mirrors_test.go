// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"regexp"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestMirrorFindsDifferentEnumerations(t *testing.T) {
	block := func(lines string) string { return "package p\nconst (\n" + lines + "\n)\n" }
	files := parse(t, "p/a.go", block("A T = iota\nB\nC\nnum"), "same/a.go", block("A U = iota\nB\nC\nNum"),
		"order/a.go", block("A T = iota\nC\nB\nnum"), "start/a.go", block("A T = iota + 1\nB\nC\nnum"))
	expect(t, layout.Mirror("A", "p", "same", files))
	expect(t, layout.Mirror("A", "p", "order", files), "order the constants from A on are [A = iota C B num], but [A = iota B C num] in p")
	expect(t, layout.Mirror("A", "p", "start", files), "start the constants from A on are [A = iota + 1 B C num], but [A = iota B C num] in p")
	expect(t, layout.Mirror("Z", "p", "same", files), "same the constants from Z on are [], but [] in p")
}

// TestInternalEnumerationsMatch checks the enumerations that ha converts to and from its internal packages.
func TestInternalEnumerationsMatch(t *testing.T) {
	files, _ := tree(t)
	for dir, enumerations := range map[string][]string{
		"ha/internal/alarms":  {"SeverityInfo"},
		"ha/internal/chart":   {"StateStarting", "TriggerSteady"},
		"ha/internal/planner": {"ObstacleNotShadowed", "GroupUnknown", "NodeJoins"},
		"ha/internal/probes":  {"ProbeUnknown"},
	} {
		for _, first := range enumerations {
			report(t, layout.Mirror(first, "ha", dir, files))
		}
	}
}

// TestAlarmCodesMatch checks that ha exports the codes of ha/internal/alarms, and that each exported code
// has a row there. Without a row, an alarm would silently get the default severity.
func TestAlarmCodesMatch(t *testing.T) {
	files, _ := tree(t)
	codes := func(dir, pattern string) (found []string) {
		declaration := regexp.MustCompile(pattern)
		for _, f := range files {
			if f.Dir() == dir && !f.IsTest() {
				for _, match := range declaration.FindAllSubmatch(f.Src, -1) {
					found = append(found, string(match[1]))
				}
			}
		}
		slices.Sort(found)
		return found
	}
	exported := append(codes("ha", `AlarmCode = "(.+?)"`), "backup-failed", "password-pending", "setup-failed", "durability-lowered", "archiving-differs", "tablespace-shared", "replay-backlog") // raised outside package ha
	slices.Sort(exported)
	if internal := codes("ha/internal/alarms", `(?:Code =|code:) "(.+?)"`); !slices.Equal(internal, exported) {
		t.Errorf("ha/internal/alarms has the codes\n%q, want\n%q", internal, exported)
	}
}
