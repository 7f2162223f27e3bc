// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate_test

import (
	"context"
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
)

// unforked is a manager whose history shows no fork.
type unforked struct{ ha.WALReviewer }

func (unforked) ForkPoint(context.Context, uint32) (ha.LSN, error) { return 900, nil }

func TestFailedComparisonLeavesTheForkUnknown(t *testing.T) {
	for c, want := range map[gate.GroupComparison]ha.LSN{{Shared: 100, Complete: true}: 100, {Complete: true}: 900, {}: 0} {
		if got, err := c.Fork(t.Context(), unforked{}); got != want || err != nil {
			t.Errorf("%+v.Fork() = %v, %v, want %v", c, got, err, want)
		}
	}
}

func TestNodeStartsUnlessItsCommitsAreInDoubt(t *testing.T) {
	for name, x := range map[string]struct {
		records                  custody.Records
		held, refused, staysHeld bool
	}{
		"no leader":                    {records: custody.NotCompared},
		"a leader that lacks commits":  {records: custody.Different, refused: true},
		"a hold and no leader":         {records: custody.NotCompared, held: true, refused: true, staysHeld: true},
		"a hold and a complete leader": {records: custody.Same, held: true},
	} {
		files := custody.Memory{}
		if x.held {
			files[custody.HeldMarker] = ""
		}
		err := gateOf(files).CheckGroupStart(x.records)
		if _, held := files[custody.HeldMarker]; errors.Is(err, ha.ErrNeedsRejoin) != x.refused || held != x.staysHeld {
			t.Errorf("CheckGroupStart() with %s = %v and leaves %v, want %+v", name, err, files, x)
		}
	}
}
