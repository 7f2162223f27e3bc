// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package tablespace_test

import (
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestCheckCreatable(t *testing.T) {
	dir := t.TempDir()
	testkit.Must(t, os.WriteFile(dir+"/file", nil, 0o600))
	if err := tablespace.CheckCreatable([]string{dir, dir + "/new/space"}); err != nil {
		t.Errorf("CheckCreatable of usable directories = %v, want nil", err)
	}
	if err := tablespace.CheckCreatable([]string{dir, dir + "/file/space"}); err == nil || !strings.Contains(err.Error(), "/file/space of a tablespace") {
		t.Errorf("CheckCreatable below a file = %v, want an error with the directory", err)
	}
}
