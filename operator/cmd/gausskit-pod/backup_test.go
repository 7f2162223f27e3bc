// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/operator/internal/repository"
)

func TestOnlyAnOpenGaussPrimaryArchivesWithATerm(t *testing.T) {
	dataDir := t.TempDir()
	t.Chdir(dataDir)
	if err := errors.Join(os.Mkdir("pg_xlog", 0o700), os.WriteFile("pg_xlog/8", nil, 0o600), os.WriteFile("copy", nil, 0o600),
		os.WriteFile("term_file", binary.NativeEndian.AppendUint32(nil, 5), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		writer, engine, path, onPrimary string
		want                            repository.Term
	}{
		{"the server", "opengauss", "pg_xlog/8", "", 5},
		{"the primary's manager", "opengauss", "copy", "true", 5},
		{"a standby's manager", "opengauss", "copy", "false", repository.NoTerm},
		{"PostgreSQL", "", "pg_xlog/8", "true", repository.NoTerm},
	} {
		t.Setenv("GAUSSKIT_ON_PRIMARY", c.onPrimary)
		o := options{engine: c.engine, idFile: filepath.Join(dataDir, "gausskit.restored")}
		if got, err := o.primaryTerm(c.path, "8"); got != c.want || err != nil {
			t.Errorf("primaryTerm for %s = %v, %v, want %v", c.writer, got, err, c.want)
		}
	}
}
