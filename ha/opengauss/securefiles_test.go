// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

// FuzzSentFiles verifies that every file name stays inside the target directory, regardless of what
// the other server sends.
func FuzzSentFiles(f *testing.F) {
	head := make([]byte, 2560)
	copy(head, "gs_secure_files/key")
	copy(head[1048:], "00000000003 ")
	head[1080] = '0'
	f.Add(head, []byte("key"), make([]byte, 509))
	f.Add(bytes.Replace(head, []byte("key"), []byte("../x"), 1), []byte("key"), []byte{})
	f.Fuzz(func(t *testing.T, a, b, c []byte) {
		files, err := opengauss.ReadSentFiles(a, b, c)
		if err != nil {
			return
		}
		for name := range files {
			if !filepath.IsLocal(name) {
				t.Fatalf("file %q; want a path inside the directory", name)
			}
		}
	})
}
