// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// logicalSlots is what KeepSlots last found out about the server's logical slots.
type logicalSlots struct {
	names []string
	// logged is the value of enable_slot_log. With it, a primary writes each change of a logical slot to
	// the WAL, and its standbys replay that change (slotfuncs.cpp: slot_redo).
	logged bool
}

// noteLogicalSlots records the logical slots for later observations.
func (sk *slotKeeper) noteLogicalSlots(ctx context.Context, slots []Slot) {
	var found logicalSlots
	for _, s := range slots {
		if s.Kind == "logical" {
			found.names = append(found.names, s.Name)
		}
	}
	slices.Sort(found.names)
	if len(found.names) > 0 {
		value, err := sk.client.Setting(ctx, "enable_slot_log")
		if err != nil {
			return // Observe reports a server that does not answer
		}
		found.logged = value == "on"
	}
	sk.logical.Store(&found)
}

// report adds the slots to an observation. Without enable_slot_log, a standby's slots do not advance
// with their subscribers, so they retain WAL without being usable.
func (l *logicalSlots) report(o *ha.Observation) {
	switch {
	case l == nil || len(l.names) == 0:
	case l.logged || o.Role == ha.RolePrimary:
		o.LogicalSlots = strings.Join(l.names, " ")
	default:
		o.Warnings = o.Warnings.With(ha.AlarmLeftoverSlots,
			"enable_slot_log is off, so these logical replication slots do not advance on this standby, and keep WAL: "+strings.Join(l.names, ", "))
	}
}
