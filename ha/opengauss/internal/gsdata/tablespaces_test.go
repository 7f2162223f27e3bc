// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

func TestDatabaseFiles(t *testing.T) {
	dir := &gsdata.Dir{DataDir: t.TempDir()}
	links := dir.Path(gsdata.TablespaceLinks)
	for _, name := range []string{"PG_9.2_201611171_dn_1/7/100", "PG_9.2_201611171_dn_1/7/101_compress", "PG_9.2_201611171_x_dn_1/7/102", "PG_9.2_201611171_dn_1/8/103"} {
		if err := os.MkdirAll(filepath.Join(links, "16384", name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	files := dir.DatabaseFiles("dn_1", "7")
	for file, want := range map[string]bool{"100": true, "101": true, "102": false, "103": false} {
		if files.Has("16384", file) != want {
			t.Errorf("Has(%s) = %t, want %t", file, !want, want)
		}
	}
	if files.Has("16385", "100") || files.Err() != nil {
		t.Errorf("a tablespace without a link has a file, or the lookup failed: %v", files.Err())
	}
}
