// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// lineage lists a PostgreSQL timeline after its ancestors, each with the position at which it ends.
type lineage []walfile.Branch

// readLineage returns the lineage of a timeline. If it cannot read the history file, the lineage has
// no ancestors.
func readLineage(dir *walfile.Dir, timeline uint32) (lineage, error) {
	ancestors, err := dir.History(timeline)
	return append(ancestors, walfile.Branch{Timeline: timeline, End: history.Open}), err
}

// ownLineage returns the lineage of the WAL in a member's data directory, or nil if it has none.
func ownLineage(dataDir string) lineage {
	dir, err := walfile.Open(filepath.Join(dataDir, "pg_wal"), walfile.PostgreSQL)
	if err != nil || dir.Timeline() == 0 {
		return nil
	}
	own, _ := readLineage(dir, dir.Timeline()) // a major upgrade begins a timeline without ancestors
	return own
}

func (l lineage) timeline() uint32 { return l[len(l)-1].Timeline }

// start returns the position at which the last timeline begins, or 0.
func (l lineage) start() ha.LSN {
	if len(l) < 2 {
		return 0
	}
	return l[len(l)-2].End
}

// contains reports whether the record at a position of another lineage is also part of this one. The
// number of a timeline does not identify it, because two servers can choose the same.
func (l lineage) contains(other lineage, at ha.LSN) bool {
	if len(l) == 1 { // without ancestors, only the numbers can be compared
		other = other[len(other)-1:]
	}
	return at < history.Compare(other, l).End
}

// checkOwn returns an error unless a replay has ended in the WAL of the member whose backup is
// verified. The member can change its timeline meanwhile, so own has its lineages from before and
// after the replay.
func checkOwn(own []lineage, followed lineage, end ha.RestoreEnd) error {
	if slices.ContainsFunc(own, func(l lineage) bool { return l.contains(followed, end.LSN) }) {
		return nil
	}
	now := own[len(own)-1]
	if now.contains(followed, followed.start()) {
		// After a failover, the former primary can archive its last segment before the new one archives its first.
		return fmt.Errorf("%w: the replay ended at %s, after the cluster had left timeline %d; try again when timeline %d has archived WAL",
			errInconclusive, end, followed.timeline(), now.timeline())
	}
	return fmt.Errorf("the replay ended on timeline %d at %s, which is not in the history of this member's timeline %d, so a restore would lack the cluster's later changes; "+
		"if this member is up to date, follow docs/troubleshoot/alarms.md#foreign-timeline and take a new backup", followed.timeline(), end, now.timeline())
}
