// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/layout"
)

func TestOwnersFindsForeignAssignmentsAndBackPointers(t *testing.T) {
	files := parse(t, "p/a.go", `package p
type round struct{ now int; roundState }
type roundState struct{ state int }
type lockState struct{ term int; open struct{ n int } }
type lock struct{ *round; *lockState }
type timer struct{ *round; lock *lockState }
type greedy struct{ *round; all *whole }
type whole struct{ *round; lock lock }
type mode struct{ *whole }
func (r *round) enter() { r.state = 1 }
func (l *lock) take() { l.term, l.now = 1, 2 }
func (t *timer) steal() { t.lock.term++ }
func (t *timer) jump() { t.state = t.lock.term }
func (t *timer) nested() { t.lock.open.n = 1 }
func (m mode) steal() { m.lock.term, m.lock.open.n = 1, 2 }
func (g *greedy) run() {}
`)
	c := layout.Components{Dir: "p", Shared: "round", Whole: "whole", Open: []string{"lockState.open"}}
	expect(t, layout.Owners("m", c, files),
		"p/a.go:12 timer.steal assigns lockState.term", "p/a.go:13 timer.jump assigns roundState.state",
		"p/a.go:14 timer.nested assigns lockState.open", "p/a.go:15 mode.steal assigns lockState.term", "p/a.go:16 greedy refers to whole")
	c.Whole = "renamed"
	expect(t, layout.Owners("m", c, files), "p no struct round or renamed")
}
