// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/wal"
)

// OfStoreSpace returns the warnings about a store's use of its quota.
func OfStoreSpace(s dcs.Space) Set {
	usage := ""
	if s.Quota > 0 {
		usage = fmt.Sprintf(" (%d%% of its %.0f MiB quota)", 100*s.Size/s.Quota, float64(s.Quota)/float64(wal.MiB))
	}
	switch {
	case s.Full:
		return SetOf([]Warning{{Code: StoreFull, Text: "etcd is full" + usage + " and rejects writes: no failover or switchover is possible, and member status is out of date; " +
			"run etcdctl compact, etcdctl defrag and etcdctl alarm disarm"}})
	case s.NearlyFull():
		return SetOf([]Warning{{Code: StoreNearlyFull, Text: "etcd is nearly full" + usage + ": once it is full, no failover is possible; run etcdctl compact and etcdctl defrag"}})
	}
	return ""
}

// SlotCopyGrace is how long the standbys have to copy a slot before an alarm is raised. PostgreSQL's
// slot sync worker sleeps for up to half of this time.
const SlotCopyGrace = time.Minute

// SlotsAtRisk returns the text of ha.AlarmSlotsAtRisk, or "". The "since" map records when each slot
// was first found missing on a standby. The second result is the updated map, for use in the next
// call.
func SlotsAtRisk[M ~string](uncopied map[string][]M, since map[string]time.Time, now time.Time) (string, map[string]time.Time) {
	var overdue []string
	next := map[string]time.Time{}
	for slot, members := range uncopied {
		if next[slot] = since[slot]; next[slot].IsZero() {
			next[slot] = now
		}
		if now.Sub(next[slot]) < SlotCopyGrace {
			continue
		}
		overdue = append(overdue, fmt.Sprintf("%s (missing on %s)", slot, display.Names(members)))
	}
	if slices.Sort(overdue); len(overdue) == 0 {
		return "", next
	}
	return "a change of primary could lose these logical replication slots: " + strings.Join(overdue, "; "), next
}
