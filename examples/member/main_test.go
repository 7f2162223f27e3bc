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

// TestPageShowsTheProgram verifies that docs/sdk/manager.md contains the current source of the program.
func TestPageShowsTheProgram(t *testing.T) {
	page, err := os.ReadFile("../../docs/sdk/manager.md")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("main.go")
	if err != nil {
		t.Fatal(err)
	}
	_, program, _ := bytes.Cut(source, []byte("package main\n"))
	if !bytes.Contains(page, append([]byte("```go\npackage main\n"), append(program, "```\n"...)...)) {
		t.Error("docs/sdk/manager.md has another program: copy main.go from its package clause on")
	}
}
