// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/wal"
)

// LossLimit bounds the known loss that a failover accepts without Force. Known loss is what a poll
// has seen on any member, and the new primary lacks. The limit matters only if replication is not
// strictly synchronous. A zero field means its default; the defaults allow only for changes in transit.
type LossLimit struct {
	// Transactions is the limit for MySQL and MariaDB. Default 100.
	Transactions int `json:"transactions,omitempty"`
	// Bytes is the limit for PostgreSQL and openGauss. Default 1MB.
	Bytes wal.Bytes `json:"bytes,omitempty"`
	// Time limits the age of the oldest lost change when the primary was last seen. Default 5s, and
	// no known loss at all if no usable replica was streaming.
	Time time.Duration `json:"time,omitempty"`
}

// exceeded returns the limit that a loss exceeds, with its key, or "".
func (l LossLimit) exceeded(lacks topology.Distance, age time.Duration) string {
	transactions := uint64(cmp.Or(l.Transactions, 100))
	bytes := uint64(cmp.Or(l.Bytes, wal.MiB))
	oldest := cmp.Or(l.Time, 5*time.Second)
	switch {
	case lacks.Transactions > transactions:
		return fmt.Sprintf("maxLoss.transactions is %d", transactions)
	case lacks.Bytes > bytes:
		return fmt.Sprintf("maxLoss.bytes is %v", topology.Distance{Bytes: bytes})
	case age > oldest:
		return fmt.Sprintf("the oldest change is %v old, and maxLoss.time is %v", age.Round(time.Second), oldest)
	}
	return ""
}

// mark is a position of the primary, with the time at which it was first seen.
type mark struct {
	At       time.Time         `json:"at"`
	Position topology.Position `json:"position"`
}

// extendTrail records the primary's position. It drops the marks that all replicas have reached, and
// thins out the old ones, so that the trail grows with the logarithm of a replica's lag.
func (e *Evidence) extendTrail(p *topology.Member, now topology.Snapshot) {
	marks := e.Trail
	if n := len(marks); n == 0 || marks[n-1].Position.Compare(p.Received) != topology.Equal {
		marks = append(slices.Clip(marks), mark{p.Seen, p.Received})
	}
	e.Trail = nil
	for i, m := range marks {
		lacks := func(r topology.Member) bool { return r.Role == topology.Replica && !r.Received.Contains(m.Position) }
		n := len(e.Trail)
		crowded := n > 0 && i < len(marks)-1 && m.At.Sub(e.Trail[n-1].At) < p.Seen.Sub(m.At)/8
		if !crowded && p.Received.Contains(m.Position) && slices.ContainsFunc(now.Members, lacks) {
			e.Trail = append(e.Trail, m)
		}
	}
}

// age returns a lower bound for the age of the oldest change that is missing at a position, at the
// time when the primary was last seen.
func (e *Evidence) age(has topology.Position) time.Duration {
	if i := slices.IndexFunc(e.Trail, func(m mark) bool { return !has.Contains(m.Position) }); i >= 0 {
		return e.Seen.Sub(e.Trail[i].At)
	}
	return 0
}

// knownLoss returns the most that any member is known to have had beyond the given position.
func (p *planner) knownLoss(old *topology.Member, has topology.Position, f findings) topology.Distance {
	known := []topology.Position{old.Received, p.Evidence.Floor}
	for _, m := range p.where(func(m *topology.Member) bool { return m.Parent == old.Address }) {
		known = append(known, p.Evidence.own(m.Address, m.Received), p.Evidence.own(m.Address, f.Positions[m.Address]))
	}
	var most topology.Distance
	for _, position := range known {
		lacks := has.Lacks(position)
		most = topology.Distance{Bytes: max(most.Bytes, lacks.Bytes), Transactions: max(most.Transactions, lacks.Transactions)}
	}
	return most
}

// limitLoss objects to a promotion that would lose more than the policy allows.
func (p *planner) limitLoss(old *topology.Member, has topology.Position, f findings) {
	lacks := p.knownLoss(old, has, f)
	if lacks == (topology.Distance{}) {
		return
	}
	streamed := p.where(func(m *topology.Member) bool {
		_, idle := p.Evidence.Idle[m.Address]
		return !idle && !f.Positions[m.Address].IsZero() && p.withholds(m) == ""
	})
	why := p.Policy.MaxLoss.exceeded(lacks, p.Evidence.age(has))
	if why == "" && len(streamed) == 0 && p.Policy.MaxLoss.Time == 0 {
		why = "no usable replica was streaming, and maxLoss.time is not set"
	}
	if why == "" {
		p.risk("%s lacks at least %v of %s", p.Target, lacks, old.Address)
		return
	}
	p.object("%s lacks at least %v of %s, which is too much to lose (%s); let a replica catch up with %[3]s, or force the failover",
		p.Target, lacks, old.Address, why)
}
