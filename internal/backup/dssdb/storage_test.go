// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gausskit/gausskit/internal/message/unsupported"
)

func TestReleasesWithoutACommonWALAreRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "postgresql.conf"), []byte("ss_dss_vg_name = '+data'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, dir); !strings.Contains(fmt.Sprint(err), unsupported.PoolWAL) {
		t.Errorf("with the parameters of 5.0, the error is %v, want %q", err, unsupported.PoolWAL)
	}
	for dirs, want := range map[string]bool{"pg_xlog0 pg_xlog1": true, "pg_xlog": false, "pg_xlog pg_xlog0": false, "": false} {
		files := fstest.MapFS{}
		for _, name := range strings.Fields(dirs) {
			files[name+"/000000010000000000000001"] = &fstest.MapFile{}
		}
		if got := hasInstanceWAL(files); got != want {
			t.Errorf("with %q, hasInstanceWAL returned %t, want %t", dirs, got, want)
		}
	}
}
