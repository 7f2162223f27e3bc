// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestQuestions(t *testing.T) {
	files := parse(t, "ha/a.go", `package ha

import "example.org/m/wal"

type frame struct{ wake, n int }
type part struct{ *frame }

func Decide() { p := part{&frame{}}; p.asks(); p.acts(); p.tells(); p.counts(nil); p.wakes(); p.far(nil) }

func (f *frame) at()          { f.wake++ }
func (f *frame) set()         { f.n = 1 }
func (p part) asks() bool     { n := &frame{}; n.n = 1; list := make([]int, 1); list[0] = 2; return p.n == n.n }
func (p part) acts() bool     { p.n = 1; return true }
func (p part) tells() bool    { p.set(); return true }
func (p part) wakes() bool    { p.at(); return true }
func (p part) does()          { p.n = 1 }
func (p part) far(l *wal.L) bool { l.Grow(); return true }
func (p part) counts(seen map[int]int) (int, bool) { seen[1]++; return 0, true }
`, "wal/w.go", "package wal\n\ntype L struct{ n int }\n\nfunc (l *L) Grow() { l.n++ }\n")
	expect(t, layout.Questions("example.org/m", "ha", files, "frame.at"),
		"ha/a.go:13 part.acts is a question and changes p.n",
		"ha/a.go:14 part.tells is a question and calls frame.set, which changes f.n",
		"ha/a.go:17 part.far is a question and calls L.Grow, which changes l.n",
		"ha/a.go:18 part.counts is a question and changes seen[1]")
}

func TestPureFrom(t *testing.T) {
	files := parse(t, "ha/a.go", `package ha

import (
	"net"
	"os"
	"time"

	"example.org/m/wal"
	"example.org/other"
)

type clock interface{ now() time.Time }
type wall struct{}

func Decide(c clock) { step(c); net.SplitHostPort("") }
func step(c clock)   { c.now(); wal.Read(); other.Call() }
func (wall) now() time.Time { return time.Now() }
func Node()          { go os.Exit(1) }
`, "wal/w.go", "package wal\n\nimport \"os\"\n\nfunc Read() { os.ReadFile(\"x\") }\n")
	expect(t, layout.PureFrom("example.org/m", "ha", files, "Decide"),
		"ha/a.go:16 example.org/other.Call: not in the standard library, reached by Decide > step",
		"ha/a.go:17 time.Now, reached by Decide > step > wall.now",
		"wal/w.go:5 os.ReadFile: I/O, reached by Decide > step > Read")
}
