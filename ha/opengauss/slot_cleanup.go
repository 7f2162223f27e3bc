// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

var _ ha.SlotKeeper = (*Engine)(nil)

// KeepSlots implements [ha.SlotKeeper]. It drops an idle physical slot if the current or former
// member that owns the slot does not stream from this server. It also removes anything that was
// kept for another cluster and is no longer needed.
func (e *Engine) KeepSlots(ctx context.Context, spec ha.SlotSpec) error {
	const timeout = 2 * time.Second // a promotion may be waiting for the session
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var members []string
	for _, m := range spec.Members {
		members = append(members, serverName(m))
	}
	owners, err := e.dir.SlotOwners(members)
	if err == nil {
		err = e.slots.revoke(ctx, spec.Revoked)
	}
	if err != nil {
		return fmt.Errorf("opengauss: cannot maintain slots: %w", err)
	}
	slots, err := e.client.Slots(ctx)
	if err != nil {
		return nil // Observe reports a server that does not answer
	}
	e.slots.noteLogicalSlots(ctx, slots)
	if spec.Primary {
		if err := e.slots.keepChannelFlags(ctx, spec.Keep, slots); err != nil {
			return err
		}
	}
	cross, err := e.slots.unusedCrossSlots(ctx, slots, spec)
	if err != nil {
		return fmt.Errorf("opengauss: cannot maintain slots: %w", err)
	}
	slots = slices.DeleteFunc(slots, func(s Slot) bool {
		return s.Active || s.Kind != "physical" || !slices.Contains(owners, s.Name) || slices.Contains(spec.Keep, memberNamed(s.Name))
	})
	if slots = append(slots, cross...); len(slots) == 0 {
		return nil
	}
	if s, err := e.client.State(ctx); err != nil || (s.Role == ha.RolePrimary) != spec.Primary {
		return nil
	}
	for _, s := range slots {
		if err := e.client.DropSlot(ctx, s.Name); err != nil {
			return err
		}
		e.log.Info("dropped a replication slot that is no longer needed", zap.String("slot", s.Name))
	}
	return nil
}
