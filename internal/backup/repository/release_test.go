// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestOldPgBackRestIsRefused(t *testing.T) {
	s := setupIn(t, t.TempDir())
	s.BinDir, s.Program = s.RunDir, s.RunDir+"/pgbackrest"
	for _, tt := range [][3]string{
		{"2.45", "15.18 (Debian 15.18-0)", "<nil>"}, {"2.37", "14.1", "2.45 or later"}, {"2.45", "16.4", "PostgreSQL 16 needs pgBackRest 2.46"},
		{"2.53", "17.0", "2.53.1 or later"}, {"2.53.1", "17.0", "<nil>"}, {"2.54.2", "18beta1", "is release 2.54.2"},
		{"2.55.0", "18.1", "<nil>"}, {"2.100dev", "18.1", "<nil>"}, {"3.0", "19.0", "<nil>"}, {"unknown", "18.1", "<nil>"},
	} {
		testkit.Must(t, os.WriteFile(s.Program, []byte("#!/bin/sh\necho pgBackRest "+tt[0]), 0o700),
			os.WriteFile(s.BinDir+"/postgres", []byte("#!/bin/sh\necho 'postgres (PostgreSQL) "+tt[1]+"'"), 0o700))
		if err := s.CheckRelease(t.Context(), s.ServerMajor(t.Context())); !strings.Contains(fmt.Sprint(err), tt[2]) {
			t.Errorf("CheckRelease() with pgBackRest %s and PostgreSQL %s = %v, want %q", tt[0], tt[1], err, tt[2])
		}
	}
}
