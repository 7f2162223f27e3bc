// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// TestInspectorWarnings verifies that a lagging archive and an active slot raise no warning, and
// that results are discarded when the server restarts.
func TestInspectorWarnings(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var in engine.Inspector
		found := engine.Inspection{ArchiveStatus: dir, NormalWAL: 64 * ha.MiB, Slots: []engine.SlotUse{{Name: "cdc", Active: true, Held: 100 * ha.MiB}}}
		observeFor := func(pid int, d time.Duration) (o ha.Observation) {
			for end := time.Now().Add(d); !time.Now().After(end); <-time.After(time.Second) {
				o = ha.Observation{Writable: true}
				in.Apply(pid, &o, func(f func(context.Context)) { go f(t.Context()) }, func(context.Context) (engine.Inspection, error) { return found, nil })
				synctest.Wait()
			}
			return o
		}
		ready := func(name string) string { return filepath.Join(dir, name+".ready") }
		for _, name := range []string{"01", "02", "03"} {
			if err := os.WriteFile(ready(name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		observeFor(1, 100*time.Second)
		if err := os.Remove(ready("01")); err != nil {
			t.Fatal(err)
		}
		if o := observeFor(1, 100*time.Second); !o.Warnings.IsZero() || o.Backlog != (ha.WALBacklog{ArchiveFiles: 2, SlotBytes: 100 * ha.MiB}) {
			t.Errorf("slow but advancing: %v, %+v", o.Warnings.List(), o.Backlog)
		}
		found.Slots[0].Active = false
		list := observeFor(1, 30*time.Second).Warnings.List()
		if len(list) != 2 || !strings.Contains(list[0].Text, "no progress at 02") || !strings.Contains(list[1].Text, "cdc (inactive, 100 MiB)") {
			t.Errorf("stalled: %v; want len(list) = 2, the text \"no progress at 02\" and the text \"cdc (inactive, 100 MiB)\"", list)
		}
		if o := observeFor(2, 0); !o.Warnings.IsZero() {
			t.Errorf("after a restart: %v", o.Warnings.List())
		}
	})
}
