// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

var _ ha.SlotKeeper = (*Engine)(nil)

// slotOwnersFile, in the run directory, lists every name that a member of the cluster has had. A
// standby's slot is named after the standby, so only this list distinguishes a removed member's
// slot from another program's.
const slotOwnersFile = "slot-owners"

// KeepSlots implements [ha.SlotKeeper]: it drops the idle physical slots of present and
// former members that do not stream from this server.
func (e *Engine) KeepSlots(ctx context.Context, spec ha.SlotSpec) error {
	const timeout = 2 * time.Second // a promotion may be waiting for the session
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	owners, err := e.slotOwners(spec.Members)
	if err != nil {
		return fmt.Errorf("opengauss: maintain slots: %w", err)
	}
	slots, err := e.client.Slots(ctx)
	if err != nil {
		return nil // Observe reports a server that does not answer
	}
	slots = slices.DeleteFunc(slots, func(s Slot) bool {
		return s.Active || s.Kind != "physical" || !slices.Contains(owners, s.Name) || slices.Contains(spec.Keep, ha.MemberID(s.Name))
	})
	if len(slots) == 0 {
		return nil
	}
	if s, err := e.client.State(ctx); err != nil || (s.Role == ha.RolePrimary) != spec.Primary {
		return nil
	}
	for _, s := range slots {
		if err := e.client.DropSlot(ctx, s.Name); err != nil {
			return err
		}
		e.log.Info("dropped a replication slot that no member needs", zap.String("slot", s.Name))
	}
	return nil
}

// slotOwners adds members to slotOwnersFile and returns all names in it.
func (e *Engine) slotOwners(members []ha.MemberID) ([]string, error) {
	path := e.runPath(slotOwnersFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	owners := strings.Fields(string(text))
	known := len(owners)
	for _, m := range members {
		if !slices.Contains(owners, string(m)) {
			owners = append(owners, string(m))
		}
	}
	if len(owners) == known {
		return owners, nil
	}
	return owners, atomicfile.Write(path, []byte(strings.Join(owners, "\n")+"\n"), 0o600, e.owner)
}
