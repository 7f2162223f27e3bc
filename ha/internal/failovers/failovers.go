// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package failovers evaluates the list of a cluster's recent failovers: how many count towards the failover
// limit, and which entry a full list drops. It also names the cause of a term without a failover.
package failovers

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Entry has the fields of ha.Failover.
type Entry struct {
	Term              uint64
	From, To, Failure string
	Automatic         bool
	Wall              int64
}

// Log lists failovers, oldest first.
type Log []Entry

// Surplus returns the index of the entry to drop after one was appended, or -1 if the log has at most
// "limit" entries of the new one's kind. It drops an entry of the same kind, so that requested failovers
// do not evict the automatic failovers that count towards the failover limit. A cool-down depends on the
// last "repeated" failures of a member.
func (log Log) Surplus(limit, repeated int) int {
	automatic := log[len(log)-1].Automatic
	var same []int
	for i := range log {
		if log[i].Automatic == automatic {
			same = append(same, i)
		}
	}
	if len(same) <= limit {
		return -1
	}
	if i := slices.IndexFunc(same, func(i int) bool { return log[i:].outdone(repeated) }); i >= 0 && !automatic {
		return same[i]
	}
	return same[0]
}

// outdone reports whether log[0] is no longer needed to compute a cool-down, because the log has
// enough later failovers with the same member and cause.
func (log Log) outdone(enough int) bool {
	n := 0
	for i := range log[1:] {
		if f := &log[1+i]; f.From == log[0].From && f.Failure == log[0].Failure {
			n++
		}
	}
	return n >= enough
}

// Within reports whether a wall-clock timestamp, possibly from another machine, is less than d away
// from now. The limit also applies to future timestamps, so that one from a wrong clock does not
// count as recent indefinitely.
func Within(now, wall int64, d time.Duration) bool {
	age := time.Duration(now - wall)
	return -d < age && age < d
}

// Recent returns the number of automatic failovers within the window, and the time of the
// oldest.
func (log Log) Recent(now int64, window time.Duration) (n int, oldest int64) {
	for i := range log {
		if f := &log[i]; f.Automatic && Within(now, f.Wall, window) {
			if n == 0 || f.Wall < oldest {
				oldest = f.Wall
			}
			n++
		}
	}
	return n, oldest
}

// PauseReason returns the message that explains why automatic failover was paused after too many
// failovers.
func (log Log) PauseReason(now int64, window time.Duration) string {
	var b strings.Builder
	n, _ := log.Recent(now, window)
	fmt.Fprintf(&b, "%d automatic failovers within %v:", n, window)
	sep := " "
	for i := range log {
		if f := &log[i]; f.Automatic && Within(now, f.Wall, window) {
			fmt.Fprintf(&b, "%sterm %d %s -> %s (%s)", sep, f.Term, f.From, f.To, f.Failure)
			sep = ", "
		}
	}
	b.WriteString("; find the cause, then resume, or order a failover")
	return b.String()
}
