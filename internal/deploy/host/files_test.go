// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"os"
	"path"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestFilesMatchThePackages(t *testing.T) {
	contents, err := os.ReadFile("../../../packaging/nfpm.yaml")
	testkit.Must(t, err)
	for target, name := range packaged() {
		before, _, found := strings.Cut(string(contents), ", dst: "+target)
		if !found {
			t.Fatalf("the packages do not install %s", target)
		}
		original, err := os.ReadFile(path.Join("../../..", before[strings.LastIndex(before, " ")+1:]))
		testkit.Must(t, err)
		if copied, _ := files.ReadFile(name); string(copied) != string(original) {
			t.Errorf("%s differs from the packages' file; run: go generate ./internal/deploy/host", name)
		}
	}
}

func TestEraseNeedsAbsolutePaths(t *testing.T) {
	kept := t.TempDir()
	for _, dir := range []string{"", "relative"} {
		if err := erase([]string{kept, dir}); err == nil || !exists(kept) {
			t.Errorf("erase(%q) = %v, want an error before anything is deleted", dir, err)
		}
	}
}
