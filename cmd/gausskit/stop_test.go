// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/upgrade"
)

func TestStopNamesTheCopiesThatLackWAL(t *testing.T) {
	members := []ha.MemberReport{
		{Name: "m1", Alive: true, Status: ha.MemberStatus{LSN: 900}},
		{Name: "m2", Alive: true, Status: ha.MemberStatus{LSN: 900}},
		{Name: "m3", Status: ha.MemberStatus{LSN: 100}},
	}
	if got := stopShortfalls(members, "m1", true); got != nil {
		t.Errorf("a complete stop has the remarks %q, want none", got)
	}
	members[0].Status.Backlog.ArchiveFiles, members[1].Status.LSN = 2, 400
	got := strings.Join(stopShortfalls(members, "m1", true), "; ")
	for _, want := range []string{"m2 (500 B)", "files waiting: 2"} {
		if !strings.Contains(got, want) {
			t.Errorf("the remarks are %q, want them to contain %q", got, want)
		}
	}
}

func TestUndoIsOfferedOnlyBeforeTheCommit(t *testing.T) {
	for phase, want := range map[upgrade.Phase]bool{
		upgrade.Preparing: true, upgrade.Converting: true, upgrade.Committed: false, upgrade.Analyzed: false, upgrade.Done: false, "": false,
	} {
		if advice := majorAdvice(phase); strings.Contains(advice, "--undo") != want {
			t.Errorf("the advice in phase %q is %q; want --undo offered: %v", phase, advice, want)
		}
	}
}
