// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

func TestHeldMemberIsNotBackedUp(t *testing.T) {
	c := &Config{Name: "m1", DataDir: t.TempDir()}
	c.Backup.Run = []string{"/bin/true"}
	if err := os.WriteFile(filepath.Join(c.DataDir, custody.HeldMarker), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.RunBackup(t.Context(), io.Discard); !errors.Is(err, ha.ErrRefused) {
		t.Errorf("RunBackup = %v, want %v", err, ha.ErrRefused)
	}
}
