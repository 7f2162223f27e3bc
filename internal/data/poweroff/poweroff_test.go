// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poweroff_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestOnlyTheLatestEntriesAreKept(t *testing.T) {
	store := memory.New()
	defer func() { testkit.Must(t, store.Close()) }()
	const saved = poweroff.Kept + 40
	for wall := range int64(saved) {
		e := poweroff.Entry{Member: "m1", By: "m2", Wall: wall}
		testkit.Must(t, poweroff.Save(t.Context(), store, "orders", e))
		e.Returned = 1
		testkit.Must(t, poweroff.Save(t.Context(), store, "orders", e))
	}
	entries, err := poweroff.List(t.Context(), store, "orders")
	testkit.Must(t, err)
	if len(entries) != poweroff.Kept {
		t.Fatalf("the store has %d entries, want %d", len(entries), poweroff.Kept)
	}
	for i, e := range entries {
		if want := int64(saved - poweroff.Kept + i); e.Wall != want || e.Returned == 0 {
			t.Errorf("entry %d is %#v, want the updated one of time %d", i, e, want)
		}
	}
}
