// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// TestFailedSwitchoverKeepsTheOldPrimary requests a switchover just after the manager of the only
// standby has died. The old primary must step down and then become primary again.
func TestFailedSwitchoverKeepsTheOldPrimary(t *testing.T) {
	l := newLab(t, "m1")
	link := &severable{Store: l.store}
	l.startMemberOn(link, "m2", ha.Tags{})
	l.eventually(func(s *ha.ClusterStatus) bool { return s.Writable && len(s.Members) == 2 && len(s.Alarms()) == 0 })
	// A manager that dies cannot announce its shutdown, which would refuse the switchover.
	link.severed.Store(true)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_ = l.nodes["m2"].Close(ended) // Close returns an error, because its context is already done
	l.run("switchover", "--yes").wants(t, exitFailed, "did not take over")
}

// severable is a store whose writes can be made to fail.
type severable struct {
	*memory.Store
	severed atomic.Bool
}

func (s *severable) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if s.severed.Load() {
		return 0, dcs.ErrClosed
	}
	return s.Store.Commit(ctx, txn)
}
