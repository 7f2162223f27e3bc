// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestRecoveryQueriesAndSlotRemoval queries running servers, and drops the slot of a standby that
// no longer exists.
func TestRecoveryQueriesAndSlotRemoval(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	ctx := t.Context()
	_, primary := c[0].native()
	_, standby := c[1].native()
	if err := c[0].Write(ctx, "row"); err != nil {
		t.Fatal(err)
	}
	at, err := primary.WritePosition(ctx)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the standby to apply", func() bool {
		r, err := standby.Redo(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return r.Applied >= at && r.Received >= r.Applied
	})
	if r, err := primary.Redo(ctx); err != nil || r.Written < at || r.Left() != 0 {
		t.Errorf("primary: %+v, %v; want WAL up to %v, and nothing left to replay", r, err, at)
	}
	needs, err := primary.Recoveries(ctx)
	if err != nil || len(needs) != 1 || needs[0].Needs > limit || needs[0].Channel.Remote.Port == 0 {
		t.Errorf("Recoveries = %+v, %v; want one standby with a remote port that needs at most %v", needs, err, limit)
	}
	slots, err := primary.Slots(ctx)
	if err != nil || len(slots) != 1 || !slots[0].Active || slots[0].Kind != "physical" || slots[0].Name != needs[0].Standby {
		t.Fatalf("Slots = %+v, %v; want one active physical slot, named after the standby", slots, err)
	}
	name := slots[0].Name
	if err := primary.DropSlot(ctx, name); err == nil {
		t.Error("a slot in use was dropped")
	}
	for _, bad := range []string{"", "x'); DROP TABLE rows; --", strings.Repeat("x", 64)} {
		if err := primary.DropSlot(ctx, bad); err == nil || !strings.Contains(err.Error(), "at most 63") {
			t.Errorf("DropSlot(%q) = %v, want an error that states the rule for names", bad, err)
		}
	}
	if err := c[1].engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	await(t, "the slot to be free", func() bool {
		slots, err = primary.Slots(ctx)
		return err == nil && len(slots) == 1 && !slots[0].Active
	})
	if err := primary.DropSlot(ctx, name); err != nil {
		t.Error(err)
	}
	if slots, err = primary.Slots(ctx); err != nil || len(slots) > 0 {
		t.Errorf("after it was dropped: %+v, %v", slots, err)
	}
}
