// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
)

// TestPrimaryContextHasEndedOnAStandby checks that PrimaryContext returns an already cancelled
// context on a standby.
func TestPrimaryContextHasEndedOnAStandby(t *testing.T) {
	n := &Node{}
	for range 1000 {
		ctx, done := n.PrimaryContext(t.Context())
		if ctx.Err() == nil || !errors.Is(context.Cause(ctx), ErrNotPrimary) {
			t.Fatalf("cause on a standby = %v, want ErrNotPrimary", context.Cause(ctx))
		}
		done()
	}
	n.tenure.Set(true)
	ctx, done := n.PrimaryContext(t.Context())
	defer done()
	if ctx.Err() != nil {
		t.Error("has ended on a primary")
	}
	n.tenure.Set(false)
	if <-ctx.Done(); !errors.Is(context.Cause(ctx), ErrNotPrimary) {
		t.Errorf("cause = %v, want ErrNotPrimary", context.Cause(ctx))
	}
}

// TestLastPrimary checks that a failed promotion does not make a member the last primary. It also
// checks that records written by the first release, which name only the previous lock holder, keep
// their meaning.
func TestLastPrimary(t *testing.T) {
	for _, test := range []struct {
		record string
		last   MemberID
	}{
		{`{}`, ""},
		{`{"term":2,"holder":"m2","former":"m1"}`, ""}, // no member was ever promoted
		{`{"term":3,"holder":"m2","former":"m1","timeline":2,"promoted":true}`, "m2"},
		{`{"term":3,"holder":"m2","former":"m1","timeline":2}`, "m1"},
		{`{"term":3,"holder":"m2","former":"m1","timeline":2,"main":true}`, "m2"},
		{`{"term":4,"holder":"m3","former":"m2","timeline":2}`, "m2"},
		{`{"term":4,"holder":"m3","former":"m2","predecessor":"m1","timeline":2}`, "m1"},
	} {
		var r Reign
		if err := json.Unmarshal([]byte(test.record), &r); err != nil {
			t.Fatal(err)
		}
		if last := r.lastPrimary(); last != test.last {
			t.Errorf("%s: last primary = %q, want %q", test.record, last, test.last)
		}
	}
}
