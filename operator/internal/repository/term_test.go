// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/operator/internal/repository"
)

func fetched(t *testing.T, d repository.Database, name string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fetched")
	if err := d.Fetch(name, path); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestLaterPrimaryReplacesASegment(t *testing.T) {
	dir := t.TempDir()
	d := repository.Database(filepath.Join(dir, "42"))
	for _, step := range []struct {
		writer        string
		term          repository.Term
		name, content string
		accepted      bool
		want          string
	}{
		{"a replaced primary, before its successor", 9, "8", "abandoned", true, "abandoned"},
		{"a standby", repository.NoTerm, "8", "continued", false, "abandoned"},
		{"the successor", 10, "8", "continued", true, "continued"},
		{"the standby again", repository.NoTerm, "8", "continued", true, "continued"},
		{"the replaced primary, after its successor", 9, "8", "abandoned", false, "continued"},
		{"a clone in the same term", 10, "8", "cloned", false, "continued"},
		{"a later primary with the same WAL", 12, "8", "continued", true, "continued"},
		{"a primary from between those two", 11, "8", "abandoned too", false, "continued"},
		{"an earlier release", repository.NoTerm, "9", "of an unknown term", true, "of an unknown term"},
		{"a primary after that release", 13, "9", "different", false, "of an unknown term"},
	} {
		err := d.Archive(write(t, filepath.Join(dir, "segment"), step.content), step.name, step.term)
		if got := fetched(t, d, step.name); (err == nil) != step.accepted || got != step.want {
			t.Fatalf("Archive by %s = %v, and leaves %q; want success = %v and %q", step.writer, err, got, step.accepted, step.want)
		}
	}
	if got := fetched(t, d, "8.replaced-9"); got != "abandoned" {
		t.Errorf("the replaced segment contains %q, want the contents of term 9", got)
	}
}
