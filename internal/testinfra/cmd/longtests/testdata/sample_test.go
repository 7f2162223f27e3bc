// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sample

import (
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/longtest"
)

var seed = flag.Uint64("seed", 0, "")

// once calls f only in the first run of a test, so that a second run passes.
func once(t *testing.T, f func(*testing.T)) {
	if os.Mkdir(t.Name(), 0o700) == nil {
		f(t)
	}
}

func expire(t *testing.T) { longtest.TimedOut(t, "no primary") }
func differ(t *testing.T) { t.Error("rows differ") }

func TestPaused(t *testing.T) { t.Parallel() }
func TestPanic(t *testing.T)  { panic("out of range") }
func TestExit(t *testing.T)   { os.Exit(3) }
func TestAbsent(t *testing.T) { t.Skip("no server") }
func TestNever(t *testing.T)  { expire(t) }
func TestSlow(t *testing.T)   { once(t, expire) }

func TestSlowPart(t *testing.T)  { once(t, func(t *testing.T) { t.Run("a/b", expire) }) }
func TestWording(t *testing.T)   { once(t, func(t *testing.T) { t.Fatal("timed out") }) }
func TestLossFirst(t *testing.T) { once(t, func(t *testing.T) { differ(t); expire(t) }) }
func TestLossBeside(t *testing.T) {
	once(t, func(t *testing.T) { t.Run("a", expire); t.Run("b", differ) })
}
func TestLossAbove(t *testing.T) { once(t, func(t *testing.T) { t.Run("a", expire); differ(t) }) }
func TestLossInWait(t *testing.T) {
	once(t, func(t *testing.T) { defer longtest.DataCheck(t); expire(t) })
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

func TestEndless(t *testing.T) { time.Sleep(time.Hour) }
