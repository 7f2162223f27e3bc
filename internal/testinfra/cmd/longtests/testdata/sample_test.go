// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package sample

import (
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/longtest"
)

var (
	seed = flag.Uint64("seed", 0, "")
	hang = flag.Bool("hang", false, "")
)

func TestTimed(t *testing.T)  { longtest.Timed(t) }
func TestPaused(t *testing.T) { t.Parallel() }
func TestPanic(t *testing.T)  { panic("out of range") }
func TestExit(t *testing.T)   { os.Exit(3) }
func TestAbsent(t *testing.T) { t.Skip("no server") }

// TestOnce fails only in its first run.
func TestOnce(t *testing.T) {
	if os.Mkdir(t.Name(), 0o700) == nil {
		t.Fatal("timed out")
	}
}

func TestParts(t *testing.T) {
	t.Run("good", func(*testing.T) {})
	t.Run("bad", func(t *testing.T) { t.Error("rows differ") })
}

func TestAbsentParts(t *testing.T) {
	t.Run("first", func(t *testing.T) { t.Skip("no engine") })
}

func TestSeed(t *testing.T) {
	os.Stdout.WriteString("--- FAIL: TestSeed (0.00s)\nno end of line")
	if *seed != 7 {
		t.Errorf("seed = %d, want 7", *seed)
	}
}

func TestNewer(t *testing.T) {
	if !strings.HasPrefix(os.Getenv("PATH"), os.Getenv("PGBIN")) {
		longtest.NeedsNewer(t, "too old")
	}
}

func TestHang(t *testing.T) {
	if *hang {
		time.Sleep(time.Hour)
	}
}
