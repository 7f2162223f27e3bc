// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/history"
)

// Position is a point in a cluster's history: an LSN for PostgreSQL and openGauss, or a set of
// GTIDs for MySQL and MariaDB. The zero value means unknown.
//
// openGauss does not switch timelines on promotion, so its positions do not show divergence. They
// are comparable only between servers that followed the same primary.
type Position struct {
	LSN      wal.LSN `json:"lsn,omitzero"`
	Timeline uint32  `json:"timeline,omitempty"`
	// History lists the ancestors of Timeline, oldest first. It is empty if they are unknown.
	History []Fork `json:"history,omitempty"`
	// GTIDs is nil if the set is unknown. An empty set is a known position.
	GTIDs *GTIDSet `json:"gtids,omitempty"`
}

// Fork is the WAL position at which a new timeline branched off from an older one.
type Fork struct {
	Timeline uint32  `json:"timeline"`
	End      wal.LSN `json:"end"`
}

// Order is the result of comparing two positions.
type Order string

// The results of [Position.Compare].
const (
	Unknown  Order = "unknown"
	Equal    Order = "equal"
	Behind   Order = "behind"
	Ahead    Order = "ahead"
	Diverged Order = "diverged" // each has changes that the other lacks
)

// IsZero reports whether the position is unknown.
func (p Position) IsZero() bool { return p.LSN == 0 && p.GTIDs == nil }

// String returns the LSN or the GTID set.
func (p Position) String() string {
	switch {
	case p.IsZero():
		return "unknown"
	case p.GTIDs != nil:
		return p.GTIDs.String()
	case p.Timeline > 1:
		return fmt.Sprintf("%s (timeline %d)", p.LSN, p.Timeline)
	}
	return p.LSN.String()
}

// Contains reports whether p is known to have everything that q has.
func (p Position) Contains(q Position) bool {
	order := p.Compare(q)
	return order == Equal || order == Ahead
}

// Compare reports whether p is behind, equal to, ahead of or diverged from q, if that can be
// determined.
func (p Position) Compare(q Position) Order {
	switch {
	case p.IsZero(), q.IsZero(), (p.GTIDs == nil) != (q.GTIDs == nil):
		return Unknown
	case p.GTIDs != nil:
		return orderOf(p.GTIDs.Contains(*q.GTIDs), q.GTIDs.Contains(*p.GTIDs))
	}
	shared := p.common(q)
	if shared.Relation == history.Unknown {
		return Unknown
	}
	return orderOf(q.LSN <= min(p.LSN, shared.End), p.LSN <= min(q.LSN, shared.End))
}

func orderOf(hasAll, otherHasAll bool) Order {
	switch {
	case hasAll && otherHasAll:
		return Equal
	case hasAll:
		return Ahead
	case otherHasAll:
		return Behind
	}
	return Diverged
}

// common compares the histories of p and q, regardless of where their WAL ends.
func (p Position) common(q Position) history.Result {
	if len(p.History) > len(q.History) { // only the first may lack its ancestors
		p, q = q, p
	}
	return history.Compare(p.spans(), q.spans())
}

func (p Position) spans() history.History {
	h := make(history.History, 0, len(p.History)+1)
	for _, fork := range p.History {
		h = append(h, history.Span(fork))
	}
	return append(h, history.Span{Timeline: p.Timeline, End: history.Open})
}

// Distance is the gap between two positions, in bytes of WAL or in transactions.
type Distance struct {
	Bytes        uint64 `json:"bytes,omitempty"`
	Transactions uint64 `json:"transactions,omitempty"`
}

// Lacks returns how much of q is missing from p. It returns zero if either position is unknown.
func (p Position) Lacks(q Position) Distance {
	switch {
	case p.GTIDs != nil && q.GTIDs != nil:
		return Distance{Transactions: p.GTIDs.Lacks(*q.GTIDs)}
	case p.LSN == 0 || q.LSN == 0:
		return Distance{}
	}
	from := p.LSN
	if shared := p.common(q); shared.Relation != history.Unknown {
		from = min(from, shared.End)
	}
	return Distance{Bytes: uint64(from.Behind(q.LSN))}
}

// String returns the amount with its unit, such as "1.5 MiB" or "3 transactions".
func (d Distance) String() string {
	switch {
	case d.Transactions == 1:
		return "1 transaction"
	case d.Transactions > 1:
		return fmt.Sprintf("%d transactions", d.Transactions)
	case d.Bytes < 1<<10:
		return fmt.Sprintf("%d B", d.Bytes)
	}
	value, units := float64(d.Bytes)/(1<<10), "KMGTPE"
	for value >= 1<<10 {
		value, units = value/(1<<10), units[1:]
	}
	return fmt.Sprintf("%.1f %ciB", value, units[0])
}
