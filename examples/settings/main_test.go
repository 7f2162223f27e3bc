// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFrontPageShowsTheProgramAndItsOutput compares the README with this program's source, and with what it prints.
func TestFrontPageShowsTheProgramAndItsOutput(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	shown := regexp.MustCompile("(?s)```go\n(package main\n.*?)```\n\n```text\n(.*?)```").FindStringSubmatch(read("../../README.md"))
	if shown == nil || !strings.HasSuffix(read("main.go"), shown[1]) {
		t.Fatalf("the README shows %q, want main.go from its package clause on, followed by its output", shown)
	}

	out, err := os.Create(filepath.Join(t.TempDir(), "stdout"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	stdout := os.Stdout
	os.Stdout = out
	main()
	os.Stdout = stdout
	if got := read(out.Name()); got != shown[2] {
		t.Errorf("the program printed\n%s\nwant the README's\n%s", got, shown[2])
	}
}
