// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package layout_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

// unixOnly lists the public packages that do not compile for Windows. docs/reference/support.md names them.
func unixOnly() []string {
	return []string{"ha/dcs/embedded", "ha/deploy", "ha/deploy/deploytest", "ha/guard", "ha/member", "ha/patroni", "ha/topology/service"}
}

func TestLibraryCompilesOnOtherPlatforms(t *testing.T) {
	files, _ := tree(t)
	var public []string
	for dir := range packages(files) {
		elements := strings.Split(dir, "/")
		if !slices.Contains(free(), elements[0]) && !slices.Contains(elements, "internal") {
			public = append(public, dir)
		}
	}
	portable := slices.DeleteFunc(slices.Clone(public), func(dir string) bool { return slices.Contains(unixOnly(), dir) })
	for goos, dirs := range map[string][]string{"darwin": public, "windows": portable} {
		found, err := layout.TypeErrors(t.Context(), root, goos, dirs)
		if err != nil {
			t.Fatal(err)
		}
		for _, err := range found {
			t.Errorf("GOOS=%s: %v; use internal/host/posix, or a file with a build constraint", goos, err)
		}
	}
}

func TestControlPlaneCompilesForWindows(t *testing.T) {
	found, err := layout.TypeErrors(t.Context(), root+"/test/controlplane", "windows", []string{"."})
	if err != nil || len(found) > 0 {
		t.Errorf("type errors of test/controlplane = %v, %v; want none", found, err)
	}
}

func TestTypeErrorsChecksDependencies(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":   "module planted\n\ngo 1.27\n",
		"a/a.go":   "package a\n\nimport _ \"planted/a/b\"\n",
		"a/b/b.go": "package b\n\nimport \"syscall\"\n\nfunc F() int { return syscall.O_NOFOLLOW }\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GOWORK", "off")
	for goos, want := range map[string]int{"darwin": 0, "windows": 1} {
		found, err := layout.TypeErrors(t.Context(), dir, goos, []string{"a"})
		if err != nil || len(found) != want {
			t.Errorf("TypeErrors(%s) = %v, %v, want %d findings", goos, found, err, want)
		}
	}
}
