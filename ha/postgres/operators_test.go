// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// These tests cover running servers that are disturbed by an operator, a tool or the machine.

func (m *member) addLine(t testing.TB, file, line string) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(m.cfg.DataDir, file), os.O_APPEND|os.O_WRONLY, 0)
	testkit.Must(t, err)
	_, err = f.WriteString(line + "\n")
	testkit.Must(t, errors.Join(err, f.Close()))
}
