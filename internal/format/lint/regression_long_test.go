// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/format/lint"
	"github.com/gausskit/gausskit/internal/testinfra/regress"
)

// TestValuesOfTheRegressionSuite requires that lint reports no error for a value of openGauss's own tests that the server accepts.
func TestValuesOfTheRegressionSuite(t *testing.T) {
	suite, _ := regress.Open(t)
	s := newRealServer(t)
	t.Chdir(t.TempDir())
	settings, refused := suite.Settings(), 0
	if len(settings) == 0 || !s.accepts(t, "work_mem = '1MB'") {
		t.Fatalf("the suite has %d values, want some, and a server that accepts a valid one", len(settings))
	}
	for _, line := range settings {
		errs := slices.DeleteFunc(settingsFile(line).checkFor(t, "6.0.2"), func(f lint.Finding) bool { return f.Warning })
		switch {
		case len(errs) == 0:
		case s.accepts(t, line):
			t.Errorf("the server accepts %q, but lint reports %q", line, errs)
		default:
			refused++
		}
	}
	t.Logf("RESULT %d values; both lint and the server refuse %d", len(settings), refused)
}
