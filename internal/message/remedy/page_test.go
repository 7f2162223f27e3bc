// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy_test

import (
	"flag"
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

var update = flag.Bool("update", false, "write the advice into the manual")

// TestPageHasTheAdvice checks that the generated parts of the manual's page are current.
func TestPageHasTheAdvice(t *testing.T) {
	const file = "../../../docs/" + remedy.AlarmsPage
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want, err := remedy.WithAdvice(string(page), func(code string) string { return ha.AlarmCode(code).Severity().String() })
	switch {
	case err != nil:
		t.Fatalf("cannot put the advice into %s: %v", file, err)
	case *update:
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	case want != string(page):
		t.Errorf("%s differs from the tables of this package; edit the tables, and run this test with -update", file)
	}
}
