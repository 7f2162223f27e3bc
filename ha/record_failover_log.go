// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// failoverLog lists failovers, oldest first.
type failoverLog []Failover

// surplus returns the index of the entry to drop after one was appended, or -1 if the log has at most
// "limit" entries of the new one's kind. It drops an entry of the same kind, so that requested failovers
// do not evict the automatic failovers that count towards the failover limit. A cool-down depends on the
// last "repeated" failures of a member.
func (log failoverLog) surplus(limit, repeated int) int {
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
func (log failoverLog) outdone(enough int) bool {
	n := 0
	for i := range log[1:] {
		if f := &log[1+i]; f.From == log[0].From && f.Failure == log[0].Failure {
			n++
		}
	}
	return n >= enough
}

// wallWithin reports whether a wall-clock timestamp, possibly from another machine, is less than d away
// from now. The limit also applies to future timestamps, so that one from a wrong clock does not
// count as recent indefinitely.
func wallWithin(now, wall int64, d time.Duration) bool {
	age := time.Duration(now - wall)
	return -d < age && age < d
}

// recent returns the number of automatic failovers within the window, and the time of the
// oldest.
func (log failoverLog) recent(now int64, window time.Duration) (n int, oldest int64) {
	for i := range log {
		if f := &log[i]; f.Automatic && wallWithin(now, f.Wall, window) {
			if n == 0 || f.Wall < oldest {
				oldest = f.Wall
			}
			n++
		}
	}
	return n, oldest
}

// pauseReason returns the message that explains why automatic failover was paused after too many
// failovers.
func (log failoverLog) pauseReason(now int64, window time.Duration) string {
	var b strings.Builder
	n, _ := log.recent(now, window)
	fmt.Fprintf(&b, "%d automatic failovers within %v:", n, window)
	sep := " "
	for i := range log {
		if f := &log[i]; f.Automatic && wallWithin(now, f.Wall, window) {
			fmt.Fprintf(&b, "%sterm %d %s -> %s (%s)", sep, f.Term, f.From, f.To, f.Failure)
			sep = ", "
		}
	}
	b.WriteString("; find the cause, then resume, or order a failover")
	return b.String()
}

// remember adds operations to txn that append a failover to the stored list.
func (c *Cluster) remember(k Keys, txn *dcs.Txn, f Failover) {
	list := append(slices.Clone(c.Failovers), f)
	if i := failoverLog(list).surplus(KeptFailovers, repeated); i >= 0 {
		list = slices.Delete(list, i, i+1)
	}
	txn.If = append(txn.If, dcs.Cond{Key: k.failovers(), Modified: c.FailoversRev})
	txn.Then = append(txn.Then, dcs.Op{Key: k.failovers(), Value: encode(list)})
}
