// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package growth_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/engine/growth"
)

// TestWatchCancelsOnlyHungWork simulates a program that writes a file every four minutes for an
// hour, and then hangs.
func TestWatchCancelsOnlyHungWork(t *testing.T) {
	const quiet = 10 * time.Minute
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var seen growth.Size
		ctx, stop := growth.Watch(t.Context(), dir, quiet, func(s growth.Size) { seen = s })
		defer stop()
		for i := range 15 {
			if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), make([]byte, 1000), 0o600); err != nil {
				t.Fatal(err)
			}
			select {
			case <-ctx.Done():
				t.Fatalf("ended after %d files: %v", i+1, context.Cause(ctx))
			case <-time.After(4 * time.Minute):
			}
		}
		if seen.Files != 16 || seen.Bytes < 15000 { // includes the directory itself
			t.Errorf("reported %+v; want 16 files and at least 15000 bytes", seen)
		}
		hangs := time.Now()
		<-ctx.Done()
		if err := context.Cause(ctx); !errors.Is(err, growth.ErrStalled) {
			t.Errorf("ended by %v; want ErrStalled", err)
		}
		if d := time.Since(hangs); d > quiet+quiet/20 {
			t.Errorf("noticed after %v", d)
		}
	})
}

// TestStopEndsTheWatch verifies that the callback is not invoked after stop.
func TestStopEndsTheWatch(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		stopped := false
		ctx, stop := growth.Watch(t.Context(), dir, time.Minute, func(growth.Size) {
			if stopped {
				t.Error("the callback ran after the stop")
			}
		})
		stop()
		stopped = true
		if !errors.Is(context.Cause(ctx), context.Canceled) {
			t.Errorf("ended by %v; want Canceled", context.Cause(ctx))
		}
		<-time.After(time.Hour) // virtual time
	})
}
