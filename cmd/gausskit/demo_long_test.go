// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestDemo runs the commands that the demo suggests, and checks that Ctrl-C leaves nothing behind.
func TestDemo(t *testing.T) {
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	t.Setenv(mainVariable, "1")
	t.Setenv("GAUSSHOME", "")
	demo := exec.Command(os.Args[0], "demo")
	demo.Stderr = t.Output()
	out, err := demo.StdoutPipe()
	if err == nil {
		err = demo.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stop := func() error { return errors.Join(demo.Process.Signal(os.Interrupt), demo.Wait()) }
	defer stop()
	text := ""
	for lines := bufio.NewScanner(out); !strings.Contains(text, "Ctrl-C") && lines.Scan(); {
		text += lines.Text() + "\n"
	}
	export := regexp.MustCompile(`export GAUSSKIT_CONFIG=(.*)/m1.yaml`).FindStringSubmatch(text)
	steps := regexp.MustCompile(`(?m)^  \d\. .*?  +(.*)$`).FindAllStringSubmatch(text, -1)
	if export == nil || len(steps) != 5 || !strings.Contains(text, "http://127.0.0.1:") {
		t.Fatalf("the demo printed:\n%s", text)
	}
	try := func(command, want string) {
		testkit.Eventually(t, func() error {
			out, err := exec.Command("sh", "-c", export[0]+"; "+command).CombinedOutput()
			if err != nil || !strings.Contains(string(out), want) {
				return fmt.Errorf("%s: %v, want %q:\n%s", command, err, want, out)
			}
			return nil
		})
	}
	try(steps[0][1], "SELECT 1")
	try(steps[2][1], "")
	try(steps[3][1]+" --yes", "")
	try(steps[4][1], "switchover")
	try(strings.Replace(steps[0][1], "create table t as select now()", "table t", 1), "(1 row)")

	if err := stop(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(export[1]); err == nil {
		t.Errorf("%s still exists; want an error", export[1])
	}
	files, _ := filepath.Glob("/proc/[0-9]*/fd/2") // the pattern is valid
	for _, file := range files {
		if log, err := os.Readlink(file); err == nil && strings.HasPrefix(log, export[1]) {
			t.Errorf("a process still writes to %s", log)
		}
	}
}
