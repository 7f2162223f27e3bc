// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

func TestReadFileAgreesWithTheStandardLibrary(t *testing.T) {
	dir := t.TempDir()
	paths := []string{dir, filepath.Join(dir, "missing")}
	for _, size := range []int{0, 1, 511, 512, 513, 70000} {
		path := filepath.Join(dir, fmt.Sprint(size))
		if err := os.WriteFile(path, bytes.Repeat([]byte("abc"), size)[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path, filepath.Join(path, "below"))
	}
	for _, path := range paths {
		want, wantErr := os.ReadFile(path)
		if got, err := postmaster.ReadFile(path); !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("ReadFile(%s) = %d bytes, %v; want %d bytes, %v", path, len(got), err, len(want), wantErr)
		}
	}
}
