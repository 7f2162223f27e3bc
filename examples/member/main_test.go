// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha/guard"
)

// programVariable is the environment variable that makes the test binary run as the member program.
const programVariable = "GAUSSKIT_MEMBER_PROGRAM"

func TestMain(m *testing.M) {
	guard.Helper()
	if os.Getenv(programVariable) != "" {
		main()
		return
	}
	os.Setenv("GAUSSKIT_DISK_ALARMS", "off") // no test may depend on the free space of this machine
	os.Exit(m.Run())
}

// TestPageShowsTheProgram verifies that docs/sdk/manager.md quotes the current source of the program.
func TestPageShowsTheProgram(t *testing.T) {
	page, err := os.ReadFile("../../docs/sdk/manager.md")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("main.go")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := bytes.Cut(page, []byte("## PostgreSQL\n"))
	_, excerpt, _ := bytes.Cut(section, []byte("```go\n"))
	excerpt, _, found := bytes.Cut(excerpt, []byte("```"))
	if !found {
		t.Fatal("docs/sdk/manager.md has no Go code, want an excerpt of main.go")
	}
	for line := range bytes.Lines(excerpt) {
		if string(line) != "// ...\n" && !bytes.Contains(source, line) {
			t.Errorf("docs/sdk/manager.md has the line %q, want only lines of main.go", line)
		}
	}
}
