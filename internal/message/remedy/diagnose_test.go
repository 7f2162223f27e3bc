// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestRootCauseComesFirst(t *testing.T) {
	waits := Symptom{Code: "writes-blocked", Member: "m1", ProblemCode: cause.AwaitsStandbys}
	on := func(code string, m string) Symptom { return Symptom{Code: code, Member: m} }
	for want, alarms := range map[string][]Symptom{
		"archive-unreachable[] writes-blocked[archive-unreachable] member-problem[archive-unreachable] no-failover-candidate[archive-unreachable] disk-low[]": {
			waits, {Code: "member-problem", Member: "m2", ProblemCode: cause.Unresponsive}, on("no-failover-candidate", ""), on("disk-low", "m2"), on("archive-unreachable", "m2"),
		},
		"manager-down[] disk-full[] writes-blocked[manager-down disk-full] server-down[disk-full]": {
			waits, on("disk-full", "m3"), on("manager-down", "m2"), on("server-down", "m3"),
		},
		"writes-blocked[] manager-down[]":   {on("writes-blocked", "m1"), on("manager-down", "m2")},   // the primary itself rejects writes
		"archive-failing[] backup-failed[]": {on("archive-failing", "m1"), on("backup-failed", "m1")}, // a full repository causes both
		"disk-full[] server-down[]":         {on("disk-full", "m3"), on("server-down", "m2")},
	} {
		var got []string
		for _, f := range Diagnose(alarms, "m1") {
			var roots []string
			for _, root := range f.Roots {
				roots = append(roots, alarms[root].Code)
			}
			got = append(got, fmt.Sprintf("%s%v", alarms[f.Index].Code, roots))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("Diagnose() = %s, want %s", got, want)
		}
	}
}

// TestEachCauseHasAdvice matters because a misspelled code would never match.
func TestEachCauseHasAdvice(t *testing.T) {
	for _, rule := range causation {
		for _, code := range slices.Concat(rule.causes, rule.effects) {
			if code != cause.AwaitsStandbys && ForCode(code) == nil {
				t.Errorf("ForCode(%q) = nil, want advice", code)
			}
		}
	}
}
