// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package opengauss_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

func TestReadReleaseNamesTheSignal(t *testing.T) {
	for signal, want := range map[string]string{"ILL": "processor", "KILL": "ended by signal killed"} {
		home := t.TempDir()
		if err := os.Mkdir(filepath.Join(home, "bin"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(home, "bin", "gaussdb"), []byte("#!/bin/sh\nulimit -c 0\nkill -"+signal+" $$\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		_, err := opengauss.ReadRelease(t.Context(), opengauss.Installation{Home: home}.Run)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ReadRelease after SIG%s = %v, want an error with %q", signal, err, want)
		}
	}
}
