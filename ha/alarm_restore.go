// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/internal/message/readiness"
)

// A restore replaces the cluster's records, so they look like those of a new cluster. The members' warnings show the difference.

func (s *MemberStatus) warns(code AlarmCode) bool {
	_, raised := s.Warnings.Get(code)
	return raised
}

// awaitsRestore reports whether a restore is to create the cluster's database.
func (c *Cluster) awaitsRestore() bool {
	return c.has(func(m *Member) bool {
		return m.Alive() && (m.Status.warns(AlarmRestoring) || m.Status.warns(readiness.RestoreStalled))
	})
}

// notJoinedText describes a cluster for which [Cluster.awaitsFormerMembers] is true.
const notJoinedText = "the members that the restore has left out have not returned"

// awaitsFormerMembers reports whether the records lack a member because a restore has continued without it.
func (c *Cluster) awaitsFormerMembers() bool {
	return c.has(func(m *Member) bool { return m.Status.warns(readiness.RestoreAbsent) })
}

// startingText returns the text of [AlarmStarting].
func (s *ClusterStatus) startingText() string {
	restores := func(m MemberReport) bool { return m.Status.warns(AlarmRestoring) || m.Status.Backups.Restored.LSN != 0 }
	if slices.ContainsFunc(s.Members, restores) {
		return "the cluster is being restored and does not accept writes yet"
	}
	return "the cluster is starting for the first time and does not accept writes yet"
}
