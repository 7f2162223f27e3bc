// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestRootCauseComesFirst(t *testing.T) {
	waits := ha.Alarm{Code: ha.AlarmWritesBlocked, Member: "m1", ProblemCode: cause.AwaitsStandbys}
	on := func(code ha.AlarmCode, m ha.MemberID) ha.Alarm { return ha.Alarm{Code: code, Member: m} }
	for want, alarms := range map[string][]ha.Alarm{
		"archive-unreachable[] writes-blocked[archive-unreachable] member-problem[archive-unreachable] no-failover-candidate[archive-unreachable] disk-low[]": {
			waits, {Code: ha.AlarmMemberProblem, Member: "m2", ProblemCode: cause.Unresponsive}, on(ha.AlarmNoCandidate, ""), on(ha.AlarmDiskLow, "m2"), on("archive-unreachable", "m2"),
		},
		"manager-down[] disk-full[] writes-blocked[manager-down disk-full] server-down[disk-full]": {
			waits, on(ha.AlarmDiskFull, "m3"), on(ha.AlarmManagerDown, "m2"), on(ha.AlarmServerDown, "m3"),
		},
		"writes-blocked[] manager-down[]":   {on(ha.AlarmWritesBlocked, "m1"), on(ha.AlarmManagerDown, "m2")}, // the primary itself rejects writes
		"archive-failing[] backup-failed[]": {on(ha.AlarmArchiveFailing, "m1"), on("backup-failed", "m1")},    // a full repository causes both
		"disk-full[] server-down[]":         {on(ha.AlarmDiskFull, "m3"), on(ha.AlarmServerDown, "m2")},
	} {
		var got []string
		for _, f := range Diagnose(alarms, "m1") {
			var roots []ha.AlarmCode
			for _, root := range f.Roots {
				roots = append(roots, root.Code)
			}
			got = append(got, fmt.Sprintf("%s%v", f.Code, roots))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("Diagnose() = %s, want %s", got, want)
		}
	}
}

// TestEachCauseHasAdvice matters because explain prints no advice for the consequences.
func TestEachCauseHasAdvice(t *testing.T) {
	for _, rule := range causation {
		for _, code := range slices.Concat(rule.causes, rule.effects) {
			if code != cause.AwaitsStandbys && ForCode(code) == nil {
				t.Errorf("ForCode(%q) = nil, want advice", code)
			}
		}
	}
}

func TestAdviceFitsTheCause(t *testing.T) {
	for _, c := range []struct {
		code                    ha.AlarmCode
		problem, want, unwanted string
	}{
		{ha.AlarmRejoinHeld, cause.HeldOverwritten, "Do not restart the server of db-2", "failover --force"},
		{ha.AlarmRejoinHeld, cause.HeldCommits, "failover --force db-2", "started again"},
		{ha.AlarmMemberProblem, cause.Collation, "REINDEX", "password"},
		{ha.AlarmMemberProblem, cause.RestoreLacksCommits, "set-aside --undo", "DROP"},
		{ha.AlarmMemberProblem, cause.RestoreUnsafeCopy, "Restore a backup", "DROP"},
		{ha.AlarmMemberProblem, cause.UnfinishedDrop, "DROP DATABASE", "set-aside"},
		{ha.AlarmDataDamaged, cause.DamagedIndex, "Run `REINDEX INDEX`", "reinit"},
		{ha.AlarmStoreDegraded, "", "store status", "gausskit remove"},
	} {
		got := fmt.Sprint(ForAlarm(ha.Alarm{Code: c.code, Member: "db-2", ProblemCode: c.problem}, nil))
		if !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("advice for %s %s = %s, want %q and not %q", c.code, c.problem, got, c.want, c.unwanted)
		}
	}
}
