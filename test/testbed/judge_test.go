// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// answer is a member's reply to a probe.
type answer struct {
	member          ha.MemberID
	writable        bool
	run             string
	asked, answered time.Duration
}

func TestWatcherCountsCertainOverlapsOnly(t *testing.T) {
	for _, c := range []struct {
		name    string
		answers []answer
		want    []testbed.Interval
	}{
		{"one primary", []answer{{"m1", true, "a", 0, 1}, {"m2", false, "b", 0, 1}, {"m1", true, "a", 9, 10}}, nil},
		{"one after the other", []answer{{"m1", true, "a", 0, 1}, {"m1", true, "a", 5, 6}, {"m1", false, "", 7, 8}, {"m2", true, "b", 9, 10}, {"m2", true, "b", 15, 16}}, nil},
		{"two at once", []answer{{"m1", true, "a", 0, 1}, {"m2", true, "b", 2, 3}, {"m1", true, "a", 8, 9}, {"m2", true, "b", 9, 10}}, []testbed.Interval{{From: 3, To: 8}}},
		{"three at once", []answer{
			{"m1", true, "a", 0, 1}, {"m2", true, "b", 0, 1}, {"m3", true, "c", 0, 1},
			{"m1", true, "a", 8, 9}, {"m2", true, "b", 8, 9}, {"m3", true, "c", 8, 9}}, []testbed.Interval{{From: 1, To: 8}, {From: 1, To: 8}, {From: 1, To: 8}}},
		// The old primary may have stopped between the request and the reply.
		{"slow answer", []answer{{"m1", true, "a", 0, 1}, {"m1", true, "a", 2, 90}, {"m2", true, "b", 50, 51}, {"m2", true, "b", 60, 61}}, nil},
		{"single answers prove nothing", []answer{{"m1", true, "a", 0, 5}, {"m2", true, "b", 0, 5}}, nil},
		// The server was down between its two runs.
		{"restarted", []answer{{"m1", true, "a", 0, 1}, {"m2", true, "b", 4, 5}, {"m2", true, "b", 6, 7}, {"m1", true, "a2", 9, 10}, {"m1", true, "a2", 11, 12}}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &testbed.Watcher{}
			for _, a := range c.answers {
				w.Add(a.member, testbed.Probe{Writable: a.writable, Run: a.run}, testbed.Interval{From: a.asked, To: a.answered})
			}
			var got []testbed.Interval
			for _, o := range w.Overlaps() {
				got = append(got, o.Time)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("overlaps %v, want %v", got, c.want)
			}
			if w.Asked() != len(c.answers) {
				t.Errorf("asked %d times, want %d", w.Asked(), len(c.answers))
			}
		})
	}
}

func TestWatcherReportsChanges(t *testing.T) {
	var told []bool
	w := &testbed.Watcher{Changed: func(_ ha.MemberID, writable bool) { told = append(told, writable) }}
	for i, p := range []testbed.Probe{{}, {Writable: true, Run: "a"}, {Writable: true, Run: "a"}, {Writable: true, Run: "b"}, {}, {}} {
		w.Add("m1", p, testbed.Interval{From: time.Duration(i), To: time.Duration(i)})
	}
	if want := []bool{true, true, false}; !slices.Equal(told, want) {
		t.Errorf("reported changes = %v, want %v", told, want)
	}
	if runs := w.Runs(); len(runs) != 2 || !runs["m1/a"] || !runs["m1/b"] {
		t.Errorf("runs %v; want m1/a and m1/b", runs)
	}
}
