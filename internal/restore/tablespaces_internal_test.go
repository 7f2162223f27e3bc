// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestFilesThatWereSetAsideDoNotCountAsOld(t *testing.T) {
	for name, counts := range map[string]bool{"replaced-20260314T094500Z-M7TQ/PG_15_1/5": false, "PG_15_1/5": true, "PG_15_1/replaced-x": true} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name, "16400"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if file := fileChangedBefore(dir, time.Now().Add(time.Hour)); (file != "") != counts {
			t.Errorf("with a file in %s: found %q, want a result: %t", name, file, counts)
		}
	}
}
