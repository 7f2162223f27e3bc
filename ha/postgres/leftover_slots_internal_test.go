// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"slices"
	"testing"
)

func TestOnlyAFormerPrimarysIdleSlotsAreLeftOver(t *testing.T) {
	idle := slot{Name: "idle", Logical: true, Confirmed: 90}
	primary := &slotView{slots: []slot{idle, {Name: "advanced", Logical: true, Confirmed: 90}}}
	standby := &slotView{standby: true, slots: []slot{idle, {Name: "advanced", Logical: true, Confirmed: 110}, {Name: "copy", Logical: true, Confirmed: 90}}}
	var record leftovers
	if got := record.updated(standby, 100); len(got.Names) > 0 {
		t.Errorf("a member that was never the primary records %v, want no slot", got.Names)
	}
	if record = record.updated(primary, 50); record.Since != 0 {
		t.Errorf("a primary records another primary since %v, want none", record.Since)
	}
	if got := record.updated(standby, 100).updated(standby, 200); !slices.Equal(got.Names, []string{"idle"}) || got.Since != 100 {
		t.Errorf("a former primary records %+v, want the idle slot and the first change of the primary", got)
	}
}
