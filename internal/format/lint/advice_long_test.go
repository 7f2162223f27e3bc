// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package lint_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/internal/format/lint"
)

// TestAdviceLeadsToValidFiles follows the advice for the recorded variations. These can have several mistakes
// in one line, so the advice is followed repeatedly, and must never lead back to a finding.
func TestAdviceLeadsToValidFiles(t *testing.T) {
	for _, c := range corpora() {
		t.Run(c.name, func(t *testing.T) {
			all := c.read(t)
			t.Chdir(t.TempDir())
			followed := 0
			for _, v := range all {
				followed += c.files(v.text).followAll(t, v.text)
			}
			t.Logf("followed the advice of %d findings", followed)
		})
	}
}

// followAll follows advice until none is left that names the complete change, and returns the number of steps.
func (f files) followAll(t *testing.T, input string) int {
	var done []lint.Finding
	for {
		found := f.checkFor(t, "6.0.2")
		i := slices.IndexFunc(found, func(x lint.Finding) bool { _, ok := f.follow(x); return ok })
		if i < 0 {
			return len(done)
		}
		if slices.Contains(done, found[i]) || len(done) == 30 {
			t.Errorf("%q: the advice leads to %q, after %d steps", input, found[i], len(done))
			return len(done)
		}
		done = append(done, found[i])
		f, _ = f.follow(found[i])
	}
}
