// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package reuse_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/reuse"
)

func TestEachKeyIsCreatedOnce(t *testing.T) {
	t.Setenv(reuse.Variable, t.TempDir())
	if err := reuse.Create(t.Context(), "a", t.TempDir(), func() error { return os.ErrInvalid }); !errors.Is(err, os.ErrInvalid) {
		t.Fatalf("Create with a failing function = %v, want its error", err)
	}
	var calls atomic.Int32
	var group sync.WaitGroup
	for _, key := range []string{"a", "b", "a", "b", "a"} {
		path := filepath.Join(t.TempDir(), "file")
		group.Go(func() {
			err := reuse.Create(t.Context(), key, path, func() error {
				calls.Add(1)
				return os.WriteFile(path, []byte(key), 0o600)
			})
			if text, readErr := os.ReadFile(path); err != nil || string(text) != key {
				t.Errorf("Create(%s) = %v, and the file has %q, %v; want the key", key, err, text, readErr)
			}
		})
	}
	group.Wait()
	if calls.Load() != 2 {
		t.Errorf("two keys were created %d times, want twice", calls.Load())
	}
}
