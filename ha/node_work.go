// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// Work is a long job of a manager, such as a backup. No decision depends on it.
type Work struct {
	// What describes the job, as in "a full backup".
	What string `json:"what"`
	// Since is when it began, in Unix nanoseconds by the member's clock.
	Since int64 `json:"since"`
	// Progress says how far it is, if that is known.
	Progress string `json:"progress,omitempty"`
}

const maxWorkText = 200 // bytes

// BeginWork shows a long job in [MemberStatus].Work until end is called. Of several jobs, the status shows the
// latest. Both functions are safe for concurrent use and never block, and progress has no effect after end.
func (n *Node) BeginWork(what string) (progress func(string), end func()) {
	w := &Work{What: display.OneLine(what, maxWorkText), Since: time.Now().UnixNano()}
	change := func(f func()) {
		n.mu.Lock()
		defer n.mu.Unlock()
		f()
		n.signalReport()
	}
	change(func() { n.mu.work = append(n.mu.work, w) })
	progress = func(text string) {
		change(func() { w.Progress = display.OneLine(text, maxWorkText) })
	}
	end = func() {
		change(func() { n.mu.work = slices.DeleteFunc(n.mu.work, func(other *Work) bool { return other == w }) })
	}
	return progress, end
}

func (n *Node) latestWork() Work {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.mu.work) == 0 {
		return Work{}
	}
	return *n.mu.work[len(n.mu.work)-1]
}
