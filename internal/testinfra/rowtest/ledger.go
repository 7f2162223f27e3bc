// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest

import (
	"cmp"
	"slices"
	"sync"

	"github.com/gausskit/gausskit/ha"
)

// Ack is an acknowledged row, with its server and time.
type Ack struct {
	N      int64
	Member ha.MemberID
	Run    string   // identifies the server process; changes on restart
	When   Interval // from sending the row to the response
}

// Ledger records all acknowledged rows. All methods may be called from any goroutine.
type Ledger struct {
	mu   sync.Mutex
	next int64
	acks []Ack
	lost map[int64]bool // rows that were missing when last checked
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger { return &Ledger{lost: map[int64]bool{}} }

// Number returns the next row number, starting at 1.
func (l *Ledger) Number() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.next++
	return l.next
}

// Acknowledged records a row.
func (l *Ledger) Acknowledged(a Ack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acks = append(l.acks, a)
}

// Len returns the number of acknowledgements.
func (l *Ledger) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acks)
}

// Snapshot returns the acknowledgements so far. The result is never modified.
func (l *Ledger) Snapshot() []Ack {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acks[:len(l.acks):len(l.acks)]
}

// Rows returns the numbers of the acknowledged rows, in the order of their acknowledgements.
func (l *Ledger) Rows() (rows []int64) {
	for _, a := range l.Snapshot() {
		rows = append(rows, a.N)
	}
	return rows
}

// Absent returns the wanted rows that are not among the present ones, which may be in any order.
func Absent(wanted, present []int64) []int64 {
	sorted := slices.Sorted(slices.Values(present))
	return slices.DeleteFunc(slices.Clone(wanted), func(n int64) bool {
		_, found := slices.BinarySearch(sorted, n)
		return found
	})
}

// Compare returns the acknowledged rows that have gone missing since the last comparison. The
// primary's rows must be sorted, and must have been read after the acks were collected.
func (l *Ledger) Compare(acks []Ack, rows []int64) (lost []Ack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range acks {
		_, there := slices.BinarySearch(rows, a.N)
		switch {
		case there && l.lost[a.N]:
			delete(l.lost, a.N)
		case !there && !l.lost[a.N]:
			l.lost[a.N] = true
			lost = append(lost, a)
		}
	}
	return lost
}

// Missing returns the acknowledged rows that were missing at the last comparison.
func (l *Ledger) Missing() []Ack {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []Ack
	for _, a := range l.acks {
		if l.lost[a.N] {
			out = append(out, a)
		}
	}
	return out
}

// BehindBacks detects split brain. It returns the rows that an old primary acknowledged after its
// successor had definitely acknowledged a row. A restarted server counts as a new server; since
// demotion restarts a server, such rows are never legitimate. When two servers overlap, only the
// rows of the one that began acknowledging first are returned.
func BehindBacks(acks []Ack) []Ack {
	type key struct {
		member ha.MemberID
		run    string
	}
	type run struct {
		acks  []Ack
		first Interval // time range in which the first acknowledgement occurred
	}
	runs := map[key]*run{}
	for _, a := range acks {
		k := key{a.Member, a.Run}
		r := runs[k]
		if r == nil {
			r = &run{first: a.When}
			runs[k] = r
		}
		r.acks = append(r.acks, a)
		r.first = Interval{min(r.first.From, a.When.From), min(r.first.To, a.When.To)}
	}
	var out []Ack
	for k, mine := range runs {
		rival := Forever
		for o, other := range runs {
			if o.member == k.member || other.first.To < mine.first.From {
				continue // that run came earlier
			}
			for _, a := range other.acks {
				if a.When.From > mine.first.To {
					rival = min(rival, a.When.To)
				}
			}
		}
		for _, a := range mine.acks {
			if a.When.From > rival {
				out = append(out, a)
			}
		}
	}
	slices.SortFunc(out, func(a, b Ack) int { return cmp.Compare(a.N, b.N) })
	return out
}
