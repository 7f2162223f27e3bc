// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package history

import "github.com/gausskit/gausskit/ha/wal"

// Open is the end of a timeline that may still grow.
const Open = ^wal.LSN(0)

// Span is a timeline, and the position at which it ends.
type Span struct {
	Timeline uint32
	End      wal.LSN
}

// History lists a timeline after its ancestors. The last span ends with the WAL, or is [Open].
type History []Span

// At returns the history of a position whose ancestors are unknown.
func At(timeline uint32, end wal.LSN) History { return History{{timeline, end}} }

// Branch returns the history of a new timeline, which abandons all earlier WAL beyond its start.
func (h History) Branch(timeline uint32, start wal.LSN) History {
	next := make(History, 0, len(h)+1)
	for _, s := range h {
		next = append(next, Span{s.Timeline, min(s.End, start)})
	}
	return append(next, Span{timeline, Open})
}

// Relation describes one history relative to another.
type Relation uint8

// The relations of the first argument of [Compare] to the second.
const (
	Unknown   Relation = iota // they have no known timeline in common
	Contained                 // the other has all of its WAL
	Ahead                     // it continues where the other ends
	Forked                    // each continues differently
)

// Result is the result of [Compare]. It is zero if the relation is unknown.
type Result struct {
	Relation Relation
	Timeline uint32  // the last shared timeline
	End      wal.LSN // of the shared WAL
	Next     uint32  // the timeline on which the other history continues, or 0
}

// Compare returns what two histories share. Two promotions can choose the same number, so a timeline is shared only
// if its ancestors are. If mine has no ancestors, the number alone identifies its timeline.
func Compare(mine, theirs []Span) Result {
	for len(mine) == 1 && len(theirs) > 0 && theirs[0].Timeline != mine[0].Timeline {
		theirs = theirs[1:]
	}
	var r Result
	for i := 0; i < min(len(mine), len(theirs)) && mine[i].Timeline == theirs[i].Timeline; i++ {
		r = Result{Relation: Forked, Timeline: mine[i].Timeline, End: min(mine[i].End, theirs[i].End)}
		if i+1 < len(theirs) {
			r.Next = theirs[i+1].Timeline
		} else if r.End == theirs[i].End {
			r.Relation = Ahead
		}
		if i+1 == len(mine) && r.End == mine[i].End {
			r.Relation = Contained
		}
		if mine[i].End != theirs[i].End {
			break
		}
	}
	return r
}
