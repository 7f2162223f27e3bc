// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// BeginRecovery returns the changes that mark a cluster's records as possibly outdated. A program
// that restores a store, from a backup or from a minority of its nodes, must apply them in one
// transaction before any manager connects. The managers then elect no primary until every member
// has reported, or an operator forces a failover. Without the mark, a member that is as outdated as
// the store can be promoted.
//
// The snapshot holds Keys.State with the revision that the store had before it was restored.
func (k Keys) BeginRecovery(s dcs.Snapshot, by MemberID, now time.Time) ([]dcs.Op, error) {
	c, err := k.Decode(s)
	if err != nil || !c.founded() {
		return nil, err
	}
	// The result equals a refill of an empty store from these records. That includes a common
	// revision, which tells later refills that no operator has changed a record since.
	reign, rec := c.Reign, c.Recovery
	if !c.recovering() {
		reign = c.refilledReign()
		rec = Recovery{
			By: by, Wall: now.UnixNano(), Term: reign.Term, Instance: reign.Instance,
			Count: c.recoveries(), Revision: int64(c.Revision), Restored: true, Settled: c.Recovery.Settled,
		}
	}
	rec.Held = false
	ops := []dcs.Op{{Key: k.reign(), Value: encode(reign)}, {Key: k.recovery(), Value: encode(rec)}}
	for _, e := range s.Entries {
		switch {
		case !strings.HasPrefix(e.Key, k.State()), e.Key == k.reign(), e.Key == k.recovery():
		case e.Lease != 0, k.transient(e.Key):
			ops = append(ops, dcs.Op{Key: e.Key, Delete: true})
		default:
			ops = append(ops, dcs.Op{Key: e.Key, Value: e.Value})
		}
	}
	return ops, nil
}

// transient reports whether a record grants or requests something, which must not outlive the store
// that it was written to.
func (k Keys) transient(key string) bool {
	switch key {
	case k.grant(), k.request(), k.scheduled(), k.approval():
		return true
	}
	return strings.HasPrefix(key, k.order(""))
}

// refilledReign returns the Reign to write when a recovery begins with these records. It keeps what
// the statuses show, because the members are about to replace them.
func (c *Cluster) refilledReign() Reign {
	reign := c.Reign
	reign.Last = lastKnown(c)
	if reign.Lineage != "" {
		reign.Confirmed = c.confirmed()
	}
	return reign
}
